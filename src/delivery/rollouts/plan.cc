#include "delivery/rollouts/plan.h"

#include <algorithm>

#include "control/controllers/object_util.h"
#include "delivery/rollouts/metric.h"
#include "delivery/rollouts/sizes.h"
#include "delivery/rollouts/status.h"
#include "lib/base/strings.h"

namespace skerry::rollouts {
namespace {

constexpr int64_t kScaleDownDelay = 30;        // seconds in which every node hears that a Service has other pods
constexpr int64_t kFirstMeasurementWait = 60;  // seconds
constexpr char kInconclusivePause[] = "InconclusiveAnalysisRun";

// Has it that many pods that serve, and will it keep them?
bool carries(const Version& version, int64_t pods) { return std::min(version.available, version.replicas) >= pods; }

// Such a metric is measured again until it passes or reaches one of its limits.
bool has_never_passed(const Json& result) {
  return json::integer(result, "count") + json::integer(result, "consecutiveError") > 0 &&
         json::integer(result, "successful") == 0 && !is_finished(json::str(result, "phase")) &&
         !json::boolean(result, "dryRun");
}

class Planner {
 public:
  explicit Planner(const Observed& observed);
  Plan finish() &&;

 private:
  void notice_changes();
  void begin_anew();
  bool is_quick_return() const;

  void canary();
  bool has_had_time_to_measure(const Json& run);
  bool weigh_by_pods(int64_t percent);
  bool weigh_by_route(const Stage& stage);
  int64_t pods_for(int64_t weight) const;
  int64_t weight_for(int64_t pods) const { return whole_weight(strategy_) * pods / std::max<int64_t>(replicas_, 1); }
  bool waits_for_stable_pods(int64_t stable_pods, int64_t borne);
  int64_t give_up(const Version& canary, int64_t missing);
  void take_step(size_t index, bool settled);
  void blue_green();
  bool preview();
  void make_stable();

  bool analyse(const char* type, const std::string& suffix, const Json& analysis, const char* field, bool may_begin);
  bool pause(const char* reason, std::optional<int64_t> for_s, bool may_begin);
  const Json* find_pause(std::string_view reason) const;
  void add_pause(const char* reason);

  void resize(const Version& version, int64_t pods);
  void retire_others(const std::vector<const char*>& services);
  bool selects(const char* service, const Version& version) const;
  void select(const char* service, const Version& version);

  Version& planned(const Version& version) {
    return plan_.versions[static_cast<size_t>(&version - seen_.versions.data())];
  }
  bool is(const char* flag) const { return json::boolean(status_, flag); }
  bool updating() const { return stable_ != &latest_; }
  bool frozen() const { return updating() && !is("abort") && json::boolean(seen_.spec, "paused"); }
  bool may_go_on() const { return !is("abort") && !frozen() && find_pause(kInconclusivePause) == nullptr; }

  const Observed& seen_;
  const Json& strategy_;
  const int64_t replicas_;
  const Version& latest_;
  const Version* stable_;  // the latest, where there is nothing to return to
  Plan plan_;
  Json& status_ = plan_.status;
  bool promoted_ = false;  // somebody has taken our pause away
};

Planner::Planner(const Observed& observed)
    : seen_(observed),
      strategy_(strategy_of(observed.spec)),
      replicas_(json::integer(observed.spec, "replicas", 1)),
      latest_(observed.versions.back()),
      stable_(&latest_) {
  plan_.versions = seen_.versions;
  plan_.selected = seen_.selected;
  status_ = json::object_or_empty(seen_.status);
  for (const Version& version : seen_.versions)
    if (version.hash == json::str(status_, "stableRS")) {
      stable_ = &version;
      planned(version).stable_at = version.revision;
    }
}

Plan Planner::finish() && {
  notice_changes();
  if (is_canary(seen_.spec)) canary();
  else blue_green();
  summarize(seen_, plan_);
  return std::move(plan_);
}

void Planner::begin_anew() {
  for (const char* field :
       {"abort", "abortedAt", "pauseConditions", "controllerPause", "currentStepIndex", "canary", "blueGreen"})
    status_.erase(field);
}

void Planner::notice_changes() {
  const std::string steps = controllers::hash_of(json::list_of(strategy_, "steps"), 0);
  if (json::str(status_, "currentPodHash") != latest_.hash) {
    begin_anew();
    status_.erase("attempt");
    status_["promoteFull"] = is_quick_return();
    plan_.events.push_back(
        {"Normal", "RolloutUpdated", "Rollout updated to revision " + std::to_string(latest_.revision)});
  } else if (!updating()) {
    begin_anew();
  } else if (json::str(status_, "currentStepHash") != steps || (status_.contains("abortedAt") && !is("abort"))) {
    begin_anew();
    status_["attempt"] = json::integer(status_, "attempt") + 1;
  }
  status_["currentPodHash"] = latest_.hash;
  status_["currentStepHash"] = steps;
  if (!updating()) status_.erase("promoteFull");
  if (is("abort")) abort_update(seen_, plan_, "");
  if (is("promoteFull")) status_.erase("pauseConditions");
  promoted_ = is("controllerPause") && json::list_of(status_, "pauseConditions").empty();
}

// To a version that has proved itself a short while ago.
bool Planner::is_quick_return() const {
  if (latest_.stable_at == 0) return false;
  if (!is_canary(seen_.spec) && latest_.replicas > 0) return true;
  const auto since =
      std::ranges::count_if(seen_.versions, [&](auto& v) { return &v == stable_ || v.stable_at > latest_.stable_at; });
  return since <= json::integer(seen_.spec, {"rollbackWindow", "revisions"});
}

void Planner::canary() {
  const auto steps = static_cast<int64_t>(json::list_of(strategy_, "steps").size());
  const bool careful = updating() && !is("promoteFull");
  const int64_t index = careful ? std::clamp<int64_t>(json::integer(status_, "currentStepIndex"), 0, steps) : steps;
  if (steps > 0) status_["currentStepIndex"] = index;
  const Stage stage = is("abort") ? Stage() : stage_at(strategy_, static_cast<size_t>(index));
  const bool weighed = strategy_.contains("trafficRouting") ? weigh_by_route(stage) : weigh_by_pods(stage.route.weight);
  const bool settled = weighed && plan_.selected == seen_.selected;

  const Json& background = json::find(strategy_, "analysis");
  const bool reaches_canary = json::str(strategy_, "canaryService").empty() ? replicas_ == 0 || carries(latest_, 1)
                                                                            : selects("canaryService", latest_);
  if (careful && index >= json::integer(background, "startingStep"))
    analyse("Background", "", background, "currentBackgroundAnalysisRunStatus",
            reaches_canary && (settled || index == steps));
  // The run is created only when the Services lead to the canary on all nodes. Until then, no step counts.
  const std::string run = plan_.runs.empty() ? "" : plan_.runs.back().name;
  const bool counts = settled && (run.empty() || seen_.runs.contains(run));
  if (index < steps) return take_step(static_cast<size_t>(index), counts);
  if (!counts || !may_go_on()) return;
  if (run.empty() || has_had_time_to_measure(seen_.runs.at(run))) return make_stable();
  // A metric that keeps failing need not have a limit, so the progress deadline applies to it.
  plan_.awaits_measurement =
      std::ranges::none_of(json::list_of(seen_.runs.at(run), "metricResults"),
                           [](const Json& one) { return json::integer(one, "count") > 0 && has_never_passed(one); });
}

// The wait has a limit, because a background Job need never end, and Argo does not wait for an initialDelay.
bool Planner::has_had_time_to_measure(const Json& run) {
  const Json& results = json::list_of(run, "metricResults");
  if (is_finished(json::str(run, "phase"))) return true;
  if (!run.contains("startedAt") || std::ranges::any_of(results, has_never_passed)) return false;
  if (!results.empty() && std::ranges::all_of(results, [](const Json& one) { return json::integer(one, "count") > 0; }))
    return true;
  int64_t window_s = 0;  // The built-in provider first collects requests for that long.
  for (const Json& one : results)
    window_s = std::max(window_s, parse_int(json::str(one, {"metadata", kWindowSeconds})).value_or(0));
  const int64_t waited_s = std::min(seen_.age("background", json::str(run, "startedAt")), seen_.running_s);
  const int64_t left = window_s + kFirstMeasurementWait - waited_s;
  if (left > 0) plan_.look_again(left);
  return left <= 0;
}

// Both tell whether the weight is reached.
bool Planner::weigh_by_pods(int64_t percent) {
  Json deployment;
  deployment["spec"]["replicas"] = replicas_;
  deployment["spec"]["strategy"]["rollingUpdate"] = strategy_;
  const auto bounds = controllers::deployment_facts(deployment);
  Split wanted = split_by_weight(replicas_, percent, bounds.surge > 0);
  if (frozen() && wanted.canary > latest_.replicas) wanted = {latest_.replicas, replicas_ - latest_.replicas};

  std::vector<const Version*> order;
  for (const Version& version : seen_.versions)
    if (&version != stable_) order.push_back(&version);
  order.push_back(stable_);
  std::vector<Size> sizes;
  for (const Version* v : order)
    sizes.push_back({v->replicas, v->available, v == &latest_ ? wanted.canary : v == stable_ ? wanted.stable : 0});
  const auto next = approach(bounds, sizes);
  for (size_t i = 0; i < order.size(); ++i) resize(*order[i], next[i]);

  if (carries(latest_, 1) && !is("abort")) select("canaryService", latest_);
  else if (updating() && (is("abort") || !selects("canaryService", latest_))) select("canaryService", *stable_);
  // At first the Service may still lead to a Deployment's pods, which it keeps until ours can take all.
  const Version& serving = next.back() > 0 ? *stable_ : latest_;
  if (carries(serving, status_.contains("stableRS") ? 1 : replicas_)) select("stableService", serving);
  // Not for the stable pods: that they are ill may be the reason for the update.
  return carries(latest_, wanted.canary) &&
         std::ranges::all_of(sizes, [](auto& size) { return size.now == size.wanted; });
}

int64_t Planner::pods_for(int64_t weight) const {
  const int64_t whole = whole_weight(strategy_), pods = (replicas_ * weight + whole - 1) / whole;
  return pods == 0 ? 0 : std::max(pods, std::min(replicas_, json::integer(strategy_, "minPodsPerReplicaSet")));
}

// With dynamicStableScale, the stable version gets requests back only as its pods become available. `borne` is the
// weight that the canary keeps.
bool Planner::waits_for_stable_pods(int64_t stable_pods, int64_t borne) {
  if (!json::boolean(strategy_, "dynamicStableScale") || borne >= seen_.weight || carries(*stable_, stable_pods))
    return false;
  const int64_t serving = std::min(stable_->available, stable_->replicas);
  int64_t weight = whole_weight(strategy_) - weight_for(serving);
  for (const Version& canary : seen_.versions)
    if (&canary != stable_ && selects("canaryService", canary) && (&canary != &latest_ || is("abort")) && serving > 0)
      weight = std::min(weight, give_up(canary, replicas_ - serving));
  plan_.route.weight = std::clamp(weight, borne, seen_.weight);
  return true;
}

// Shrinks a former canary with its weight, and returns the most that it may keep. After a while it goes one pod ahead
// of the `missing` stable pods, because there may be no room for both.
int64_t Planner::give_up(const Version& canary, int64_t missing) {
  const bool keeps_pods = &canary == &latest_ && strategy_.contains("abortScaleDownDelaySeconds");
  if (!keeps_pods && seen_.unconfirmed.empty()) resize(canary, std::min(canary.replicas, pods_for(seen_.weight)));
  const std::string& since = planned(canary).retired = canary.retired.empty() ? seen_.now : canary.retired;
  const int64_t left = kScaleDownDelay - seen_.age(canary.hash, since);
  if (left > 0) plan_.look_again(left);
  const int64_t pods = keeps_pods || left > 0 ? missing : missing - 1, serving = replicas_ - missing;
  if (canary.available >= pods) return pods == missing ? seen_.weight : weight_for(pods);
  // Both versions are short of pods, so they share the load. Only pods that are not ready make room.
  if (!keeps_pods) planned(canary).replicas = std::min(planned(canary).replicas, pods);
  return whole_weight(strategy_) * canary.available / (canary.available + serving);
}

bool Planner::weigh_by_route(const Stage& stage) {
  const int64_t whole = whole_weight(strategy_), weight = stage.route.weight;
  retire_others({"stableService", "canaryService"});
  if (!updating()) {
    resize(latest_, replicas_);
    if (!selects("canaryService", latest_) && waits_for_stable_pods(replicas_, 0)) return false;  // after a revert
    // The canary's way stays open until the other one leads to the same pods.
    if (!selects("stableService", latest_) || !carries(latest_, 1)) plan_.route.weight = seen_.weight;
    if (!status_.contains("stableRS") ? !carries(latest_, replicas_) : replicas_ > 0 && !carries(latest_, 1))
      return false;
    select("stableService", latest_);
    select("canaryService", latest_);
    return carries(latest_, replicas_);
  }

  const bool dynamic = json::boolean(strategy_, "dynamicStableScale");
  const bool reached = selects("canaryService", latest_) && !is("abort");
  const int64_t borne = reached ? std::min(weight, seen_.weight) : 0;  // by the canary, now and from now on
  int64_t stable_pods = dynamic ? pods_for(std::max<int64_t>(whole - borne, 1)) : replicas_;
  // If a route does not apply, the stable version may get all requests.
  if (!seen_.unconfirmed.empty())
    stable_pods = seen_.is_pending ? std::clamp(stable_->replicas, stable_pods, replicas_) : replicas_;
  resize(*stable_, stable_pods);
  select("stableService", *stable_);
  if (waits_for_stable_pods(stable_pods, borne)) {
    // The stable version may be unable to start pods. A full promotion replaces the last canary without them.
    if (is("promoteFull") && !is("abort") && !frozen()) {
      resize(latest_, replicas_);
      if (carries(latest_, replicas_)) select("canaryService", latest_);
    }
    return false;
  }

  int64_t pods = json::integer(stage.scale, "replicas", pods_for(json::integer(stage.scale, "weight", weight)));
  if (pods == 0 && (weight > 0 || !stage.route.header.is_null() || !stage.route.mirror.is_null())) pods = pods_for(1);
  if (!is("abort")) resize(latest_, frozen() ? std::min(pods, std::max(latest_.replicas, pods_for(borne))) : pods);
  // A full promotion switches the stable Service in the end, so it needs no working route.
  const bool ready = !is("abort") && carries(latest_, pods) && (seen_.unconfirmed.empty() || is("promoteFull"));
  const bool skips_routes = is("promoteFull") && !seen_.unconfirmed.empty() && !seen_.is_pending;
  if (!reached) {
    // What the last canary got is not for this one: the weight goes first.
    const bool may_switch = seen_.weight == 0 || skips_routes;
    select("canaryService", ready && may_switch && (pods > 0 || replicas_ == 0) ? latest_ : *stable_);
    return ready && pods == 0 && weight == 0 && seen_.weight == 0;
  }
  plan_.route = stage.route;
  if (!ready || frozen()) plan_.route.weight = borne;
  return ready && (seen_.weight == weight || skips_routes);
}

void Planner::take_step(size_t index, bool settled) {
  if (is("abort")) return;
  const Json &steps = json::list_of(strategy_, "steps"), &step = steps[index];
  bool done = settled;
  if (step.contains("analysis")) {
    done = analyse("Step", "-" + std::to_string(index), step["analysis"], "currentStepAnalysisRunStatus", settled);
  } else if (step.contains("pause")) {
    const auto time = seconds_of(json::find(step, {"pause", "duration"}));
    done = pause("CanaryPauseStep", time ? std::optional(*time) : std::nullopt, settled);
  }
  if (!done || !may_go_on()) return;
  status_["currentStepIndex"] = index + 1;
  status_.erase("pauseConditions");
  const std::string what = step.begin().key() + (step.front().is_number() ? ": " + json::dump(step.front()) : "");
  plan_.events.push_back(
      {"Normal", "RolloutStepCompleted",
       "Rollout step " + std::to_string(index + 1) + "/" + std::to_string(steps.size()) + " completed (" + what + ")"});
}

void Planner::blue_green() {
  retire_others({"activeService"});
  resize(*stable_, replicas_);
  // A route that is left from a canary strategy may still lead to the preview Service.
  select("previewService", is("abort") && !seen_.unconfirmed.empty() ? *stable_ : latest_);
  const bool careful = updating() && !is("promoteFull");
  if (careful && (is("abort") || !json::boolean(status_, {"blueGreen", "scaleUpPreviewCheckPoint"}))) {
    select("activeService", *stable_);
    if (is("abort") || !preview() || !may_go_on()) return;
    status_["blueGreen"]["scaleUpPreviewCheckPoint"] = true;
    status_.erase("pauseConditions");
    return;
  }
  resize(latest_, replicas_);
  if (carries(latest_, replicas_) && !frozen()) select("activeService", latest_);
  if (!selects("activeService", latest_)) return;
  const Json& after = json::find(strategy_, "postPromotionAnalysis");
  if (careful && !analyse("PostPromotion", "-post", after, "postPromotionAnalysisRunStatus", true)) return;
  if (may_go_on()) make_stable();
}

// Whether it is over.
bool Planner::preview() {
  const int64_t pods = json::integer(strategy_, "previewReplicaCount", replicas_);
  resize(latest_, frozen() ? std::min(pods, latest_.replicas) : pods);
  const bool settled = carries(latest_, pods) && plan_.selected == seen_.selected;
  if (!analyse("PrePromotion", "-pre", json::find(strategy_, "prePromotionAnalysis"), "prePromotionAnalysisRunStatus",
               settled))
    return false;
  if (!json::boolean(strategy_, "autoPromotionEnabled", true)) return pause("BlueGreenPause", std::nullopt, settled);
  const int64_t wait_s = json::integer(strategy_, "autoPromotionSeconds");
  return wait_s > 0 ? pause("BlueGreenPause", wait_s, settled) : settled;
}

void Planner::make_stable() {
  if (json::str(status_, "stableRS") == latest_.hash) return;
  status_["stableRS"] = latest_.hash;
  plan_.events.push_back(
      {"Normal", "RolloutCompleted",
       "Rollout completed update to revision " + std::to_string(latest_.revision) + " (" + latest_.hash + ")"});
}

// Whether it has passed, or there is none.
bool Planner::analyse(const char* type, const std::string& suffix, const Json& analysis, const char* field,
                      bool may_begin) {
  if (analysis.is_null()) return true;
  std::string name = seen_.name + "-" + latest_.hash + "-" + std::to_string(latest_.revision) + suffix;
  if (const int64_t attempt = json::integer(status_, "attempt"); attempt > 0) name += "." + std::to_string(attempt);
  const auto run = seen_.runs.find(name);
  if (is("abort") || (run == seen_.runs.end() && (!may_begin || frozen()))) return false;
  plan_.runs.push_back({name, type, analysis});

  const Json found = run == seen_.runs.end() ? Json() : run->second;
  const std::string phase = json::str(found, "phase", "Running"), message = json::str(found, "message");
  Json note;
  note["name"] = name;
  note["status"] = phase;
  if (!message.empty()) note["message"] = message;
  const bool news = std::exchange(status_[is_canary(seen_.spec) ? "canary" : "blueGreen"][field], note) != note;
  if (phase == "Failed" || phase == "Error") abort_update(seen_, plan_, message);
  if (phase == "Inconclusive" && news) add_pause(kInconclusivePause);
  return is_finished(phase) && may_go_on();
}

// Whether it is over.
bool Planner::pause(const char* reason, std::optional<int64_t> for_s, bool may_begin) {
  if (promoted_) return true;
  if (find_pause(reason) == nullptr && may_begin && may_go_on()) add_pause(reason);
  const Json* begun = find_pause(reason);
  if (begun == nullptr || !for_s) return false;
  const int64_t left = *for_s - seen_.age("pause", json::str(*begun, "startTime"));
  if (left > 0) plan_.look_again(left);
  return left <= 0;
}

const Json* Planner::find_pause(std::string_view reason) const {
  for (const Json& pause : json::list_of(status_, "pauseConditions"))
    if (json::str(pause, "reason") == reason) return &pause;
  return nullptr;
}

void Planner::add_pause(const char* reason) {
  Json& pause = status_["pauseConditions"].emplace_back();
  pause["reason"] = reason;
  pause["startTime"] = seen_.now;
  plan_.events.push_back({"Normal", "RolloutPaused", std::string("Rollout is paused (") + reason + ")"});
}

void Planner::resize(const Version& version, int64_t pods) {
  planned(version).replicas = pods;
  planned(version).retired.clear();
}

// Pods that are not wanted any more stay while one of these Services leads to them, and a while longer.
void Planner::retire_others(const std::vector<const char*>& services) {
  int64_t places = json::integer(strategy_, "scaleDownDelayRevisionLimit", INT32_MAX);
  for (auto v = seen_.versions.rbegin(); v != seen_.versions.rend(); ++v) {
    const bool latest = &*v == &latest_;
    if (&*v == stable_ || (latest && !is("abort")) || v->replicas == 0) continue;
    if (std::ranges::any_of(services, [&](const char* service) { return selects(service, *v); })) {
      planned(*v).retired.clear();
      continue;
    }
    const int64_t delay =
        json::integer(strategy_, latest ? "abortScaleDownDelaySeconds" : "scaleDownDelaySeconds", kScaleDownDelay);
    if (latest && delay == 0) continue;  // there it means never
    std::string& since = planned(*v).retired;
    if (since.empty()) since = seen_.now;
    const int64_t left = delay - seen_.age(v->hash, since);
    if (left > 0 && (latest || places-- > 0)) plan_.look_again(left);
    else resize(*v, 0);
  }
}

bool Planner::selects(const char* service, const Version& version) const {
  const auto found = seen_.selected.find(json::str(strategy_, service));
  return found != seen_.selected.end() && found->second == version.hash;
}

void Planner::select(const char* service, const Version& version) {
  if (const std::string name = json::str(strategy_, service); !name.empty()) plan_.selected[name] = version.hash;
}

}  // namespace

Plan plan(const Observed& observed) { return Planner(observed).finish(); }

}  // namespace skerry::rollouts
