#include "delivery/gitops/applications/rehearsal.h"

#include <algorithm>

#include "delivery/gitops/applications/blockers.h"
#include "delivery/gitops/applications/prune.h"
#include "kube/api/catalog.h"

namespace skerry::gitops {
namespace {

constexpr size_t kMostDifferences = 50;

// Whether a pod names an object that admission needs and that does not exist.
bool lacks_prerequisite(Account& account, const Release::Item& pod) {
  const Json spec = json::find(pod.object(), "spec");
  const std::string service_account = json::str(spec, "serviceAccountName", json::str(spec, "serviceAccount"));
  const ObjectId needed[] = {{"v1", "ServiceAccount", pod.id.ns, service_account.empty() ? "default" : service_account},
                             {"scheduling.k8s.io/v1", "PriorityClass", "", json::str(spec, "priorityClassName")},
                             {"node.k8s.io/v1", "RuntimeClass", "", json::str(spec, "runtimeClassName")}};
  return std::ranges::any_of(
      needed, [&](const ObjectId& id) { return !id.name.empty() && account.neighbour(id).value_or(Json()).is_null(); });
}

// Could the objects that are applied before it make the server think otherwise?
bool may_pass_later(Account& account, const Release::Item& item, const Error& error) {
  // Of the server's internal errors, only a failed webhook call has causes.
  if (error.is(Reason::kInternalError)) return error.details && !error.details->causes.empty();
  if (item.id.kind.ends_with("RoleBinding"))
    return error.is(Reason::kNotFound) && !(error.details && error.details->kind == "namespaces");
  return item.id.is("", "Pod") && error.is(Reason::kForbidden) && account.get(item.id) &&
         lacks_prerequisite(account, item);
}

// Whether a controller installs further objects for it, which may be CRDs and Namespaces.
bool installs_other_objects(const Release::Item& item) {
  const ObjectId& id = item.id;
  return id.is("helm.cattle.io", "HelmChart") || id.is("helm.toolkit.fluxcd.io", "HelmRelease") ||
         id.is("kustomize.toolkit.fluxcd.io", "Kustomization") || id.is("argoproj.io", "Application") ||
         id.is("skerry.io", "Application");
}

bool is_in_built_in_group(const ObjectId& id) {
  const std::string_view group = api::split_api_version(id.api_version).first;
  return group == "skerry.io" ||
         std::ranges::any_of(api::Catalog::builtin(), [&](const api::Resource& row) { return row.group == group; });
}

bool is_only_about_addresses(const Error& error) {
  const auto is_address = [](const ErrorCause& cause) {
    return cause.field.ends_with(".nodePort") || cause.field == "spec.healthCheckNodePort" ||
           cause.field.starts_with("spec.clusterIP");
  };
  return error.is(Reason::kInvalid) && error.details && std::ranges::all_of(error.details->causes, is_address);
}

class Rehearser {
 public:
  Rehearser(Account& account, const Json& application, const Release& release)
      : account_(account),
        application_(application),
        release_(release),
        rules_(rules_of(application)),
        home_(ObjectId::of(application).ns),
        secretive_(release.secretive),
        installs_others_(std::ranges::any_of(release.items, installs_other_objects)) {
    if (json::boolean(application, {"spec", "createNamespace"}))
      new_namespaces_.insert(json::str(application, {"spec", "targetNamespace"}));
  }

  // `is_prepared`: a hook or an earlier wave comes before it.
  void rehearse(const Release::Item& item, bool is_prepared, Rehearsal& out) {
    const Status tried = try_item(item, out);
    if (tried || !out.refusal.empty() || may_pass_later(account_, item, tried.error())) return;
    const bool redefined =
        new_kinds_.contains(std::string(api::split_api_version(item.id.api_version).first) + "/" + item.id.kind);
    if (redefined && !tried.error().is(Reason::kAlreadyExists)) return;
    if (!rules_.requires_server_dry_run && is_left_to_its_step(item, tried.error(), is_prepared)) return;
    if (awaits_service_address(account_, application_, release_, item, tried.error())) return;
    out.refusal = item.id.text() + ": " + tried.error().message;
    out.awaits_owner = owner_may_let_go(tried.error());
  }

 private:
  // Helm and Argo CD check only kinds, schemas and owners beforehand. A hook may delete an object whose immutable
  // field changes, or create a namespace. With no earlier step they would fail too, but after partial writes.
  bool is_left_to_its_step(const Release::Item& item, const Error& error, bool is_prepared) const {
    if (!account_.serves(item.id)) return is_prepared && !item.hooks.empty();
    return is_prepared && (error.is(Reason::kInvalid) || error.is(Reason::kNotFound) || error.is(Reason::kForbidden));
  }

  Status try_item(const Release::Item& item, Rehearsal& out) {
    bool is_new = true;
    if (item.hooks.empty()) {
      const auto found = account_.compare(item, secretive_, false);
      if (found && found->verdict == Comparison::kSame) return {};
      out.changes.all.insert(item.id.key());
      if (!found) {
        note_difference(out.differences, item.id, "Changed");
        return found.error();
      }
      note_difference(out.differences, item.id, *found);
      is_new = found->verdict == Comparison::kMissing;
      if (is_new) out.changes.missing.insert(item.id.key());
    }
    Json object = item.object();
    if (item.id.is("", "Namespace")) new_namespaces_.insert(item.id.name);
    else if (item.id.is_foundation())
      new_kinds_.insert(json::str(object, {"spec", "group"}) + "/" + json::str(object, {"spec", "names", "kind"}));
    return is_new ? try_new(item, std::move(object)) : Status();
  }

  Status try_new(const Release::Item& item, Json object) {
    if (!account_.serves(item.id) && has_sync_option(object, "SkipDryRunOnMissingResource=true")) return {};
    // Its step waits for the kind, as for cert-manager's chart and a ClusterIssuer in one file.
    if (!account_.serves(item.id) && installs_others_ && !is_in_built_in_group(item.id)) return {};
    if (!account_.serves(item.id) && item.id.api_version.starts_with("fleet.cattle.io/"))
      return Error(
          Reason::kInvalid,
          "Rancher Fleet's kind " + item.id.kind +
              " is not supported; name a repository of bundles with --gitops, or with a Source and an Application");
    Status tried;
    if (!item.hooks.empty()) tried = account_.try_to_create(object, secretive_);
    else if (const auto made = account_.apply(object, secretive_, true); !made) tried = made.error();
    if (tried || !tried.error().is(Reason::kNotFound) || !account_.serves(item.id) ||
        !(new_namespaces_.contains(item.id.ns) || (installs_others_ && !installs_other_objects(item))))
      return tried;
    // Its namespace is still to come. What is wrong with its fields is wrong in any.
    object["metadata"]["namespace"] = home_;
    tried = account_.try_to_create(std::move(object), secretive_);
    if (tried || tried.error().is(Reason::kBadRequest)) return tried;
    const auto& details = tried.error().details;
    return details && !details->causes.empty() && !details->causes[0].field.empty() ? tried : Status();
  }

  Account& account_;
  const Json& application_;
  const Release& release_;
  const ToolRules rules_;
  const std::string home_;
  const bool secretive_, installs_others_;
  std::set<std::string> new_namespaces_, new_kinds_;
};

}  // namespace

Rehearsal rehearse(Account& account, const Json& application, const Release& release, const std::string& occasion,
                   Json rewritten) {
  Rehearsal out;
  Rehearser rehearser(account, application, release);
  account.use_release(release, occasion, std::move(rewritten), occasion == "rollback");
  const ToolRules rules = rules_of(application);
  bool is_prepared = false;
  for (const ReleaseStep& step : steps_of(release, occasion, rules)) {
    if (step.kind == ReleaseStep::kClearHooks) continue;
    for (const Release::Item* item : step.items)
      if (!is_updated_install_hook(*item, occasion, rules)) rehearser.rehearse(*item, is_prepared, out);
    is_prepared = is_prepared || !step.items.empty();
  }
  return out;
}

bool awaits_service_address(Account& account, const Json& application, const Release& release,
                            const Release::Item& item, const Error& error) {
  if (!item.id.is("", "Service") || !is_only_about_addresses(error)) return false;
  const Json wanted = item.object(), live = account.get(item.id).value_or(Json());
  for (const Json& entry : json::list_of(json::find(application, "status"), "objects")) {
    const ObjectId id = ObjectId::from_entry(entry);
    if (!id.is("", "Service") || id.key() == item.id.key()) continue;
    const Json holder = account.get(id).value_or(Json());
    if (!account.owns(holder) || !share_service_address(holder, wanted)) continue;
    const auto next = std::ranges::find(release.items, id.key(), [](const Release::Item& one) { return one.id.key(); });
    if (next == release.items.end()) return json::boolean(application, {"spec", "prune"}) && !is_kept(holder);
    // Two Services that exchange their addresses would wait for each other.
    return !share_service_address(next->object(), wanted) && !share_service_address(next->object(), live);
  }
  return false;
}

void note_difference(Json& differences, const ObjectId& id, const char* change, const Json& fields) {
  if (differences.size() >= kMostDifferences) return;
  Json& entry = differences.emplace_back(id.entry());
  entry["change"] = change;
  if (!fields.empty()) entry["fields"] = fields;
}

void note_difference(Json& differences, const ObjectId& id, const Comparison& comparison) {
  note_difference(differences, id, comparison.verdict == Comparison::kMissing ? "Missing" : "Changed",
                  comparison.fields);
}

}  // namespace skerry::gitops
