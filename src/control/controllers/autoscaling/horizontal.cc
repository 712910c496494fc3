#include "control/controllers/autoscaling/horizontal.h"

#include <algorithm>

#include "control/controllers/object_util.h"
#include "kube/api/pod.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

constexpr size_t kAutoscalersAtOnce = 8;
// Figures that lead to nothing are written only every so many rounds: they differ each time, and would wear flash.
constexpr int kRoundsPerFigures = 4;
constexpr seconds kLongestScalingRound{20};
constexpr milliseconds kAskForRoundAgain{200};

// The Service whose connections a metric counts; empty for any other metric.
std::string counted_service(const ScalingMetric& metric) {
  const Json& object = json::find(metric.source, "describedObject");
  return metric.name == "skerry_connections" && json::str(object, "kind") == "Service" ? json::str(object, "name") : "";
}

double scaling_tolerance(const Json& spec, const char* direction) {
  const Json& given = json::find(spec, {"behavior", direction, "tolerance"});
  return given.is_null() ? 0.1 : api::Quantity::from_json(given).as_double();
}

}  // namespace

struct HorizontalAutoscaler::Round {
  void say(std::string_view condition, bool holds, std::string_view reason, std::string_view message) {
    set_condition(status["conditions"], condition, holds ? "True" : "False", reason, message, now);
  }
  void say_left_zero() {
    say("ScaledToZero", false, "NotScaledToZero", "the HPA controller did not scale the workload to zero");
  }
  void warn(std::string_view reason, std::string_view message) { events.record(about, "Warning", reason, message); }
  std::nullopt_t give_up(std::string_view reason, const std::string& message) {
    warn(reason, message);
    say("ScalingActive", false, reason, message);
    return std::nullopt;
  }

  client::EventRecorder& events;
  const client::ObjectReference about;
  Memory& memory;
  const Json& spec;
  Json status;
  const std::string now;
  const MonoTime begun;
  const bool called, was_scaled_to_zero;
  std::string decisive{};  // the metric that asks for the most
};

HorizontalAutoscaler::HorizontalAutoscaler(Context& context, api::MetricSources sources, TriggerMetrics triggers,
                                           milliseconds period)
    : Part(context, "horizontal-pod-autoscaler", kAutoscalersAtOnce),
      period_(period),
      reader_(context, std::move(sources), std::move(triggers)),
      autoscalers_(cache(autoscalers_gvr())),
      events_(context.client, context.executor, "horizontal-pod-autoscaler"),
      rounds_(kAutoscalersAtOnce) {
  autoscalers_.add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    // A connection may be waiting since before this server started.
    const bool urgent = !after || (!before && api::condition_is_true(after->json(), "ScaledToZero"));
    queue_.enqueue_after((after ? after : before)->key(), urgent ? milliseconds(0) : period_);
  });
}

void HorizontalAutoscaler::stop() {
  Part::stop();
  waiting_.lock()->reset();
}

std::shared_ptr<HorizontalAutoscaler::Memory> HorizontalAutoscaler::memory_of(const api::Object& autoscaler) {
  auto all = memories_.lock();
  auto& memory = (*all)[autoscaler.key()];
  if (!memory || memory->uid != autoscaler.meta().uid) {
    memory = std::make_shared<Memory>();
    memory->uid = autoscaler.meta().uid;
    memory->looked = clock().mono() - period_;
  }
  return memory;
}

Result<Outcome> HorizontalAutoscaler::reconcile(const Key& key) {
  const api::ObjectPtr object = autoscalers_.get(key);
  if (!object) {
    memories_.lock()->erase(key);
    selectors_.lock()->erase(key);
    return Outcome{};
  }
  const auto turn = rounds_.take(object->meta().ns, 1);
  if (!turn) return Outcome{kAskForRoundAgain};
  const Json autoscaler = object->json();
  const auto memory = memory_of(*object);
  Round round{.events = events_,
              .about = client::reference_to(autoscalers_gvr(), "HorizontalPodAutoscaler", *object),
              .memory = *memory,
              .spec = json::find(autoscaler, "spec"),
              .status = json::object_or_empty(json::find(autoscaler, "status")),
              .now = now_text(),
              .begun = clock().mono(),
              .called = memory->called.exchange(false),
              .was_scaled_to_zero = api::condition_is_true(autoscaler, "ScaledToZero")};
  TRY(scale(round));
  memory->looked = round.begun;
  if (Status written = write(round, autoscaler); !written) round.warn("FailedUpdateStatus", written.error().message);
  return Outcome{period_};
}

// An Error only where somebody was faster; all else stands in the conditions, and is tried again in the next round.
Status HorizontalAutoscaler::scale(Round& round) {
  const Json& target = json::find(round.spec, "scaleTargetRef");
  const auto row = row_of_reference(context_.catalog, target);
  Result<Json> scale =
      row ? read_scale(client(), (*row)->gvr(), round.about.ns, json::str(target, "name")) : row.error();
  if (!scale) {
    selectors_.lock()->erase(api::make_key(round.about.ns, round.about.name));
    round.warn("FailedGetScale", scale.error().message);
    round.say("AbleToScale", false, "FailedGetScale",
              "the HPA controller was unable to get the target's current scale: " + scale.error().message);
    return {};
  }
  const int64_t current = json::integer(*scale, {"spec", "replicas"});
  round.status["currentReplicas"] = current;
  round.say("AbleToScale", true, "SucceededGetScale", "the HPA controller was able to get the target's current scale");
  const auto decision = decide(round, *scale);
  if (!decision) return {};
  if (decision->replicas != current) return rescale(round, (*row)->gvr(), std::move(*scale), *decision);
  round.status["desiredReplicas"] = current;
  return {};
}

std::optional<HorizontalAutoscaler::Decision> HorizontalAutoscaler::decide(Round& round, const Json& scale) {
  const int64_t current = json::integer(scale, {"spec", "replicas"});
  const int64_t least = json::integer(round.spec, "minReplicas", 1), most = json::integer(round.spec, "maxReplicas");
  if (current > 0 && round.was_scaled_to_zero) round.say_left_zero();
  if (current == 0 && least > 0 && !round.was_scaled_to_zero) {
    round.say("ScalingActive", false, "ScalingDisabled",
              "scaling is disabled since the replica count of the target is zero");
    round.status.erase("currentMetrics");
    return Decision{0, ""};
  }
  if (current > most) return Decision{most, "Current number of replicas above Spec.MaxReplicas"};
  if (current < least) return Decision{least, "Current number of replicas below Spec.MinReplicas"};
  const auto wanted = wanted_replicas(round, scale);
  if (!wanted) return std::nullopt;
  const ScalingStep step = round.memory.pace.step(round.spec, current, *wanted, clock().mono());
  round.say("AbleToScale", true, step.stabilization.reason, step.stabilization.message);
  round.say("ScalingLimited", step.limited, step.limit.reason, step.limit.message);
  return Decision{step.replicas,
                  step.replicas > current ? round.decisive + " above target" : "All metrics below target"};
}

Status HorizontalAutoscaler::rescale(Round& round, const api::Gvr& gvr, Json scale, const Decision& decision) {
  const int64_t before = json::integer(scale, {"spec", "replicas"});
  const std::string size = std::to_string(decision.replicas), what = "New size: " + size + "; reason: " + decision.why;
  scale["spec"]["replicas"] = decision.replicas;
  if (const auto written = client().update(gvr, round.about.ns, std::move(scale), "scale"); !written) {
    if (round.called) round.memory.called = true;
    if (written.error().is(Reason::kConflict)) return written.error();
    round.warn("FailedRescale", what + "; error: " + written.error().message);
    round.say("AbleToScale", false, "FailedUpdateScale",
              "the HPA controller was unable to update the target scale: " + written.error().message);
    return {};
  }
  round.memory.pace.scaled(decision.replicas - before, clock().mono());
  events_.record(round.about, "Normal", "SuccessfulRescale", what);
  round.say("AbleToScale", true, "SucceededRescale",
            "the HPA controller was able to update the target scale to " + size);
  if (decision.replicas == 0)
    round.say("ScaledToZero", true, "ScaledToZero", "the HPA controller scaled the workload to zero");
  if (before == 0) round.say_left_zero();
  round.status["desiredReplicas"] = decision.replicas;
  round.status["lastScaleTime"] = round.now;
  return {};
}

std::optional<int64_t> HorizontalAutoscaler::wanted_replicas(Round& round, const Json& scale) {
  const auto selector = api::LabelSelector::parse(json::str(scale, {"status", "selector"}));
  if (!selector)
    return round.give_up(
        "InvalidSelector",
        "couldn't convert selector into a corresponding internal selector object: " + selector.error().message);
  if (selector->empty()) return round.give_up("InvalidSelector", "the HPA target's scale is missing a selector");
  const auto pods = reader_.pods(round.about.ns, *selector);
  if (const auto all = claimants(round, *selector, pods); all.size() > 1)
    return round.give_up("AmbiguousSelector", "pods by selector " + selector->to_string() +
                                                  " are controlled by multiple HPAs: [" + join(all, " ") + "]");
  ScaledWorkload workload{.replicas = json::integer(scale, {"spec", "replicas"}),
                          .existing = json::integer(scale, {"status", "replicas"}),
                          .tolerance_down = scaling_tolerance(round.spec, "scaleDown"),
                          .tolerance_up = scaling_tolerance(round.spec, "scaleUp"),
                          .now_s = now_s()};
  for (const auto& pod : pods) workload.pods.push_back(pod->json());
  return highest_proposal(round, *selector, workload);
}

std::optional<int64_t> HorizontalAutoscaler::highest_proposal(Round& round, const api::LabelSelector& selector,
                                                              const ScaledWorkload& workload) {
  int64_t highest = -1;
  std::vector<std::pair<ScalingMetric, std::string>> failed;
  Json& figures = round.status["currentMetrics"] = Json::array();
  for (const Json& entry : json::list_of(round.spec, "metrics")) {
    const ScalingMetric metric(entry);
    figures.push_back({{"type", ""}});
    if (workload.replicas == 0 && metric.is_of_each_pod()) continue;
    const auto proposal = propose(round, metric, selector, workload);
    if (!proposal) {
      std::string why = proposal.error().message;
      if (metric.is_resource())
        why = "failed to get " + metric.name + (metric.is_utilization() ? " utilization: " : " usage: ") + why;
      round.warn("FailedGet" + metric.type + "Metric", why);
      failed.emplace_back(metric, std::move(why));
      continue;
    }
    figures.back() = metric.status(proposal->current);
    if (proposal->replicas > highest) highest = proposal->replicas, round.decisive = metric.description();
  }
  // A metric that cannot be read might ask for all there is: the others may add, but not take away.
  if (!failed.empty() && highest < workload.replicas) {
    const auto& [metric, why] = failed.front();
    round.say("ScalingActive", false, "FailedGet" + metric.type + "Metric",
              "the HPA was unable to compute the replica count: " + why);
    round.warn("FailedComputeMetricsReplicas", "invalid metrics (" + std::to_string(failed.size()) +
                                                   " invalid out of " + std::to_string(figures.size()) +
                                                   "), first error is: " + metric.failure(why));
    return std::nullopt;
  }
  if (highest < 0) return std::nullopt;
  round.say("ScalingActive", true, "ValidMetricFound",
            "the HPA was able to successfully calculate a replica count from " + round.decisive);
  return highest;
}

Result<Proposal> HorizontalAutoscaler::propose(Round& round, const ScalingMetric& metric,
                                               const api::LabelSelector& selector, const ScaledWorkload& workload) {
  const std::string& ns = round.about.ns;
  if (clock().mono() - round.begun > kLongestScalingRound)
    return Error(Reason::kTimeout, "the metrics before it took too long");
  if (const Json& series = json::find(metric.source, {"metric", "selector"}); !series.is_null())
    TRY(api::LabelSelector::from_json(series));
  if (metric.is_of_each_pod()) return propose_by_pods(metric, TRY(reader_.of_each_pod(metric, ns, selector)), workload);
  const std::string service = counted_service(metric);
  if (service.empty()) return propose_by_total(metric, TRY(reader_.total(metric, ns)), workload);
  const api::ObjectPtr object = TRY(client().get(api::kServices, ns, service));
  if (annotation(object->json(), api::kHoldConnections).empty())
    return Error(Reason::kInvalid, "Service " + service + " needs the annotation " + api::kHoldConnections + ": 60s");
  listen_for_connections();
  // At zero the nodes call, so nobody asks them, and the first request waits for no silent one.
  if (workload.replicas == 0) return propose_by_total(metric, round.called ? 1000 : 0, workload);
  const auto since = std::chrono::ceil<milliseconds>(clock().mono() - round.memory.looked) + seconds(1);
  return propose_by_total(metric, TRY(reader_.connections(api::make_key(ns, service), since)), workload);
}

std::vector<std::string> HorizontalAutoscaler::claimants(const Round& round, const api::LabelSelector& selector,
                                                         const std::vector<api::ObjectPtr>& pods) {
  const std::string prefix = round.about.ns + "/";
  auto all = selectors_.lock();
  (*all)[prefix + round.about.name] = selector;
  std::vector<std::string> found;
  for (auto it = all->lower_bound(prefix); it != all->end() && it->first.starts_with(prefix); ++it)
    if (std::ranges::any_of(pods, [&](auto& pod) { return it->second.matches(pod->meta().labels); }))
      found.push_back(it->first);
  return found;
}

Status HorizontalAutoscaler::write(Round& round, Json autoscaler) {
  const auto without_figures = [](Json status) {
    status["currentMetrics"] = nullptr;
    return trimmed_status(std::move(status), {});
  };
  const Json& before = json::find(autoscaler, "status");
  if (without_figures(before) == without_figures(round.status) &&
      (json::find(before, "currentMetrics") == json::find(round.status, "currentMetrics") ||
       round.begun - round.memory.written < kRoundsPerFigures * period_))
    return {};
  round.memory.written = round.begun;
  autoscaler["metadata"].erase("resourceVersion");  // the status is ours alone, and what has been done must be told
  return write_status(client(), autoscalers_gvr(), std::move(autoscaler), std::move(round.status), {"desiredReplicas"});
}

void HorizontalAutoscaler::listen_for_connections() {
  auto waiting = waiting_.lock();
  if (*waiting) return;
  *waiting =
      std::make_unique<client::Cache>(client(), context_.prompt, api::kEvents,
                                      client::CacheOptions{"", "", std::string("reason=") + api::kConnectionWaits});
  // Those that are there already are of the past: a node tells again for as long as somebody waits.
  (*waiting)->add_handler([this, events = waiting->get()](auto&, const api::ObjectPtr& event) {
    if (event && events->synced()) on_waiting_connection(*event);
  });
  (*waiting)->start();
}

void HorizontalAutoscaler::on_waiting_connection(const api::Object& event) {
  const std::string service = json::str(event.json(), {"involvedObject", "name"});
  if (service.empty()) return;
  for (const auto& object : autoscalers_.in_namespace(event.meta().ns)) {
    const Json autoscaler = object->json();
    for (const Json& metric : json::list_of(json::find(autoscaler, "spec"), "metrics")) {
      if (counted_service(ScalingMetric(metric)) != service) continue;
      memory_of(*object)->called = true;
      queue_.enqueue(object->key());
    }
  }
}

}  // namespace skerry::controllers
