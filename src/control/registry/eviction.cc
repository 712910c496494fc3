// POST pods/<name>/eviction: a deletion that asks the PodDisruptionBudgets first.
#include "control/registry/eviction_plan.h"
#include "control/registry/registry_impl.h"
#include "kube/api/pod.h"
#include "kube/api/selector.h"

namespace skerry::registry {
namespace {

constexpr int kMaxEvictionAttempts = 20;

// The deletion's options stand in the body.
api::Request deletion_of(const api::Request& request, const Json& eviction) {
  api::Request deletion = request;
  deletion.verb = api::Verb::kDelete;
  deletion.subresource.clear();
  const Json& asked = json::find(eviction, "deleteOptions");
  if (!asked.is_object()) return deletion;
  api::Options& o = deletion.options;
  if (json::find(asked, "gracePeriodSeconds").is_number_integer())
    o.grace_period_s = json::integer(asked, "gracePeriodSeconds");
  o.propagation_policy = json::str(asked, "propagationPolicy");
  o.precondition_uid = json::str(asked, {"preconditions", "uid"});
  o.precondition_revision = json::str(asked, {"preconditions", "resourceVersion"});
  if (!json::list_of(asked, "dryRun").empty()) o.dry_run = true;
  return deletion;
}

}  // namespace

// True if a budget was charged; false if none has a say.
Result<bool> Registry::Impl::charge_budgets(const api::Object& pod_object, const Json& pod, bool dry_run) {
  if (is_unprotected(pod)) return false;
  Collection& all = collection("poddisruptionbudgets.policy");
  std::vector<std::string> keys;
  for (auto& budget : all.slice({pod_object.meta().ns, ""}, "", 0, 0).items) {
    auto selector = api::LabelSelector::from_json(json::find(budget->json(), {"spec", "selector"}));
    if (selector && selector->matches(pod_object.meta().labels)) keys.push_back(budget->key());
  }
  if (keys.empty()) return false;
  if (keys.size() > 1)
    return internal_error(
        "This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.");
  for (int attempt = 1;; ++attempt) {
    auto current = all.find(keys[0]);
    if (!current) return false;
    Json budget = current->json();
    if (!TRY(ask_budget(budget, pod))) return false;
    if (dry_run) return true;
    charge_budget(budget, pod_object.meta().name, now());
    auto done =
        commit_put(all, keys[0], current->meta().revision, budget, current->managed_fields(), {.deletes = true});
    if (done) return true;
    if (!done.error().is(Reason::kConflict)) return done.error();
    if (attempt < kMaxEvictionAttempts) continue;
    Error error(Reason::kTimeout,
                "couldn't update PodDisruptionBudget \"" + current->meta().name + "\" due to conflicts");
    error.retry_after_s = 10;
    return error;
  }
}

// Says in the pod why it goes, for whoever counts its failures, and deletes it. Conflict if it is not as the options
// want it.
Status Registry::Impl::disrupt(Call& call, api::Request deletion) {
  std::string& pinned = deletion.options.precondition_revision;
  const std::string& uid = deletion.options.precondition_uid;
  for (int attempt = 1; !deletion.options.dry_run; ++attempt) {
    auto current = call.collection.find(call.key());
    if (!current) return not_found(call.row, call.request.name);
    if ((!pinned.empty() && pinned != std::to_string(current->meta().revision)) ||
        (!uid.empty() && uid != current->meta().uid))
      break;  // remove_object says so
    Json pod = current->json();
    if (api::condition_is_true(pod, "DisruptionTarget") || api::is_pod_terminal(pod)) break;
    Json& conditions = pod["status"]["conditions"];
    if (!conditions.is_array()) conditions = Json::array();
    std::erase_if(conditions.get_ref<Json::array_t&>(),
                  [](const Json& c) { return json::str(c, "type") == "DisruptionTarget"; });
    conditions.push_back({{"type", "DisruptionTarget"},
                          {"status", "True"},
                          {"reason", "EvictionByEvictionAPI"},
                          {"message", "Eviction API: evicting"},
                          {"lastProbeTime", nullptr},
                          {"lastTransitionTime", now()}});
    auto done = commit_put(call.collection, call.key(), current->meta().revision, pod, current->managed_fields(),
                           {.deletes = true});
    if (done && !pinned.empty()) pinned = std::to_string((*done)->meta().revision);
    if (done) break;
    if (!done.error().is(Reason::kConflict) || attempt == kMaxEvictionAttempts) return done.error();
  }
  const Hooks none;  // admission has seen the eviction
  Call removal{call.row_ptr, call.row, call.stored, call.collection, deletion, none, call.validation, {}};
  TRY(remove_object(removal, call.key()));
  return {};
}

Result<api::Response> Registry::Impl::evict(Call& call) {
  Json eviction = std::move(call.request.body);
  TRY(api::decode(*call.row.subresource("eviction")->schema, "v1", "Eviction", eviction, call.validation, call.warnings,
                  call.request.body_text));
  TRY(mutate(call, api::Verb::kCreate, eviction, nullptr));
  const std::string& name = call.request.name;
  if (std::string given = json::str(eviction, {"metadata", "name"}); !given.empty() && given != name)
    return bad_request("name in URL does not match name in Eviction object");
  TRY(validate(call, api::Verb::kCreate, &eviction, nullptr));
  const api::Request asked = deletion_of(call.request, eviction);
  for (int attempt = 1;; ++attempt) {
    auto pod = call.collection.find(call.key());
    if (!pod) return not_found(call.row, name);
    const bool charged = TRY(charge_budgets(*pod, pod->json(), asked.options.dry_run));
    // A pod that may go because it serves nobody must not have become ready meanwhile.
    api::Request deletion = asked;
    const bool pinned_here = !charged && asked.options.precondition_revision.empty();
    if (pinned_here) deletion.options.precondition_revision = std::to_string(pod->meta().revision);
    Status done = disrupt(call, std::move(deletion));
    if (done) return object_response(api::Object::from_json(api::success_status_json({})), 201);
    if (!pinned_here || !done.error().is(Reason::kConflict) || attempt == kMaxEvictionAttempts) return done.error();
  }
}

}  // namespace skerry::registry
