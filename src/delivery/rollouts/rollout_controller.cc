#include "delivery/rollouts/rollout_controller.h"

#include "control/controllers/object_util.h"
#include "delivery/rollouts/gateway_routes.h"
#include "delivery/rollouts/ignored.h"
#include "delivery/rollouts/status.h"
#include "delivery/rollouts/templates.h"
#include "delivery/rollouts/traffic.h"
#include "delivery/rollouts/versions.h"
#include "kube/api/ingress.h"
#include "kube/api/pod.h"
#include "lib/base/strings.h"

namespace skerry::rollouts {
namespace {

constexpr int64_t kInvalidAgain = 20;  // seconds: a quota or a webhook may change its mind, and nothing tells of it

// The keys of what a Rollout names, of whatever kind; "invalid" if a template might mend it.
// For routes the key is their kind, because any route of that kind may shadow those that the Rollout uses.
std::vector<std::string> named_by(const api::Object& object) {
  const Json rollout = object.json(), &spec = json::find(rollout, "spec");
  std::vector<std::string> keys = services_of(spec);
  for (std::string& name : stable_ingresses_of(spec)) keys.push_back(std::move(name));
  keys.push_back(json::str(spec, {"workloadRef", "name"}));
  for (std::string& key : keys) key = api::make_key(object.meta().ns, key);
  for (const RouteTarget& target : route_targets(strategy_of(spec), object.meta().ns))
    keys.emplace_back(target.kind->name);
  if (api::condition_is_true(rollout, "InvalidSpec")) keys.emplace_back("invalid");
  return keys;
}

std::vector<std::string> manager_of(const api::Object& service) {
  const std::string name = controllers::annotation(service.json(), kManagedBy);
  if (name.empty()) return {};
  return {api::make_key(service.meta().ns, name)};
}

}  // namespace

RolloutController::RolloutController(client::AddOnContext& context, client::EventRecorder& events)
    : context_(context),
      client_(context.client),
      events_(events),
      stamps_(context.clock),
      queue_("rollouts", *this, context.executor, 2),
      gateways_(client_, context.prompt, kGateways) {
  client::Cache& rollouts = context.caches.of(kRollouts);
  rollouts.add_index("names", named_by);
  rollouts.add_handler([this](auto& before, auto& after) { queue_.enqueue((after ? after : before)->key()); });
  for (const api::Gvr* kind :
       {&api::kReplicaSets, &kAnalysisRuns, &api::kIngresses, &api::kServices, &api::kDeployments})
    context.caches.of(*kind).add_handler([this, &rollouts](auto& before, auto& after) {
      const api::Object& object = *(after ? after : before);
      if (const auto* owner = object.meta().controller(); owner && owner->kind == "Rollout")
        queue_.enqueue(api::make_key(object.meta().ns, owner->name));
      for (const auto& rollout : rollouts.by_index("names", object.key())) queue_.enqueue(rollout->key());
    });
  for (const api::Gvr* kind : {&kAnalysisTemplates, &kClusterAnalysisTemplates})
    context.caches.of(*kind).add_handler([this, &rollouts](auto&, auto&) {
      for (const auto& rollout : rollouts.by_index("names", "invalid")) queue_.enqueue(rollout->key());
    });
  client::Cache& services = context.caches.of(api::kServices);
  services.add_index("manager", manager_of);
  services.add_handler([this](auto&, auto& after) {
    if (!after) return;
    for (const std::string& key : manager_of(*after)) queue_.enqueue(key);
  });
  for (const RouteKind& kind : kRouteKinds) {
    client::Cache& routes =
        route_caches_.try_emplace(kind.gvr.resource, client_, context.prompt, kind.gvr).first->second;
    routes.add_index("splits", rollouts_splitting);
    routes.add_handler([this, &rollouts, &kind](auto& before, auto& after) {
      for (const std::string& key : rollouts_splitting(*(after ? after : before))) queue_.enqueue(key);
      for (const auto& rollout : rollouts.by_index("names", kind.name)) queue_.enqueue(rollout->key());
    });
  }
  gateways_.add_handler([this, &rollouts](auto& before, auto& after) {
    if (before && after && before->meta().generation == after->meta().generation) return;
    for (const RouteKind& kind : kRouteKinds)
      for (const auto& rollout : rollouts.by_index("names", kind.name)) queue_.enqueue(rollout->key());
  });
}

void RolloutController::start() {
  // The handlers then enqueue the Rollouts that have splits, including deleted ones.
  for (const RouteKind& kind : kRouteKinds)
    if (has_any_split(client_, kind)) route_caches_.at(kind.gvr.resource).start();
  queue_.start();
}

void RolloutController::stop() {
  queue_.stop();
  for (auto& entry : route_caches_) entry.second.stop();
  gateways_.stop();
}

void RolloutController::watch_routes(const Json& spec) {
  for (const RouteTarget& target : route_targets(strategy_of(spec), "")) {
    route_caches_.at(target.kind->gvr.resource).start();
    gateways_.start();
  }
}

bool RolloutController::has_splits(const client::Key& key) const {
  return std::ranges::any_of(route_caches_,
                             [&](const auto& one) { return !one.second.by_index("splits", key).empty(); });
}

Result<client::Outcome> RolloutController::reconcile(const client::Key& key) {
  const api::ObjectPtr object = TRY(get_living(client_, kRollouts, key));
  if (!object) return clean_up(key);
  Json rollout = object->json();
  Result<Plan> done = advance(*object, rollout);
  if (!done && done.error().is(Reason::kInvalid)) {
    const std::string message =
        "The Rollout " + in_quotes(object->meta().name) + " is invalid: " + done.error().message;
    done = Plan();
    done->status = invalid_status(rollout["status"], message, format_rfc3339(context_.clock.now()));
    done->events.push_back({"Warning", "InvalidSpec", message});
    done->again_s = kInvalidAgain;
    const bool has_routes = json::find(done->status, {"canary", "weights"}).contains("verified");
    if (has_routes && json::boolean(done->status, "abort"))
      if (const Status aborted = abort_routes(*object, rollout); !aborted)
        done->status["message"] =
            json::str(done->status, "message") + "; the abort is incomplete: " + aborted.error().message;
  }
  Plan plan = TRY(std::move(done));
  plan.status["observedGeneration"] = std::to_string(object->meta().generation);
  if (std::string news = note_ignored(ignored_in_rollout(rollout["spec"]), rollout["status"], plan.status);
      !news.empty())
    plan.events.push_back({"Warning", "NotHonoured", std::move(news)});
  if (plan.status != rollout["status"]) {
    rollout["status"] = plan.status;
    TRY(client_.update_status(kRollouts, object->meta().ns, std::move(rollout)));
    tell(*object, plan.events);
  }
  if (plan.again_s == 0 && plan.status["phase"] == "Healthy") stamps_.forget(key);
  return client::Outcome{seconds(plan.again_s)};
}

Result<client::Outcome> RolloutController::clean_up(const client::Key& key) {
  stamps_.forget(key);
  settling_.forget(key);
  const Result<GatewayRoutes::Steered> released = GatewayRoutes(client_, key, Json()).release();
  TRY(release_services(key, {}, !released || released->is_incomplete(), ""));
  if (!released) return released.error();
  if (!released->has_leftovers) return client::Outcome{};
  return Error(Reason::kConflict, released->refused.empty() ? "a route cannot be released" : released->refused);
}

// For an invalid Rollout, which has no plan. With dynamicStableScale, the requests wait for the stable version's pods.
Status RolloutController::abort_routes(const api::Object& object, const Json& rollout) {
  const Json& canary = strategy_of(json::find(rollout, "spec"));
  const Result<bool> is_available = scale_up_stable(object, rollout);
  const bool keeps_weight = json::boolean(canary, "dynamicStableScale") && !(is_available && *is_available);
  const Status aborted =
      GatewayRoutes(client_, object.key(), json::find(rollout, "status")).abort(canary, keeps_weight);
  if (!is_available) return is_available.error();
  if (aborted || keeps_weight) return aborted;
  // A route that cannot be written still leads to the canary's Service.
  const api::Meta& meta = object.meta();
  const std::string name = json::str(json::find(rollout, {"status", "canary", "weights", "canary"}), "serviceName");
  const Result<api::ObjectPtr> service = client_.get(api::kServices, meta.ns, name);
  if (service && json::str((*service)->json(), {"metadata", "annotations", kManagedBy}) == meta.name)
    TRY(point_service(client_, **service, meta.name, json::str(rollout, {"status", "stableRS"})));
  return aborted;
}

// Returns whether all the replicas of the stable version are available.
Result<bool> RolloutController::scale_up_stable(const api::Object& object, const Json& rollout) {
  const int64_t replicas = json::integer(json::find(rollout, "spec"), "replicas", 1);
  for (const auto& set : TRY(list_owned(client_, api::kReplicaSets, object.meta()))) {
    const Json value = set->json();
    if (json::str(value, {"metadata", "labels", kHashLabel}) != json::str(rollout, {"status", "stableRS"})) continue;
    if (json::integer(value, {"spec", "replicas"}) >= replicas)
      return json::integer(value, {"status", "availableReplicas"}) >= replicas;
    Json patch;
    patch["spec"]["replicas"] = replicas;
    TRY(client_.patch(api::kReplicaSets, set->meta().ns, set->meta().name, api::PatchType::kMerge, std::move(patch)));
  }
  return false;
}

Result<Plan> RolloutController::advance(const api::Object& object, const Json& rollout) {
  const api::Meta& meta = object.meta();
  Observed seen;
  seen.name = meta.name;
  seen.spec = json::find(rollout, "spec");
  seen.status = json::find(rollout, "status");
  seen.now = format_rfc3339(context_.clock.now());
  seen.age = stamps_.of(object.key());
  seen.running_s = (context_.clock.mono() - started_) / seconds(1);
  api::ObjectPtr workload;
  if (seen.spec.contains("workloadRef")) {
    if (!json::find(seen.spec, {"template", "spec", "containers"}).empty())
      return invalid("spec.template must be empty when spec.workloadRef is set");
    workload = TRY(get_named(client_, api::kDeployments, meta.ns, json::str(seen.spec, {"workloadRef", "name"})));
    Json deployment = workload->json();
    seen.spec["template"] = deployment["spec"]["template"];
    if (!seen.spec.contains("selector")) seen.spec["selector"] = deployment["spec"]["selector"];
  }
  TRY(check_spec(seen.spec));
  Traffic traffic(client_, meta);
  TRY(traffic.observe(seen));
  watch_routes(seen.spec);
  GatewayRoutes routes(client_, object.key(), seen.status);
  TRY(routes.observe(seen, has_splits(object.key())));
  const std::string hash = hash_of_template(seen.spec["template"]);
  // Only before an update: a template that goes later must not stand in the way of an abort or a return.
  if (hash != json::str(seen.status, "currentPodHash") && hash != json::str(seen.status, "stableRS"))
    TRY(check_analyses(rollout, hash));
  seen.versions = TRY(load_versions(client_, object, seen.spec));
  const auto runs = TRY(list_owned(client_, kAnalysisRuns, meta));
  for (const auto& run : runs) seen.runs[run->meta().name] = json::find(run->json(), "status");

  Plan next = plan(seen);
  const GatewayRoutes::Steered steered = routes.steer(strategy_of(seen.spec), next.route);
  if (!steered.refused.empty()) {
    seen.unconfirmed = steered.refused;
    seen.is_pending = false;
    next = plan(seen);
  }
  if (steered.namespaces.empty()) next.status.erase(kRouteNamespaces);
  else next.status[kRouteNamespaces] = steered.namespaces;
  // No event tells that a write would succeed now, or that a ListenerSet or a namespace's labels have changed.
  if (steered.has_leftovers || (!seen.unconfirmed.empty() && !seen.is_pending)) next.look_again(kInvalidAgain);

  if (next.selected != seen.selected) settling_.forget(object.key());
  TRY(traffic.steer(seen, next));
  TRY(release_services(object.key(), services_of(seen.spec), steered.is_incomplete(),
                       json::str(next.status, "stableRS")));
  tell(object, TRY(write_versions(client_, seen, next)));
  // After the Services and pods, so that an abort takes effect even if a route cannot be written.
  TRY(steered.conflict);
  for (const WantedRun& wanted : next.runs) {
    if (seen.runs.contains(wanted.name)) continue;
    // A measurement that reached the old pods would let any version pass.
    const bool has_arrived = TRY(traffic.has_arrived(next));
    if (!has_arrived) settling_.forget(object.key());
    const size_t nodes = TRY(client_.list(api::kNodes, "")).items.size();
    if (!has_arrived || !settling_.is_over(object.key(), next.selected, nodes, context_.clock.mono())) {
      next.look_again(1);
      break;
    }
    Json run = TRY(run_for(rollout, wanted.analysis, wanted.type != "Background", hash));
    run["metadata"]["labels"][kHashLabel] = hash;
    run["metadata"]["labels"]["rollout-type"] = wanted.type;
    run["metadata"]["annotations"][kRevision] = std::to_string(seen.versions.back().revision);
    TRY(create_owned(client_, kAnalysisRuns, "AnalysisRun", wanted.name, std::move(run), "Rollout", meta));
  }
  TRY(end_runs(runs, seen, next));
  if (workload) {
    TRY(relieve(*workload, seen, next));
    next.status["workloadObservedGeneration"] = std::to_string(workload->meta().generation);
  }
  return next;
}

Status RolloutController::release_services(const client::Key& key, const std::vector<std::string>& kept,
                                           bool holds_routes, const std::string& hash) {
  const std::string manager = holds_routes ? api::split_key(key).second : "";
  for (const auto& service : context_.caches.of(api::kServices).by_index("manager", key))
    if (std::ranges::count(kept, service->meta().name) == 0)
      TRY(point_service(client_, *service, manager, holds_routes ? hash : ""));
  return {};
}

Result<Json> RolloutController::run_for(const Json& rollout, const Json& analysis, bool must_end,
                                        const std::string& hash) {
  return make_run(rollout, analysis, must_end, hash, [&](const std::string& name, bool of_cluster) -> Result<Json> {
    const std::string ns = of_cluster ? "" : json::str(rollout, {"metadata", "namespace"});
    return TRY(get_named(client_, of_cluster ? kClusterAnalysisTemplates : kAnalysisTemplates, ns, name))->json();
  });
}

Status RolloutController::check_analyses(const Json& rollout, const std::string& hash) {
  const Json& strategy = strategy_of(rollout["spec"]);
  for (const std::string field : {"analysis", "prePromotionAnalysis", "postPromotionAnalysis"})
    if (strategy.contains(field)) TRY(run_for(rollout, strategy[field], field != "analysis", hash));
  for (const Json& step : json::list_of(strategy, "steps"))
    if (step.contains("analysis")) TRY(run_for(rollout, step["analysis"], true, hash));
  return {};
}

// Those that the plan has no use for, and of these it keeps the last few.
Status RolloutController::end_runs(const std::vector<api::ObjectPtr>& runs, const Observed& observed,
                                   const Plan& plan) {
  std::map<int64_t, api::ObjectPtr> good, bad;  // by when they ended
  for (const auto& run : runs) {
    const api::Meta& meta = run->meta();
    if (std::ranges::count(plan.runs, meta.name, &WantedRun::name) > 0) continue;
    const std::string phase = json::str(observed.runs.at(meta.name), "phase");
    if (is_finished(phase)) {
      (phase == "Successful" ? good : bad)[meta.revision] = run;
      continue;
    }
    // A run that is ended counts as passed: not before the status is on the disk that has no use for it.
    if (plan.status != observed.status) continue;
    Json patch;
    patch["spec"]["terminate"] = true;
    TRY(client_.patch(kAnalysisRuns, meta.ns, meta.name, api::PatchType::kMerge, std::move(patch)));
  }
  for (auto* ended : {&good, &bad}) {
    const char* limit = ended == &good ? "successfulRunHistoryLimit" : "unsuccessfulRunHistoryLimit";
    for (; std::ssize(*ended) > json::integer(observed.spec, {"analysis", limit}, 5); ended->erase(ended->begin()))
      TRY(remove_object(client_, kAnalysisRuns, *ended->begin()->second));
  }
  return {};
}

// Takes its pods from the Deployment whose place the Rollout takes.
Status RolloutController::relieve(const api::Object& deployment, const Observed& observed, const Plan& plan) {
  const std::string when = json::str(observed.spec, {"workloadRef", "scaleDown"}, "never");
  const bool healthy = json::str(plan.status, "phase") == "Healthy";
  // As in Argo Rollouts, the Deployment can be scaled up again after the first revision, to take the Rollout's place.
  const bool is_first_success = healthy && observed.versions.back().revision == 1;
  if (when == "never" || (when == "onsuccess" && !is_first_success)) return {};
  const int64_t replicas = json::integer(observed.spec, "replicas", 1);
  if (replicas == 0) return {};
  const int64_t left = std::max<int64_t>(0, replicas - json::integer(plan.status, "availableReplicas"));
  if (json::integer(deployment.json(), {"spec", "replicas"}) <= left) return {};
  Json patch;
  patch["spec"]["replicas"] = left;
  TRY(client_.patch(api::kDeployments, deployment.meta().ns, deployment.meta().name, api::PatchType::kMerge,
                    std::move(patch)));
  return {};
}

void RolloutController::tell(const api::Object& rollout, const std::vector<Event>& events) {
  for (const Event& event : events)
    events_.record(client::reference_to(kRollouts, "Rollout", rollout), event.type, event.reason, event.message);
}

}  // namespace skerry::rollouts
