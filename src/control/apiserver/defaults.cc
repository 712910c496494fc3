#include "control/apiserver/defaults.h"

#include <atomic>
#include <vector>

#include "kube/api/apparmor.h"
#include "kube/api/cron_zone.h"
#include "kube/auth/default_roles.h"
#include "kube/auth/pki.h"
#include "lib/base/for_all.h"
#include "lib/base/guarded.h"
#include "lib/base/thread.h"

namespace skerry::apiserver {
namespace {

constexpr int kWriters = 8;

// Creates `wanted`, or updates to what `complete(wanted, existing)` makes of what is there.
template <class Complete>
Status ensure(client::Client& client, const api::Gvr& gvr, const std::string& ns, const Json& wanted,
              Complete&& complete) {
  const std::string name = json::str(wanted, {"metadata", "name"});
  for (int attempt = 0; attempt < 3; ++attempt) {
    auto existing = client.get(gvr, ns, name);
    if (!existing) {
      if (!existing.error().is(Reason::kNotFound)) return existing.error();
      auto created = client.create(gvr, ns, wanted);
      if (created) return {};
      if (!created.error().is(Reason::kAlreadyExists)) return created.error();
      continue;
    }
    std::optional<Json> better = complete(wanted, (*existing)->json());
    if (!better) return {};
    auto updated = client.update(gvr, ns, std::move(*better));
    if (updated) return {};
    if (!updated.error().is(Reason::kConflict) && !updated.error().is(Reason::kNotFound)) return updated.error();
  }
  return Error(Reason::kConflict, gvr.resource + " " + name + " changes all the time");
}

std::optional<Json> keep(const Json&, const Json&) { return std::nullopt; }

std::optional<Json> take(const Json& wanted, const Json& existing) {
  Json result = existing;
  result["data"] = wanted["data"];
  if (result == existing) return std::nullopt;
  return result;
}

Status ensure_namespaces(client::Client& client) {
  for (const std::string name : {"default", "kube-system", "kube-public", "kube-node-lease"}) {
    Json wanted = {{"apiVersion", "v1"}, {"kind", "Namespace"}, {"metadata", {{"name", name}}}};
    if (name == "kube-system")
      wanted["metadata"]["annotations"] = {{api::kAppArmorDefault, "true"}, {api::kCronTimeZone, api::kServerTimeZone}};
    TRY(ensure(client, api::kNamespaces, "", wanted, keep));
  }
  return {};
}

// Some sixty objects: written by several threads at once they share the store's fsyncs, which at a first start is most
// of the time until the API is ready.
Status ensure_roles(client::Client& client) {
  struct Item {
    const api::Gvr& gvr;
    Json object;
  };
  std::vector<Item> items;
  for (auto& role : auth::default_cluster_roles()) items.push_back({api::kClusterRoles, std::move(role)});
  for (auto& binding : auth::default_cluster_role_bindings())
    items.push_back({api::kClusterRoleBindings, std::move(binding)});
  for (auto& role : auth::default_roles()) items.push_back({api::kRoles, std::move(role)});
  for (auto& binding : auth::default_role_bindings()) items.push_back({api::kRoleBindings, std::move(binding)});
  Guarded<Status> result;
  const SystemClock clock;
  Executor writers(kWriters - 1, clock, "defaults");
  for_all(writers, items.size(), [&](size_t i) {
    const Item& item = items[i];
    Status done = ensure(client, item.gvr, json::str(item.object, {"metadata", "namespace"}), item.object,
                         auth::reconcile_default);
    if (!done) *result.lock() = std::move(done);
  });
  return *result.lock();
}

Status ensure_priority_classes(client::Client& client) {
  struct Row {
    const char* name;
    int value;
    const char* description;
  };
  const Row rows[] = {
      {"system-cluster-critical", 2000000000,
       "Used for system critical pods that must run in the cluster, but can be moved to another node if necessary."},
      {"system-node-critical", 2000001000,
       "Used for system critical pods that must not be moved from their current node."}};
  for (const auto& row : rows)
    TRY(ensure(client, api::kPriorityClasses, "",
               {{"apiVersion", "scheduling.k8s.io/v1"},
                {"kind", "PriorityClass"},
                {"metadata", {{"name", row.name}}},
                {"value", row.value},
                {"description", row.description}},
               keep));
  return {};
}

}  // namespace

Status ensure_defaults(client::Client& client, const std::string& client_ca_pem,
                       const std::string& front_proxy_ca_pem) {
  TRY(ensure_namespaces(client));
  TRY(ensure_roles(client));
  TRY(ensure_priority_classes(client));
  return ensure(client, api::kConfigMaps, "kube-system",
                {{"apiVersion", "v1"},
                 {"kind", "ConfigMap"},
                 {"metadata", {{"name", kLastDefault}}},
                 {"data",
                  {{"client-ca-file", client_ca_pem},
                   {"requestheader-allowed-names", json::dump(Json::array({auth::kFrontProxyName}))},
                   {"requestheader-client-ca-file", front_proxy_ca_pem},
                   {"requestheader-extra-headers-prefix", R"(["X-Remote-Extra-"])"},
                   {"requestheader-group-headers", R"(["X-Remote-Group"])"},
                   {"requestheader-uid-headers", R"(["X-Remote-Uid"])"},
                   {"requestheader-username-headers", R"(["X-Remote-User"])"}}}},
                take);
}

}  // namespace skerry::apiserver
