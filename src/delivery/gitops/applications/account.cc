#include "delivery/gitops/applications/account.h"

#include <algorithm>
#include <utility>

#include "delivery/gitops/applications/blockers.h"
#include "delivery/gitops/applications/difference.h"
#include "delivery/gitops/applications/flux_adoption.h"
#include "delivery/gitops/applications/job_results.h"
#include "delivery/gitops/applications/prune.h"
#include "delivery/gitops/applications/tolerance.h"
#include "delivery/render/flux_options.h"
#include "delivery/render/objects.h"
#include "delivery/route_split/split.h"
#include "kube/api/application.h"
#include "kube/api/built_in_crd.h"
#include "kube/api/custom_kind.h"
#include "kube/api/pod.h"
#include "kube/api/scaled_object.h"
#include "kube/api/selector.h"
#include "lib/base/strings.h"
#include "lib/tree/tree.h"

namespace skerry::gitops {
namespace {

constexpr int kTriesAgainstWriters = 5;
constexpr char kOwnerUndecided[] = "OwnerUndecided";  // the reason of an ErrorCause

Error claim_refusal(const std::string& owner, bool is_undecided) {
  Error error(Reason::kAlreadyExists, "it belongs to the Application " + owner);
  if (!is_undecided) return error;
  error.message += ", which has not applied its newest files";
  auto details = std::make_shared<ErrorDetails>();
  details->causes.push_back({kOwnerUndecided, "", ""});
  error.details = std::move(details);
  return error;
}

// The server quotes what it refuses. An apply that does not fit the schema fails with code 500 and no reason.
Error without_values(Error error, const api::Resource& row, Json object) {
  const bool breaks_schema = error.is(Reason::kUnknown) && error.http_code() == 500;
  if (!error.is(Reason::kInvalid) && !error.is(Reason::kBadRequest) && !breaks_schema) return error;
  error.message = "it is invalid (values that may be secret are not shown)";
  std::set<std::string> unknown;
  if (breaks_schema) remove_unknown_fields(api::MergeType(*row.schema), object, unknown);
  for (const std::string& path : unknown) error.message += "; " + path + ": field not declared in schema";
  if (error.details)
    for (const ErrorCause& cause : error.details->causes)
      error.message += "; " + cause.field + ": " + cause.reason +
                       (cause.message.contains("field is immutable") ? " (the field is immutable)" : "");
  return error;
}

// Flux's annotations that say that an object which exists is not to be changed.
bool is_left_alone_by_flux(const Json& wanted, const Json& live) {
  return render::is_only_created(wanted) || is_reconcile_disabled(live);
}

// Argo CD recreates a binding whose role has changed, as `kubectl auth reconcile` does.
bool may_be_replaced(const Json& spec, bool is_allowed, const Json& wanted, const Json& live) {
  const ObjectId id = ObjectId::of(live);
  const bool forced =
      is_allowed || has_sync_option(wanted, "Force=true") ||
      (spec.contains("flux") && render::has_flux_policy(wanted, "kustomize.toolkit.fluxcd.io/force", "enabled"));
  const bool is_binding_of_argo_cd =
      spec.contains("argoCD") &&
      (id.is("rbac.authorization.k8s.io", "RoleBinding") || id.is("rbac.authorization.k8s.io", "ClusterRoleBinding"));
  return (!is_kept(live) || (forced && id.is("batch", "Job"))) &&
         (forced || is_binding_of_argo_cd || annotation_in(wanted, "skerry.io/replace") == "true");
}

// The member of the spec whose rollingUpdate has to go for `wanted` to be valid, or null. As a default it is nobody's,
// and an apply removes only what is its own.
const char* strategy_in_the_way(const Json& wanted, const Json& live) {
  if (json::str(wanted, "apiVersion") != "apps/v1") return nullptr;
  const char* member = json::str(wanted, "kind") == "Deployment" ? "strategy" : "updateStrategy";
  const Json &to = json::find(wanted, {"spec", member}), &from = json::find(live, {"spec", member});
  const std::string type = json::str(to, "type");
  const bool stops_rolling = (type == "Recreate" || type == "OnDelete") && json::find(to, "rollingUpdate").is_null();
  return stops_rolling && json::str(from, "type") == "RollingUpdate" ? member : nullptr;
}

// Whether the manifest only adds to an object that others fill in, so that their fields were never in the Source.
bool is_partial_manifest(const Json& wanted) {
  const ObjectId id = ObjectId::of(wanted);
  // Labels and taints there are the administrator's, such as the level of Pod Security.
  if (id.is("", "Namespace") || id.is("", "Node")) return true;
  // A volume that loses its claimRef is released, and its data may be deleted.
  if (id.is("", "PersistentVolume") || id.is("", "PersistentVolumeClaim")) return true;
  if (id.is("", "Secret") || id.is("", "ConfigMap"))
    if (json::find(wanted, "data").empty() && json::find(wanted, "binaryData").empty()) return true;
  const std::string policy = to_lower(annotation_in(wanted, "kustomize.toolkit.fluxcd.io/ssa"));
  return (!policy.empty() && policy != "override") ||
         render::has_flux_policy(wanted, "kustomize.toolkit.fluxcd.io/ssa", "merge");
}

// The server keeps the deprecated alias equal to serviceAccountName. Unless the alias is applied too, it stays when a
// manifest drops the name, and brings that back.
void set_service_account(Json& object, const std::string& name) {
  const ObjectId id = ObjectId::of(object);
  const bool is_cron_job = id.is("batch", "CronJob");
  if ((id.api_version != "apps/v1" && !is_cron_job) || !json::find(pod_template_of(object), "spec").is_object()) return;
  Json& pod = (is_cron_job ? object["spec"]["jobTemplate"] : object)["spec"]["template"]["spec"];
  pod["serviceAccount"] = pod["serviceAccountName"] = name;
}

std::string service_account_of(const Json& workload) {
  const Json& pod = json::find(pod_template_of(workload), "spec");
  const std::string name = json::str(pod, "serviceAccountName");
  return name.empty() ? json::str(pod, "serviceAccount") : name;
}

bool is_scaled_by_other(const api::ManagedEntries& owners) {
  return std::ranges::any_of(owners,
                             [](const api::ManagedEntry& entry) { return entry.manager.subresource == "scale"; });
}

// What KEDA's own operator leaves behind is not changed, as in release 7a9bd3d9.
bool is_written_by_built_in_keda(const api::ManagedEntries& owners, const char* subresource) {
  return std::ranges::any_of(owners, [&](const api::ManagedEntry& entry) {
    return entry.manager.subresource == subresource && entry.manager.name == "skerry-keda";
  });
}

// A ScaledObject that is refused scales nothing. Its HPA may remain, but does not start from zero.
bool is_inactive_autoscaler(const api::Object& autoscaler, const Json& live) {
  if (annotation_in(live, "autoscaling.keda.sh/paused") == "true" ||
      !annotation_in(live, "autoscaling.keda.sh/paused-replicas").empty())
    return false;
  if (json::str(api::find_condition(live, "Ready"), "reason") == api::scaled_object::kCheckFailed)
    return is_written_by_built_in_keda(api::read_managed(autoscaler.managed_fields()), "status");
  const api::Meta meta = api::parse_meta(live);
  return meta.controller() != nullptr && meta.controller()->kind == "ScaledObject" &&
         json::str(api::find_condition(live, "ScalingActive"), "reason") == "ScalingDisabled";
}

bool has_entry_for(const Json& application, const ObjectId& id) {
  return std::ranges::any_of(json::list_of(json::find(application, "status"), "objects"),
                             [&](const Json& entry) { return ObjectId::from_entry(entry).key() == id.key(); });
}

Json patch_operation(const char* name, const std::string& path, Json value) {
  return {{"op", name}, {"path", path}, {"value", std::move(value)}};
}

api::Request json_patch_request(Json operations) {
  api::Request request;
  request.verb = api::Verb::kPatch;
  request.patch_type = api::PatchType::kJson;
  request.body = std::move(operations);
  return request;
}

}  // namespace

bool owner_may_let_go(const Error& error) {
  return error.details && std::ranges::count(error.details->causes, kOwnerUndecided, &ErrorCause::reason) > 0;
}

Account::Account(client::AddOnContext& context, Interests& interests, Siblings& siblings, const Json& application,
                 std::set<std::string>& agreeing, Previous previous, RollsBack rolls_back)
    : context_(context),
      interests_(interests),
      siblings_(siblings),
      application_(application),
      self_(ObjectId::of(application)),
      key_(api::make_key(self_.ns, self_.name)),
      name_(api::account_of_application(self_.ns, application)),
      agreeing_(agreeing),
      agreed_before_(std::exchange(agreeing, {})),
      previous_(std::move(previous)),
      other_rolls_back_(std::move(rolls_back)) {}

Status Account::sign_in() {
  if (!name_.empty()) {
    if (TRY(neighbour(api::kServiceAccounts, name_)).is_null())
      return Error(Reason::kNotFound, "there is no ServiceAccount " + api::make_key(self_.ns, name_));
    limited_ = context_.as_user(client::service_account_identity(self_.ns, name_));
  }
  client_ = limited_ ? limited_.get() : &context_.client;
  return {};
}

Result<Json> Account::neighbour(const api::Gvr& gvr, const std::string& name, std::string ns) {
  if (ns.empty()) ns = self_.ns;
  interests_.note(key_, gvr, api::make_key(ns, name));
  return value_if_there(context_.client.get(gvr, ns, name));
}

Result<Json> Account::neighbour(const ObjectId& id) {
  const api::ResourcePtr row = row_of(id);
  if (!row || id.name.empty()) return Json();
  const std::string ns = !row->namespaced ? "" : id.ns.empty() ? self_.ns : id.ns;
  interests_.note(key_, row->gvr(), api::make_key(ns, id.name));
  return value_if_there(context_.client.get(row->gvr(), ns, id.name));
}

api::ResourcePtr Account::row_of(const ObjectId& id) const {
  const std::string_view group = api::split_api_version(id.api_version).first;
  api::ResourcePtr row = context_.catalog.find_kind(id.api_version, id.kind);
  if (!row)  // the version in which it was applied may be served no more
    for (const std::string& version : context_.catalog.versions(group))
      if (!row) row = context_.catalog.find_kind(group, version, id.kind);
  return row;
}

ObjectId Account::canonical(ObjectId id) const {
  if (const api::ResourcePtr row = row_of(id); row && !row->namespaced) id.ns.clear();
  return id;
}

Result<api::ObjectPtr> Account::read(const ObjectId& id) {
  const api::ResourcePtr row = row_of(id);
  if (!row) return Error(Reason::kNotFound, "there is no kind " + id.kind);
  const std::string ns = row->namespaced ? id.ns : "";
  if (row->allows(api::Verb::kWatch)) interests_.note(key_, row->gvr(), api::make_key(ns, id.name));
  return client_->get(row->gvr(), ns, id.name);
}

Result<Json> Account::get(const ObjectId& id) { return value_if_there(read(id)); }

Status Account::keep_edited_values(Json& wanted, const Json& before) {
  const api::ObjectPtr live = TRY(read(ObjectId::of(wanted)));
  const api::ManagedEntries owners = api::read_managed(live->managed_fields());
  std::vector<std::string> managers;
  for (const api::ManagedEntry& entry : owners)  // Helm, Flux and Argo CD have only applied earlier manifests.
    if (entry.manager.name.starts_with("kubectl") || !has_replaced_manager({entry}) ||
        (entry.manager.name == api::kBeforeFirstApply && ObjectId::of(wanted).holds_only_values()))
      managers.push_back(entry.manager.name);
  if (std::erase(managers, kRestoredValuesManager) > 0) {
    const Json manifest = wanted;
    leave_to_managers(wanted, owners, live->json(), {kRestoredValuesManager});
    for (const char* part : {"data", "binaryData"})
      for (const auto& item : json::object_or_empty(json::find(manifest, part)).items())
        if (const Json& earlier = json::find(before, {part, item.key()}); !earlier.is_null() && earlier != item.value())
          wanted[part][item.key()] = item.value();
  }
  leave_to_managers(wanted, owners, live->json(), managers);
  wanted["metadata"]["resourceVersion"] = json::str(live->json(), {"metadata", "resourceVersion"});
  return {};
}

Result<Json> Account::lookup(const ObjectId& id, size_t most_weight) {
  const api::ResourcePtr row = context_.catalog.find_kind(id.api_version, id.kind);
  if (!row) return Json::object();
  const std::string ns = row->namespaced ? id.ns : "";
  if (!id.name.empty()) {
    Json found = TRY(value_if_there(client_->get(row->gvr(), ns, id.name)));
    return found.is_null() ? Json::object() : std::move(found);
  }
  const api::List all = TRY(client_->list(row->gvr(), ns));
  Json list;
  list["apiVersion"] = id.api_version;
  list["kind"] = id.kind + "List";
  list["items"] = Json::array();
  size_t weight = 0;
  for (const api::ObjectPtr& item : all.items)
    if ((weight += render::weight_of(list["items"].emplace_back(item->json()))) > most_weight)
      return Error(Reason::kRequestEntityTooLarge, "the " + id.kind + "List is too large");
  return list;
}

bool Account::serves(const ObjectId& id) const {
  return context_.catalog.find_kind(id.api_version, id.kind) != nullptr;
}
bool Account::owns(const Json& live) const {
  return annotation_in(live, kApplicationMark) == key_ || was_applied_by_flux(live, application_);
}
bool Account::is_itself(const ObjectId& id) const { return id.key() == self_.key(); }

Status Account::check_claim(const Json& live) {
  const std::string owner = annotation_in(live, kApplicationMark);
  const auto [ns, name] = api::split_key(owner);
  // Or whoever may edit an object could keep the administrator from repairing it.
  const bool outranked = name_.empty() && ns != kAdministratorsNamespace;
  if (ns.empty() || name.empty() || owner == key_ || outranked) return {};
  interests_.note(key_, applications_gvr(), owner);
  const Json other = TRY(application_named(context_.client, owner));
  const std::string key = ObjectId::of(live).key();
  for (const Json& entry : json::list_of(json::find(other, "status"), "objects")) {
    if (ObjectId::from_entry(entry).key() != key) continue;
    if (is_being_deleted(other) && json::boolean(entry, "unrestored")) continue;  // It only reports the object.
    // An Application that is about to be removed would delete what it takes, also objects that are held.
    if (TRY(siblings_.gives_up(other, ObjectId::of(live))) && !TRY(siblings_.is_going(application_))) continue;
    const bool open = ns == self_.ns && (json::boolean(other, {"spec", "suspend"}) || siblings_.is_undecided(other));
    return claim_refusal(owner, open);
  }
  return {};
}

void Account::use_release(const Release& release, const std::string& occasion, Json rewritten, bool is_undoing) {
  is_undoing_ = is_undoing;
  keys_.clear();
  if (std::ranges::any_of(release.items, &ObjectId::is_crd, &Release::Item::id))
    for (const Release::Item& item : release.items) keys_.insert(canonical(item.id).key());
  rewritten_ = std::move(rewritten);
  rolls_back_ = occasion == "rollback";
  autoscaled_.clear();
  for (const Release::Item& item : release.items) {
    if (!item.id.is("autoscaling", "HorizontalPodAutoscaler") && !item.id.is("keda.sh", "ScaledObject")) continue;
    const Json target = json::find(item.object(), {"spec", "scaleTargetRef"});
    autoscaled_.insert(
        ObjectId{"", json::str(target, "kind", "Deployment"), item.id.ns, json::str(target, "name")}.text());
  }
}

// spec.ignore and the object's own exemption, without the paths that the release has to write or a selector excludes.
Json Account::ignore_rules_for(const Release::Item& item) const {
  Json rules = json::find(application_, {"spec", "ignore"});
  if (item.text.find("/driftDetection") != std::string::npos && rules_of(application_).ignores_only_drift &&
      disables_drift_detection(item.object()))
    rules.push_back({{"paths", Json::array({""})}});
  const std::vector<std::string> rewritten = json::strings(json::find(rewritten_, item.id.key()));
  for (Json& rule : rules) {
    std::vector<std::string> paths = json::strings(json::find(rule, "paths"));
    for (const std::string& path : rewritten) std::erase(paths, path);
    for (const auto& [field, place] :
         {std::pair("labelSelector", "labels"), std::pair("annotationSelector", "annotations")})
      if (const auto selector = api::LabelSelector::parse(json::str(rule, field));
          selector && !selector->empty() && !selector->matches_json(json::find(item.object(), {"metadata", place}))) {
        paths.clear();
        rule.erase("managers");
      }
    rule["paths"] = paths;
  }
  return rules;
}

bool Account::is_autoscaled(const ObjectId& id, bool must_be_active) {
  const bool is_in_release = autoscaled_.contains(id.text());
  if (is_in_release && !must_be_active) return true;
  bool has_inactive = false;
  // A paused ScaledObject has no HPA.
  for (const api::Gvr& autoscalers :
       {api::Gvr{"autoscaling", "v2", "horizontalpodautoscalers"}, api::Gvr{"keda.sh", "v1alpha1", "scaledobjects"}}) {
    const api::List all = context_.client.list(autoscalers, id.ns).value_or(api::List());
    for (const api::ObjectPtr& autoscaler : all.items) {
      const Json live = autoscaler->json();
      const Json& target = json::find(live, {"spec", "scaleTargetRef"});
      if (json::str(target, "kind", "Deployment") != id.kind || json::str(target, "name") != id.name) continue;
      if (!is_in_release && owns(live) && !is_kept(live) && json::boolean(application_, {"spec", "prune"}))
        continue;  // It is pruned.
      interests_.note(key_, autoscalers, autoscaler->key());
      if (!must_be_active || !is_inactive_autoscaler(*autoscaler, live)) return true;
      has_inactive = true;
    }
  }
  return is_in_release && !has_inactive;
}

// Only within a namespace does the owner ask who else wants an object before pruning it.
std::optional<Comparison> Account::compare_shared(const Release::Item& item, const Json& live) {
  if (!rules_of(application_).shares_objects || api::split_key(annotation_in(live, kApplicationMark)).first != self_.ns)
    return std::nullopt;
  const Json manifest = item.object();
  Result<Json> would_be = apply(manifest, /*secretive=*/true, /*dry_run=*/true);
  if (!would_be) return std::nullopt;
  (*would_be)["metadata"] = json::find(live, "metadata");  // Each tool adds its own labels.
  for (const auto& annotation : json::object_or_empty(json::find(manifest, {"metadata", "annotations"})).items()) {
    const std::string& key = annotation.key();
    const bool names_owner =
        key == kApplicationMark || key.starts_with("meta.helm.sh/") || key == "argocd.argoproj.io/tracking-id";
    // Objects inherit these from their Application. Only a guard against deletion that would be lost counts.
    if (key == "argocd.argoproj.io/sync-options" && (is_kept(live) || !is_kept(manifest))) continue;
    if (!names_owner) (*would_be)["metadata"]["annotations"][key] = annotation.value();
  }
  Comparison out{.live = live, .fields = differing_fields(live, *would_be, true)};
  if (!out.fields.empty()) out.contest = Comparison::kShared;
  return out;
}

// A CRD may gain a field that was dropped as unknown. Returns a text that changes with the schema.
std::string Account::watch_schema(const ObjectId& id) {
  const api::ResourcePtr row = row_of(id);
  if (!row || !row->custom) return "";
  if (ignores_unknown_fields_) interests_.note(key_, api::kCustomResourceDefinitions, api::definition_of(*row)->key());
  return "/" + std::to_string(row->custom->since);
}

Result<Comparison> Account::compare(const Release::Item& item, bool secretive, bool mend, bool creates) {
  for (int tries = 1;; ++tries) {
    auto result = compare_once(item, secretive, mend, creates);
    if (result || !result.error().is(Reason::kConflict) || tries == kTriesAgainstWriters) return result;
  }
}

Result<Comparison> Account::compare_once(const Release::Item& item, bool secretive, bool mend, bool creates) {
  Comparison out;
  const Result<api::ObjectPtr> stored = read(item.id);
  out.live = TRY(value_if_there(stored));
  if (out.live.is_null()) {
    out.verdict = Comparison::kMissing;
    if (mend && creates) out.live = TRY(apply(with_extended_ttl(item.object()), secretive));
    return out;
  }
  if (Status free = check_claim(out.live); !free) {
    // Many may need it; the first one says how it is.
    if (!free.error().is(Reason::kAlreadyExists)) return free.error();
    const bool is_moving = owner_may_let_go(free.error()) && !has_entry_for(application_, item.id);
    if (item.id.is_crd() && !is_moving) out.contest = contest_about_shared_crd(item, out.live);
    if (item.id.is_foundation()) return out;
    if (auto shared = is_moving ? std::nullopt : compare_shared(item, out.live)) return std::move(*shared);
    return free.error();
  }
  const Json rules = ignore_rules_for(item);
  const std::string version = json::str(out.live, {"metadata", "resourceVersion"});
  const std::string state =
      tree::digest_of(item.text + json::dump(rules) + version + watch_schema(item.id)).substr(0, 15);
  if (agreed_before_.contains(state) || agreeing_.contains(state)) {
    agreeing_.insert(state);
    return out;
  }

  Json wanted = item.object();
  if (json::find(application_, "spec").contains("flux") && is_left_alone_by_flux(wanted, out.live)) return out;
  if (owns(out.live) && is_ignored_whole(wanted, rules)) return out;
  const api::ManagedEntries owners = api::read_managed((*stored)->managed_fields());
  if (item.id.is_crd() && !api::is_unchanged_built_in((*stored)->meta()))
    if (const auto spared = TRY(spare_crd(item, out.live, owners))) {
      out.contest = *spared;
      return out;
    }
  // Earlier versions did not apply the alias.
  if (service_account_of(wanted).empty() && !service_account_of(out.live).empty() &&
      has_applied_service_account(owners))
    set_service_account(wanted, "");
  leave_to_others(wanted, out.live, rules);
  leave_to_managers(wanted, owners, out.live, ignored_managers(item.id, rules));
  if (rules_of(application_).keeps_injected_values) drop_filled_placeholders(wanted, owners);
  if (has_extended_ttl(out.live)) wanted = with_extended_ttl(std::move(wanted));
  const Json &said = json::find(wanted, {"spec", "replicas"}), &running = json::find(out.live, {"spec", "replicas"});
  // A manifest that drops its replicas would reset them to one. An autoscaler does not start from zero.
  const bool is_stopped_by_keda = running == 0 && said.is_null() && is_written_by_built_in_keda(owners, "scale");
  const bool may_be_scaled = running.is_number() && said != running &&
                             (running != 0 || is_stopped_by_keda || (said.is_number() && is_scaled_by_other(owners)));
  // A mistake in a ScaledObject must not shrink a running workload.
  const bool must_be_active = running == 0 || (said.is_number() && said > running);
  const bool autoscaled =
      may_be_scaled && json::find(wanted, "spec").is_object() && is_autoscaled(item.id, must_be_active);
  if (autoscaled) wanted["spec"]["replicas"] = running;
  // KEDA leaves its target at zero when the ScaledObject goes. The manifest asks for the default.
  else if (is_stopped_by_keda) wanted["spec"]["replicas"] = 1;
  wanted["metadata"]["resourceVersion"] = version;  // what was copied and compared is of this one
  // Without the uid, an apply would create the object again if it has just been deleted.
  if (!creates) wanted["metadata"]["uid"] = json::find(out.live, {"metadata", "uid"});
  const char* strategy = strategy_in_the_way(wanted, out.live);
  Json trial = wanted;
  if (strategy) trial["spec"].erase(strategy);
  Trial tried = try_to_apply(out.live, owners, trial, rules, secretive);
  Result<Json>& would_be = tried.would_be;
  if (!would_be) {
    const bool is_replaceable = may_replace(wanted, out.live) || (item.has_random_name && owns(out.live));
    if (!would_be.error().is(Reason::kInvalid) || !is_replaceable) return would_be.error();
    TRY(try_to_create(item.object(), secretive));
    out.verdict = Comparison::kToReplace;
    if (mend) TRY(remove(out.live));
    return out;
  }
  if (strategy) (*would_be)["spec"][strategy] = wanted["spec"][strategy];
  out.fields = differing_fields(out.live, *would_be, secretive);
  if (out.fields.empty()) {
    if (!autoscaled) agreeing_.insert(state);
    return out;
  }
  out.verdict = Comparison::kChanged;
  if (mend) out.takeover = std::move(tried.remark);
  if (mend && tried.owners) {
    const Json owned = TRY(set_owners(out.live, std::move(*tried.owners), secretive));
    wanted["metadata"]["resourceVersion"] = json::find(owned, {"metadata", "resourceVersion"});
  }
  if (mend && strategy) {  // owns it first, and changes no pod by that
    Json as_it_is = wanted;
    for (const char* member : {strategy, "template"}) as_it_is["spec"][member] = out.live["spec"][member];
    const Json owned = TRY(apply(std::move(as_it_is), secretive));
    wanted["metadata"]["resourceVersion"] = json::find(owned, {"metadata", "resourceVersion"});
  }
  if (mend) out.live = TRY(apply(std::move(wanted), secretive));
  return out;
}

Account::Trial Account::try_to_apply(const Json& live, const api::ManagedEntries& owners, const Json& wanted,
                                     const Json& rules, bool secretive) {
  if (!has_replaced_manager(owners)) return {apply(wanted, secretive, true)};
  const ObjectId id = ObjectId::of(wanted);
  const Json previous = previous_(id);
  Takeover takeover{live, wanted, previous,
                    ignored_paths(id, is_new_to_gitops(owners) ? json::find(application_, {"spec", "ignore"}) : rules),
                    is_new_to_gitops(owners) && !is_partial_manifest(wanted)};
  if (json::find(live, {"spec", "replicas"}).is_number() && is_autoscaled(id))
    takeover.spared.emplace_back("/spec/replicas");
  takeover.spares_kubectl = rules_of(application_).name == "HelmRelease" && was_applied_by_flux(live, application_);
  std::optional<api::ManagedEntries> taken = take_over(owners, takeover);
  if (!taken) return {apply(wanted, secretive, true)};
  Result<Json> would_be = try_with_owners(live, *taken, wanted, secretive);
  if (!takeover.whole) return {std::move(would_be), std::move(taken)};
  if (would_be)
    return {std::move(would_be), std::move(taken), "is taken over with the fields that kubectl or Helm set"};
  const Error& error = would_be.error();
  if (!error.is(Reason::kInvalid) && !error.is(Reason::kBadRequest) && !error.is(Reason::kForbidden)) return {error};
  // One of the fields that the Source does not have may be immutable.
  return {apply(wanted, secretive, true), std::nullopt,
          "keeps the fields that only kubectl or Helm set, because it is refused without them: " + error.message};
}

// An apply cannot carry metadata.managedFields, so its result is computed here and tried as a patch.
Result<Json> Account::try_with_owners(const Json& live, const api::ManagedEntries& owners, Json wanted,
                                      bool secretive) {
  const api::ResourcePtr row = context_.catalog.find_kind(json::str(wanted, "apiVersion"), json::str(wanted, "kind"));
  if (!row) return apply(std::move(wanted), secretive, true);  // for the error
  if (!row->namespaced) wanted["metadata"].erase("namespace");
  wanted["metadata"]["annotations"][kApplicationMark] = key_;
  drop_unknown_fields(*row, wanted);
  const Result<Json> preview = preview_apply(*row, owners, live, wanted);
  if (!preview) return apply(std::move(wanted), secretive, true);  // likewise
  Json operations = Json::array();
  for (auto it = live.begin(); it != live.end(); ++it)
    if (!preview->contains(it.key())) operations.push_back({{"op", "remove"}, {"path", pointer_step(it.key())}});
  for (auto it = preview->begin(); it != preview->end(); ++it)
    operations.push_back(patch_operation("add", pointer_step(it.key()), *it));
  api::Request request = json_patch_request(std::move(operations));
  request.options.dry_run = true;
  return send(std::move(request), live, secretive);
}

Result<Json> Account::set_owners(const Json& live, api::ManagedEntries owners, bool secretive) {
  Json operations = Json::array();
  operations.push_back(patch_operation("replace", "/metadata/managedFields",
                                       TRY(json::parse_json(api::encode_managed(std::move(owners))))));
  if (const Json& version = json::find(live, {"metadata", "resourceVersion"}); !version.is_null())
    operations.push_back(patch_operation("replace", "/metadata/resourceVersion", version));
  return send(json_patch_request(std::move(operations)), live, secretive);
}

Result<Json> Account::send(api::Request request, Json object, bool secretive) {
  const api::ObjectPtr answer = TRY(send_for_object(std::move(request), std::move(object), secretive));
  return answer ? answer->json() : Json();
}

Result<api::ObjectPtr> Account::send_for_object(api::Request request, Json object, bool secretive) {
  const ObjectId id = ObjectId::of(object);
  const api::ResourcePtr row = context_.catalog.find_kind(id.api_version, id.kind);
  if (!row)
    return Error(Reason::kNotFound, "no matches for kind \"" + id.kind + "\" in version \"" + id.api_version + "\"");
  request.gvr = row->gvr();
  if (row->namespaced) request.ns = id.ns;
  else object["metadata"].erase("namespace");
  if (request.verb != api::Verb::kCreate) request.name = id.name;
  if (request.verb != api::Verb::kDelete && request.body.is_null()) request.body = object;
  request.options.field_manager = kFieldManager;
  const auto answer = client_->send(std::move(request));
  if (!answer)
    return secretive || id.kind == "Secret" ? without_values(answer.error(), *row, std::move(object)) : answer.error();
  return answer->object;
}

bool Account::may_replace(const Json& wanted, const Json& live) const {
  const Json& spec = json::find(application_, "spec");
  // The setting or annotation that has allowed it may have come with the change that is rolled back.
  const Json& replaced = json::list_of(json::find(application_, {"status", "progress"}), "replaced");
  const bool undoes_replacement = rolls_back_ && std::ranges::count(replaced, Json(ObjectId::of(wanted).key())) > 0;
  return may_be_replaced(spec, json::boolean(spec, {"flux", "force"}) || undoes_replacement, wanted, live);
}

Status Account::try_to_create(Json object, bool secretive) {
  api::Request request;
  request.verb = api::Verb::kCreate;
  request.options.dry_run = true;
  request.options.field_validation = ignores_unknown_fields_ ? "Ignore" : "Strict";
  const auto made = send(std::move(request), std::move(object), secretive);
  return made || made.error().is(Reason::kAlreadyExists) ? Status() : made.error();
}

Result<Json> Account::apply(Json object, bool secretive, bool dry_run) {
  if (const std::string name = service_account_of(object); !name.empty()) set_service_account(object, name);
  object["metadata"]["annotations"][kApplicationMark] = key_;
  // Only Rollouts may record splits, also in a route that is being created.
  if (json::str(object, "apiVersion").starts_with("gateway.networking.k8s.io/"))
    object["metadata"]["annotations"].erase(route_split::kAnnotation);
  api::Request request;
  request.verb = api::Verb::kPatch;
  request.patch_type = api::PatchType::kApply;
  request.options.force = true;
  request.options.dry_run = dry_run;
  if (const auto row = context_.catalog.find_kind(json::str(object, "apiVersion"), json::str(object, "kind"))) {
    if (!row->namespaced) object["metadata"].erase("namespace");
    drop_unknown_fields(*row, object);
    request.body = object;
    if (remove_repeated_entries(api::MergeType(*row->schema), request.body))
      return write_with_repeated_entries(*row, object, std::move(request), secretive);
  }
  return send(std::move(request), std::move(object), secretive);
}

std::set<std::string> Account::drop_unknown_fields(const api::Resource& row, Json& object) const {
  std::set<std::string> paths;
  if (ignores_unknown_fields_) remove_unknown_fields(api::MergeType(*row.schema), object, paths);
  return paths;
}

std::set<std::string> Account::ignored_fields(const Release::Item& item) const {
  const api::ResourcePtr row = context_.catalog.find_kind(item.id.api_version, item.id.kind);
  if (!row || !ignores_unknown_fields_) return {};
  Json object = item.object();
  return drop_unknown_fields(*row, object);
}

// An apply cannot repeat a key, and dropping an entry may change the meaning: a Service may refer to the second name
// of a port. So `apply`, which is without them, is only a dry run that gives the object and its owners to write.
Result<Json> Account::write_with_repeated_entries(const api::Resource& row, const Json& object, api::Request apply,
                                                  bool secretive) {
  api::Request write;
  write.options.dry_run = std::exchange(apply.options.dry_run, true);
  const bool dry_run = write.options.dry_run;
  const Json live = TRY(get(ObjectId::of(object)));
  const api::ObjectPtr merged = TRY(send_for_object(std::move(apply), object, secretive));
  write.verb = live.is_null() ? api::Verb::kCreate : api::Verb::kUpdate;
  Json whole = live.is_null() ? object : merged->json();
  if (!live.is_null()) restore_repeated_entries(api::MergeType(*row.schema), whole, object);
  Json written = TRY(send(std::move(write), std::move(whole), secretive));
  if (dry_run) return written;
  // Without a version: a controller may have written the object's status already.
  written["metadata"].erase("resourceVersion");
  return set_owners(written, api::read_managed(merged->managed_fields()), secretive);
}

Status Account::remove(const Json& live, bool is_undone, bool orphans) {
  if (!json::find(live, {"metadata", "deletionTimestamp"}).is_null()) return {};
  const Json& uid = json::find(live, {"metadata", "uid"});
  std::string version = json::str(live, {"metadata", "resourceVersion"});
  for (int tries = 1;; ++tries) {
    api::Request request;
    request.verb = api::Verb::kDelete;
    const bool is_chart = ObjectId::of(live).is("helm.cattle.io", "HelmChart");  // It owns only Skerry's objects.
    request.options.propagation_policy = is_undone && is_chart ? "Foreground" : "Background";
    if (orphans && !is_undone && !is_chart) request.options.propagation_policy = "Orphan";
    request.options.precondition_uid = json::str(live, {"metadata", "uid"});
    request.options.precondition_revision = version;
    const auto gone = send(std::move(request), live, false);
    if (gone || gone.error().is(Reason::kNotFound)) return {};
    if (!gone.error().is(Reason::kConflict) || tries == kTriesAgainstWriters) return gone.error();
    const Json newer = TRY(get(ObjectId::of(live)));
    if (newer.is_null()) return {};
    if (json::find(newer, {"metadata", "uid"}) != uid || is_kept(newer) != is_kept(live) ||
        annotation_in(newer, kApplicationMark) != annotation_in(live, kApplicationMark))
      return gone.error();
    version = json::str(newer, {"metadata", "resourceVersion"});
  }
}

Status Account::set_job_ttl(const Json& live, int64_t ttl_seconds) {
  Json operations = Json::array();
  operations.push_back(patch_operation("test", "/metadata/uid", json::find(live, {"metadata", "uid"})));
  operations.push_back(patch_operation("replace", std::string("/spec/") + kJobTtl, ttl_seconds));
  TRY(send(json_patch_request(std::move(operations)), live, true));
  return {};
}

Status Account::ensure_namespace(const std::string& name) {
  if (name.empty()) return {};
  interests_.note(key_, api::kNamespaces, api::make_key("", name));
  if (context_.client.get(api::kNamespaces, "", name)) return {};
  Json object;
  object["metadata"]["name"] = name;
  const auto made = client_->create(api::kNamespaces, "", std::move(object));
  return made || made.error().is(Reason::kAlreadyExists) ? Status() : made.error();
}

}  // namespace skerry::gitops
