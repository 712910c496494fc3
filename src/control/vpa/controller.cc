#include "control/vpa/controller.h"

#include <algorithm>

#include "control/controllers/autoscaling/metric_reader.h"
#include "control/controllers/autoscaling/rank.h"
#include "control/controllers/object_util.h"
#include "control/vpa/updater.h"
#include "kube/api/pod.h"
#include "kube/api/view.h"
#include "kube/client/controller.h"
#include "lib/base/strings.h"

namespace skerry::vpa {
namespace {

constexpr std::chrono::hours kTimeToConfidence{24};
constexpr char kProvided[] = "RecommendationProvided", kNoPods[] = "NoPodsMatched", kHpaConflict[] = "ConflictsWithHPA";

// Selects at least these pods, so that only their nodes are asked.
api::LabelSelector common_labels(const Pods& pods) {
  Json common = json::object_or_empty(json::find(pods.begin()->second, {"metadata", "labels"}));
  for (const auto& [name, pod] : pods)
    for (auto label = common.begin(); label != common.end();)
      label = json::find(pod, {"metadata", "labels", label.key()}) == label.value() ? std::next(label)
                                                                                    : common.erase(label);
  return common.empty() ? api::LabelSelector() : api::LabelSelector::from_map(common);
}

bool names_same_workload(const Json& a, const Json& b) {
  return json::str(a, "kind") == json::str(b, "kind") && json::str(a, "name") == json::str(b, "name");
}

// An HPA measures utilization against the request, so a request that follows the usage hides the load from it.
bool changes_basis_of(const controllers::ScalingMetric& metric, const Spec& spec, const Json& pod) {
  return metric.is_utilization() &&
         std::ranges::any_of(json::list_of(json::find(pod, "spec"), "containers"), [&](const Json& container) {
           const std::string name = json::str(container, "name");
           return (metric.container.empty() || metric.container == name) &&
                  spec.policy_of(name).resources.contains(metric.name);
         });
}

class Controller final : public client::AddOn, client::Reconciler {
 public:
  Controller(client::AddOnContext& context, milliseconds period)
      : context_(context),
        period_(period),
        autoscalers_(context.caches.of(autoscalers_gvr())),
        events_(context.client, context.executor, "vpa"),
        queue_("vpa", *this, context.executor) {
    autoscalers_.add_handler([this](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      if (!before || !after || before->meta().generation != after->meta().generation)
        queue_.enqueue((after ? after : before)->key());
    });
  }

  void start() override { queue_.start(); }
  void stop() override {
    queue_.stop();
    events_.stop();
  }

 private:
  struct Memory {
    std::string uid{};
    Json target{};
    Recommender recommender{};
    Updater updater{};
    std::optional<MonoTime> sampled{}, confident_at{};
    std::string metrics_error{};
  };

  Result<client::Outcome> reconcile(const client::Key& key) override {
    if (!autoscalers_.get(key)) {
      memories_.erase(key);
      return client::Outcome{};
    }
    // The cache may not show the status of the last round yet.
    const auto [ns, name] = api::split_key(key);
    const api::ObjectPtr object = TRY(context_.client.get(autoscalers_gvr(), ns, name));
    const Json stored = object->json();
    Json next = stored;
    Json& status = next["status"] = json::object_or_empty(json::find(stored, "status"));
    status["observedGeneration"] = object->meta().generation;

    const Result<Spec> spec = check(stored, ns);
    if (!spec) {
      set_condition(status, kUnsupported, true, "InvalidSpec", spec.error().message);
      set_condition(status, kProvided, false, kUnsupported, spec.error().message);
      controllers::remove_condition(status["conditions"], kHpaConflict);
      TRY(controllers::write_status(context_.client, autoscalers_gvr(), stored, status, {}));
      return client::Outcome{period_};
    }
    controllers::remove_condition(status["conditions"], kUnsupported);
    Memory& memory = memory_of(*object, *spec, status);
    Pods pods = TRY(pods_of(*spec, ns));
    sample(memory, pods, ns);  // The pod of a Job has failed by the time that its OOM kill is seen.
    std::erase_if(pods, has_finished);
    recommend(memory, *spec, pods, next);
    TRY(report_hpa_conflict(*spec, pods, ns, status));
    // Replacements are sized by the stored status, so it is written first.
    TRY(controllers::write_status(context_.client, autoscalers_gvr(), stored, status, {}));
    const auto about = client::reference_to(autoscalers_gvr(), "VerticalPodAutoscaler", *object);
    TRY(memory.updater.update({context_.client, events_, about, *spec, next, pods, context_.clock.mono()}));
    return client::Outcome{period_};
  }

  void set_condition(Json& status, std::string_view type, bool holds, std::string_view reason,
                     std::string_view message) const {
    controllers::set_condition(status["conditions"], type, holds ? "True" : "False", reason, message,
                               format_rfc3339(context_.clock.now()));
  }

  Result<Spec> check(const Json& autoscaler, const std::string& ns) const {
    const auto bad_target = [](const std::string& why) { return Error(Reason::kInvalid, "spec.targetRef: " + why); };
    Spec spec = TRY(Spec::parse(autoscaler));
    const auto row = controllers::row_of_reference(context_.catalog, spec.target);
    if (!row) return bad_target(row.error().message);
    if (spec.mode == Mode::kOff) return spec;
    const api::ObjectPtr target =
        context_.client.get((*row)->gvr(), ns, json::str(spec.target, "name")).value_or(nullptr);
    if (target && api::annotations_in(*target)[controllers::kRequestsMode] == "resize")
      return bad_target("its annotation " + std::string(controllers::kRequestsMode) + " already resizes its pods");
    // Two autoscalers must not change the same pods, which they would if one's target controlled the other's.
    const auto owners = target ? controllers_of(target->meta(), owner_finder(ns)) : std::vector<api::OwnerReference>();
    for (const api::ObjectPtr& object : autoscalers_.in_namespace(ns)) {
      const Json value = object->json();
      const Result<Spec> other = Spec::parse(value);
      if (!other || other->mode == Mode::kOff || object->meta().name == json::str(autoscaler, {"metadata", "name"}))
        continue;
      const bool is_same = names_same_workload(other->target, spec.target);
      if (is_same ? controllers::rank_of(value) < controllers::rank_of(autoscaler) : other->controls(owners))
        return bad_target("the VerticalPodAutoscaler " + object->meta().name + " already changes its pods");
    }
    return spec;
  }

  Status report_hpa_conflict(const Spec& spec, const Pods& pods, const std::string& ns, Json& status) const {
    std::vector<std::string> conflicts;
    const api::List hpas = spec.mode == Mode::kOff || pods.empty()
                               ? api::List()
                               : TRY(context_.client.list(controllers::autoscalers_gvr(), ns));
    for (const api::ObjectPtr& hpa : hpas.items) {
      const Json given = api::untyped_view(*hpa).member("spec").to_json();
      const Json& target = json::find(given, "scaleTargetRef");
      if (!names_same_workload(target, spec.target)) continue;
      for (const Json& entry : json::list_of(given, "metrics"))
        if (const controllers::ScalingMetric metric(entry); changes_basis_of(metric, spec, pods.begin()->second))
          conflicts.push_back("the HPA " + hpa->meta().name + " scales by the utilization of " + metric.name);
    }
    if (conflicts.empty()) controllers::remove_condition(status["conditions"], kHpaConflict);
    else
      set_condition(status, kHpaConflict, true, "SameResource",
                    "Remove the resource from controlledResources, because " + join(conflicts, ", and "));
    return {};
  }

  FindOwner owner_finder(const std::string& ns) const {
    return [&client = context_.client, ns](const api::Gvr& gvr, const std::string& name) {
      return client.get(gvr, ns, name).value_or(nullptr);
    };
  }

  Memory& memory_of(const api::Object& object, const Spec& spec, Json& status) {
    Memory& memory = memories_[object.key()];
    const bool is_known = memory.uid == object.meta().uid;
    if (is_known && memory.target == spec.target) return memory;
    if (is_known) status.erase("recommendation");  // It was for another target.
    return memory = {.uid = object.meta().uid, .target = spec.target};
  }

  static bool has_finished(const Pods::value_type& pod) { return api::is_pod_terminal(pod.second); }

  Result<Pods> pods_of(const Spec& spec, const std::string& ns) const {
    const api::List all = TRY(context_.client.list(api::kPods, ns));
    const FindOwner find = owner_finder(ns);
    std::map<std::string, bool> by_owner;
    Pods pods;
    for (const api::ObjectPtr& pod : all.items) {
      const api::OwnerReference* owner = pod->meta().controller();
      if (owner == nullptr) continue;
      if (!by_owner.contains(owner->uid)) by_owner[owner->uid] = spec.controls(controllers_of(pod->meta(), find));
      if (!by_owner[owner->uid]) continue;
      pods[pod->meta().name] = pod->json();
    }
    return pods;
  }

  // A change of the object causes a reconcile, but no additional sample.
  void sample(Memory& memory, const Pods& pods, const std::string& ns) const {
    const MonoTime now = context_.clock.mono();
    if (memory.sampled && now - *memory.sampled < period_ / 2) return;
    memory.sampled = now;
    Result<api::List> metrics = api::List();
    if (!std::ranges::all_of(pods, has_finished))
      metrics = controllers::list_pod_metrics(context_.client, ns, common_labels(pods));
    memory.metrics_error = metrics ? "" : "Cannot read the pods' metrics: " + metrics.error().message;
    memory.recommender.sample(pods, metrics ? metrics->items : std::vector<api::ObjectPtr>(), now);
  }

  void recommend(Memory& memory, const Spec& spec, const Pods& pods, Json& autoscaler) const {
    Json& status = autoscaler["status"];
    const Json before = json::find(status, {"recommendation", "containerRecommendations"});
    const Json after = memory.recommender.recommend(spec, before);
    if (after.empty()) status.erase("recommendation");
    else status["recommendation"] = json::object_of("containerRecommendations", after);

    constexpr char kNoPodsMessage[] = "The target has no pods, or does not exist";
    if (pods.empty()) set_condition(status, kNoPods, true, kNoPods, kNoPodsMessage);
    else controllers::remove_condition(status["conditions"], kNoPods);
    if (!memory.metrics_error.empty())
      set_condition(status, kProvided, false, "FailedGetResourceMetric", memory.metrics_error);
    else if (!after.empty()) set_condition(status, kProvided, true, "", "");
    else if (pods.empty()) set_condition(status, kProvided, false, kNoPods, kNoPodsMessage);
    else set_condition(status, kProvided, false, "TooFewSamples", "No controlled container has five samples yet");

    if (after.empty() || adds_subject(before, after)) {
      controllers::remove_condition(status["conditions"], kLowConfidence);
      memory.confident_at.reset();
    }
    if (!after.empty()) judge_confidence(memory, autoscaler);
  }

  // The calendar is read once, for the time before a restart. A later step of the clock shortens nothing.
  void judge_confidence(Memory& memory, Json& autoscaler) const {
    const Json condition = api::find_condition(autoscaler, kLowConfidence);
    if (json::str(condition, "status") == "False") return;
    const WallTime now = context_.clock.now();
    const WallTime since = std::min(parse_rfc3339(json::str(condition, "lastTransitionTime")).value_or(now), now);
    const auto passed = now - std::max<WallTime>(since, now - kTimeToConfidence);
    if (!memory.confident_at) memory.confident_at = context_.clock.mono() + kTimeToConfidence - passed;
    const bool is_low = context_.clock.mono() < *memory.confident_at;
    set_condition(autoscaler["status"], kLowConfidence, is_low, is_low ? "ShortHistory" : "",
                  is_low ? "Resources are not lowered until a recommendation has existed for a day" : "");
  }

  client::AddOnContext& context_;
  const milliseconds period_;
  client::Cache& autoscalers_;
  client::EventRecorder events_;
  std::map<client::Key, Memory> memories_;  // One key is reconciled at a time.
  client::Controller queue_;
};

}  // namespace

std::unique_ptr<client::AddOn> make_controller(client::AddOnContext& context, milliseconds period) {
  return std::make_unique<Controller>(context, period);
}

}  // namespace skerry::vpa
