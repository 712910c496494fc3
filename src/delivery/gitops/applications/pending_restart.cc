#include "delivery/gitops/applications/pending_restart.h"

#include "kube/api/built_in_crd.h"
#include "kube/api/reload_state.h"

namespace skerry::gitops {
namespace {

// The first of the objects in `digests` whose data is different now, or an empty string.
std::string first_changed_config(const Json& digests, const std::string& ns, Account& account) {
  for (const auto& entry : digests.items()) {
    const auto [type, name] = api::split_key(entry.key());
    if (type.empty()) continue;
    const Json config =
        account.neighbour(type == "secret" ? api::kSecrets : api::kConfigMaps, name, ns).value_or(Json());
    if (!config.is_null() && entry.value() != api::reload::digest_of(config)) return entry.key();
  }
  return "";
}

// Once Argo Rollouts itself is installed, nothing updates the state of a Rollout.
bool is_state_kept_current(const ObjectId& id, Account& account) {
  if (!id.is("argoproj.io", "Rollout")) return id.api_version == "apps/v1" && id.kind != "ReplicaSet";
  const ObjectId crd{"apiextensions.k8s.io/v1", "CustomResourceDefinition", "", "rollouts.argoproj.io"};
  return api::is_unchanged_built_in(api::parse_meta(account.neighbour(crd).value_or(Json::object())));
}

}  // namespace

std::optional<Health> pending_restart(const Json& live, Account& account) {
  const Json& annotations = json::find(live, {"metadata", "annotations"});
  if (!annotations.contains(api::reload::kState)) return std::nullopt;
  const ObjectId id = ObjectId::of(live);
  const Json state = api::reload::state_of(live);
  std::string changed = first_changed_config(state, id.ns, account);
  if (changed.empty()) changed = first_changed_config(api::reload::returned_to(state, live), id.ns, account);
  if (changed.empty() || !is_state_kept_current(id, account)) return std::nullopt;
  return Health{.state = Health::kProgressing,
                .message = "it is about to restart, because " + changed + " has changed",
                .has_no_timeout = annotations.contains(api::reload::kPausePeriod)};
}

}  // namespace skerry::gitops
