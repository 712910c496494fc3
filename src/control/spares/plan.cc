#include "control/spares/plan.h"

#include <algorithm>

#include "control/spares/obstacles.h"
#include "control/spares/placement.h"
#include "kube/api/pod.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"

namespace skerry::spares {
namespace {

using namespace api::spare;
using std::chrono::minutes;

constexpr minutes kDefaultDuration{10}, kDrainTimeout{10}, kPowerOffTimeout{15};
// A node then renews its certificates, and shows that it still wakes.
constexpr std::chrono::days kWakeAtLatest{30};
constexpr minutes kFirstTrial{2}, kSecondTrial{60};
// It keeps a doubled delay within the range of the clock.
constexpr std::chrono::days kLongestDuration{365};
constexpr int kMostSetbacks = 5;
constexpr size_t kMacLength = 17, kLongestProblem = 300;
// These two are the defaults of the cluster autoscaler.
constexpr double kUtilizationThreshold = 0.5;
constexpr int64_t kExpendablePriority = -10;

struct Spare {
  api::ObjectPtr object{};
  std::string name{};
  Json node{};
  State state{};
  Report report{};
  Memory memory{};
  bool is_ready = false, is_cordoned = false;
  milliseconds delay = kDefaultDuration, wake_timeout = kDefaultDuration;
  std::string bad_value{};
  std::string need{};  // Why it has to be awake.
  Objects pods{};      // Those that have not ended, without mirror pods and those of DaemonSets.
  bool has_daemons = false;

  bool is_in(const char* phase) const { return state.phase == phase; }
  bool is_in_service() const { return state.phase.empty() || is_in(kChecking); }
  bool is_leaving() const { return is_in(kDraining) || is_in(kStopping); }
  std::string boot_id() const { return json::str(node, {"status", "nodeInfo", "bootID"}); }
  bool has_answered() const { return report.id == state.id && report.boot_id == state.boot_id; }
  // The sooner it can run pods, the lower.
  int distance() const { return is_in_service() ? 0 : is_leaving() ? 1 : is_in(kWaking) ? 2 : 3; }
  bool can_serve() const { return !is_cordoned && !is_in(kWakeFailed) && (is_ready || distance() > 1); }
};

void read_settings(Spare& spare) {
  const Json& annotations = json::find(spare.node, {"metadata", "annotations"});
  for (const auto& [key, value] :
       {std::pair(kSleepAfter, &spare.delay), std::pair(kWakeTimeout, &spare.wake_timeout)}) {
    if (!annotations.contains(key)) continue;
    const auto parsed = parse_duration(json::str(annotations, key));
    if (parsed && *parsed >= seconds(1))
      *value = std::min<milliseconds>(std::chrono::ceil<milliseconds>(*parsed), kLongestDuration);
    else spare.bad_value = std::string("the annotation ") + key + " must be a duration of at least 1s, such as 10m";
  }
  for (const auto& [map, key] : {std::pair("labels", kLabel), std::pair("annotations", kScaleDownDisabled)})
    if (const std::string value = json::str(spare.node, {"metadata", map, key}, "false");
        value != "true" && value != "false")
      spare.bad_value = std::string(key) + " must be true or false";
  spare.delay *= 1 << spare.memory.setbacks;
}

bool waits_for_capacity(const Json& pod) {
  return json::str(api::find_condition(pod, "PodScheduled"), "reason") == "Unschedulable" && api::is_pod_active(pod) &&
         json::str(pod, {"status", "nominatedNodeName"}).empty() &&
         json::integer(pod, {"spec", "priority"}) >= kExpendablePriority;
}

class Planner {
 public:
  Planner(const Cluster& cluster, const Memories& memories, MonoTime now, WallTime wall_time)
      : cluster_(cluster), now_(now), wall_time_(wall_time) {
    for (const api::ObjectPtr& node : cluster.nodes) add_node(node, memories);
    std::ranges::stable_sort(spares_, {}, &Spare::distance);
    for (const api::ObjectPtr& pod : cluster.pods) add_pod(pod);
    is_one_leaving_ = std::ranges::any_of(spares_, &Spare::is_leaving);
  }

  std::vector<Step> run() {
    for (Spare& spare : spares_) spare.need = duty_of(spare.node, cluster_);
    cover_dead_nodes();
    cover_pending_pods();
    try_for_stuck_pods();
    std::vector<Step> steps;
    for (Spare& spare : spares_) {
      Step& step = steps.emplace_back(next_step(spare));
      if (step.state.phase != spare.state.phase)
        spare.memory = {step.state.phase, now_, {}, spare.memory.setbacks, spare.memory.trials};
      step.memory = spare.memory;
    }
    return steps;
  }

 private:
  void add_node(const api::ObjectPtr& object, const Memories& memories) {
    const std::string& name = object->meta().name;
    const Json node = object->json();
    const State state = State::of(node);
    const std::string ready = json::str(api::find_condition(node, "Ready"), "status");
    const bool is_cordoned = json::boolean(node, {"spec", "unschedulable"});
    if (ready == "Unknown" && !is_cordoned && state.phase.empty()) dead_.push_back(name);
    if (ready == "True" && (state.phase.empty() || state.phase == kChecking)) {
      in_service_.insert(is_spare(node) ? in_service_.end() : in_service_.begin(), name);
      if (!is_spare(node) || json::find(node, {"metadata", "labels"}).contains("node-role.kubernetes.io/control-plane"))
        always_awake_.insert(name);
    }
    if (!is_managed(*object)) return;
    Spare spare{object, name, node, state, Report::of(node), {state.phase, now_}, ready == "True", is_cordoned};
    if (const auto known = memories.find(name); known != memories.end()) {
      if (known->second.phase == state.phase) spare.memory = known->second;
      spare.memory.setbacks = known->second.setbacks;
      spare.memory.trials = known->second.trials;
    }
    spare.report.problem = excerpt(spare.report.problem, kLongestProblem);
    read_settings(spare);
    spares_.push_back(std::move(spare));
  }

  Spare* find_spare(const std::string& name) {
    const auto found = std::ranges::find(spares_, name, &Spare::name);
    return found == spares_.end() ? nullptr : &*found;
  }

  void add_pod(const api::ObjectPtr& pod) {
    const std::string phase = api::phase_of_pod(*pod), node = api::node_of_pod(*pod);
    const api::OwnerReference* owner = pod->meta().controller();
    const std::string kind = owner != nullptr ? owner->kind : "";
    if (phase == "Succeeded" || phase == "Failed" || kind == "Node") return;
    Spare* spare = find_spare(node);
    if (spare != nullptr && kind == "DaemonSet") spare->has_daemons = true;
    if (kind == "DaemonSet") return;
    if (spare != nullptr) spare->pods.push_back(pod);
    if (phase == "Pending" && !pod->meta().deleting) pending_.push_back(pod);
  }

  Placement& placement() { return placement_ ? *placement_ : placement_.emplace(cluster_); }

  void cover_dead_nodes() {
    auto dead = dead_.begin();
    for (Spare& spare : spares_)
      if (dead != dead_.end() && spare.need.empty() && spare.can_serve())
        spare.need = "node " + *dead++ + " is unreachable";
  }

  // A pod that seems to fit on a node in service wakes nothing yet, because the scheduler may be about to bind it.
  void cover_pending_pods() {
    std::vector<std::string> nodes = in_service_;
    for (const bool is_needed : {true, false})
      for (const Spare& spare : spares_)
        if (!spare.is_in_service() && spare.can_serve() && spare.need.empty() != is_needed) nodes.push_back(spare.name);
    for (const api::ObjectPtr& pod : pending_) {
      if (!api::node_of_pod(*pod).empty() || !waits_for_capacity(pod->json())) continue;
      unschedulable_.push_back(pod);
      if (Spare* spare = find_spare(placement().place(*pod, nodes)); spare != nullptr && spare->need.empty())
        spare->need = "the pod " + pod->key() + " is pending";
    }
  }

  // The prediction can be wrong: it does not know DRA devices, nor what the pods of DaemonSets will request or offer,
  // such as the GPUs of a device plugin. So a pod that stays pending tries the spares one by one, ever less often.
  void try_for_stuck_pods() {
    bool is_one_coming = std::ranges::any_of(spares_, [](const Spare& spare) {
      return spare.is_in(kWaking) || (spare.is_in(kAsleep) && !spare.need.empty());
    });
    for (Spare& spare : spares_) {
      const std::map<std::string, Trial> before = std::exchange(spare.memory.trials, {});
      const bool may_wake = !is_one_coming && spare.is_in(kAsleep) && spare.can_serve();
      for (const api::ObjectPtr& pod : unschedulable_) {
        const auto known = before.find(pod->key());
        Trial& trial = spare.memory.trials[pod->key()] =
            known != before.end() ? known->second : Trial{now_ + kFirstTrial};
        const bool is_due = now_ >= trial.due;
        const bool wakes = may_wake && is_due && placement().may_ever_fit(*pod, spare.node);
        if (wakes && spare.need.empty()) spare.need = "the pod " + pod->key() + " stays pending";
        is_one_coming |= wakes;
        // A spare that is in service has been tried as well.
        if (wakes || (is_due && spare.is_in_service()))
          trial = {now_ + kSecondTrial * (1 << trial.count), std::min(trial.count + 1, kMostSetbacks)};
        if (is_one_coming) trial.due = std::max<MonoTime>(trial.due, now_ + kFirstTrial);
      }
    }
  }

  Step next_step(Spare& spare) {
    if (spare.state.phase.empty()) return while_in_service(spare);
    if (spare.is_in(kChecking) || spare.is_leaving()) return while_preparing(spare);
    if (spare.is_ready && spare.boot_id() != spare.state.boot_id)
      return {spare.object, {}, "Awake: it has booted", "SpareAwake"};
    if (!spare.pods.empty() && spare.need.empty()) spare.need = "it has the pod " + spare.pods.front()->key();
    if (spare.has_answered() && spare.report.powers_off && spare.is_in(kPoweringOff))
      return enter(spare, kAsleep, "Asleep", "SpareAsleep");
    return spare.is_in(kPoweringOff) ? while_ordered(spare) : while_down(spare);
  }

  static Step enter(const Spare& spare, const char* phase, std::string status, const char* event = "") {
    Step step{spare.object, spare.state, std::move(status), event};
    step.state.phase = phase;
    return step;
  }

  static Step give_up(Spare& spare, const std::string& why, bool is_warning) {
    spare.memory.setbacks = std::min(spare.memory.setbacks + 1, kMostSetbacks);
    return {spare.object, {}, "Awake: " + why, is_warning ? "SpareSleepFailed" : "SpareSleepCanceled", is_warning};
  }

  bool has_lasted(const Spare& spare, milliseconds time) const { return now_ - spare.memory.phase_since >= time; }

  std::string obstacle(const Spare& spare) {
    if (!spare.bad_value.empty()) return spare.bad_value;
    if (!spare.need.empty()) return spare.need;
    if (!spare.is_ready) return "it is not ready";
    if (spare.is_cordoned) return "it is cordoned";
    if (!spare.state.phase.empty() && spare.boot_id() != spare.state.boot_id) return "it has rebooted";
    const bool has_reported = spare.report.boot_id == spare.boot_id();
    if (has_reported && !spare.report.problem.empty()) return spare.report.problem;
    if (!has_reported || spare.report.mac.size() != kMacLength) return "it has not reported whether it can be woken";
    if (always_awake_.empty()) return "no node that is not a spare is ready to wake it";
    return capacity_obstacle(spare);
  }

  std::string capacity_obstacle(const Spare& spare) {
    Objects pods = spare.pods;
    std::erase_if(pods, [](const api::ObjectPtr& pod) { return pod->meta().deleting; });
    if (pods.empty()) return "";
    for (const api::ObjectPtr& object : pods) {
      const Json pod = object->json();
      std::string why = pod_obstacle(pod, cluster_);
      // A drain uses budgets up, and then waits for them.
      if (why.empty() && spare.is_in_service()) why = budget_obstacle(pod, cluster_);
      if (!why.empty()) return why;
    }
    if (placement().utilization(pods, spare.name) >= kUtilizationThreshold)
      return "its pods request at least half of its CPU or memory";
    std::vector<std::string> others = in_service_;
    std::erase(others, spare.name);
    const auto stuck =
        std::ranges::find_if(pods, [&](const api::ObjectPtr& pod) { return placement().place(*pod, others).empty(); });
    for (const api::ObjectPtr& pod : pods) placement().put_back(*pod);
    return stuck == pods.end() ? "" : "the pod " + (*stuck)->key() + " fits on no other node";
  }

  // A restored datastore may not know of its sleep, and a shutdown may end after it was given up. A machine that is
  // cordoned or fenced was turned off on purpose.
  bool may_be_off(const Spare& spare) const {
    const auto fences = [](const Json& taint) {
      return json::str(taint, "key") == "node.kubernetes.io/out-of-service";
    };
    return std::ranges::count(dead_, spare.name) > 0 && is_spare(spare.node) && spare.report.mac.size() == kMacLength &&
           std::ranges::none_of(json::list_of(json::find(spare.node, "spec"), "taints"), fences);
  }

  static std::string job_obstacle(const Spare& spare) {
    const auto found =
        std::ranges::find_if(spare.pods, [](const api::ObjectPtr& pod) { return runs_to_completion(*pod); });
    return found == spare.pods.end() ? "" : "the pod " + (*found)->key() + " of a Job has not finished";
  }

  Step while_in_service(Spare& spare) {
    std::optional<MonoTime>& since = spare.memory.unneeded_since;
    // It has no phase, so it stays a dead node for health, failover and replacement.
    if (may_be_off(spare)) {
      since.reset();
      return {spare.object, {.mac = spare.report.mac}, "Unreachable: magic packets are sent to " + spare.report.mac};
    }
    if (const std::string why = obstacle(spare); !why.empty()) {
      since.reset();
      const bool is_bad = !spare.bad_value.empty();
      const bool cannot = !is_bad && spare.report.problem.starts_with(why);
      return {spare.object, {}, "Awake: " + why, is_bad ? "InvalidSpare" : cannot ? "SpareCannotSleep" : "", true};
    }
    if (!since) since = now_;
    if (now_ - *since < spare.delay)
      return {.node = spare.object,
              .status = "Awake: it sleeps after it has not been needed for " + format_duration(spare.delay),
              .due = *since + spare.delay};
    // The delay does not start again, or a frequent CronJob would keep it awake.
    if (const std::string why = job_obstacle(spare); !why.empty()) return {spare.object, {}, "Awake: " + why};
    const State state{kChecking, std::to_string(spare.object->meta().revision), spare.boot_id(), spare.report.mac,
                      format_rfc3339(wall_time_)};
    return {spare.object, state, kAwaitsPacket};
  }

  bool can_be_woken(const Spare& spare) const {
    return spare.has_answered() && spare.report.mac == spare.state.mac &&
           std::ranges::any_of(spare.report.wakers,
                               [&](const std::string& one) { return always_awake_.contains(one); });
  }

  // A replacement may still need an image that only the spare has.
  api::ObjectPtr pod_that_has_not_started(const Spare& spare) const {
    for (const api::ObjectPtr& object : pending_) {
      const Json pod = object->json();
      const std::string reason = json::str(pod, {"status", "reason"});
      const bool only_holds_images = reason == "Standby" || reason == "Fetched";
      if (!only_holds_images && json::str(pod, {"metadata", "creationTimestamp"}) >= spare.state.since) return object;
    }
    return nullptr;
  }

  Step while_preparing(Spare& spare) {
    if (const std::string why = obstacle(spare); !why.empty())
      return spare.is_in(kChecking) ? Step{spare.object, {}, "Awake: " + why} : give_up(spare, why, false);
    if (spare.is_in(kChecking)) {
      if (!can_be_woken(spare)) return {spare.object, spare.state, kAwaitsPacket};
      if (const std::string why = job_obstacle(spare); !why.empty()) return enter(spare, kChecking, "Awake: " + why);
      if (std::exchange(is_one_leaving_, true)) return enter(spare, kChecking, "Awake: another spare is being drained");
      std::erase(in_service_, spare.name);
      Step step = enter(spare, kDraining, "Draining: it is not needed", "SpareDraining");
      step.state.since = format_rfc3339(wall_time_);
      return step;
    }
    if (!can_be_woken(spare)) return give_up(spare, "no node that can wake it is ready", false);
    // A template with spec.nodeName ignores the taint, and its pods would be evicted without end.
    for (const api::ObjectPtr& pod : spare.pods)
      if (json::str(pod->json(), {"metadata", "creationTimestamp"}) > spare.state.since)
        return give_up(spare, "the pod " + pod->key() + " has arrived during the drain", false);

    const api::ObjectPtr starting = spare.is_in(kDraining) ? pod_that_has_not_started(spare) : nullptr;
    std::string awaited;
    if (!spare.pods.empty()) awaited = "the pod " + spare.pods.front()->key() + " has not left";
    else if (starting) awaited = "the pod " + starting->key() + " has not started";
    else if (spare.is_in(kDraining)) return enter(spare, kStopping, "Stopping: the pods of DaemonSets have not left");
    else if (spare.has_daemons) awaited = "the pods of DaemonSets have not left";
    else return enter(spare, kPoweringOff, "PoweringOff");
    if (has_lasted(spare, kDrainTimeout)) return give_up(spare, "the drain has timed out, because " + awaited, true);
    Step step{spare.object, spare.state, spare.state.phase + ": " + awaited};
    for (const api::ObjectPtr& pod : spare.pods)
      if (!pod->meta().deleting && !runs_to_completion(*pod)) step.evictions.push_back(pod);
    return step;
  }

  // The node accepts the order by a conditional write, so withdrawing it with one is safe.
  Step while_ordered(Spare& spare) {
    if (const std::string why = obstacle(spare); !why.empty())
      return give_up(spare, why, spare.report.problem.starts_with(why));
    if (has_lasted(spare, kDrainTimeout)) return give_up(spare, "it has not accepted the order to power off", true);
    return enter(spare, kPoweringOff, "PoweringOff");
  }

  Step while_down(Spare& spare) {
    if (spare.has_answered() && !spare.report.powers_off)
      return give_up(spare, "it did not power off. " + spare.report.problem, true);
    if (spare.is_ready && has_lasted(spare, kPowerOffTimeout)) return give_up(spare, "it did not power off", true);
    if (spare.is_in(kAsleep)) return while_asleep(spare);
    if (spare.is_in(kWaking) && !has_lasted(spare, spare.wake_timeout))
      return enter(spare, kWaking, spare.need.empty() ? "Waking" : "Waking: " + spare.need);
    if (spare.is_in(kWakeFailed) && !is_spare(spare.node)) return {spare.object};
    Step step = enter(spare, kWakeFailed, "WakeFailed: it is not ready after magic packets for " + spare.state.mac,
                      "SpareWakeFailed");
    step.is_warning = true;
    return step;
  }

  Step while_asleep(Spare& spare) {
    if (spare.boot_id() != spare.state.boot_id) spare.need = "it was powered on";
    if (spare.need.empty() && wall_time_ - parse_rfc3339(spare.state.since).value_or(WallTime()) >= kWakeAtLatest)
      spare.need = "it has slept for 30 days";
    if (spare.need.empty() && !spare.bad_value.empty())
      return {spare.object, spare.state, "Asleep: " + spare.bad_value, "InvalidSpare", true};
    if (spare.need.empty()) return enter(spare, kAsleep, "Asleep");
    int& setbacks = spare.memory.setbacks;
    setbacks = has_lasted(spare, spare.delay) ? 0 : std::min(setbacks + 1, kMostSetbacks);
    return enter(spare, kWaking, "Waking: " + spare.need, "SpareWaking");
  }

  static constexpr const char* kAwaitsPacket = "Awake: it waits for a magic packet from a node that is not a spare";

  const Cluster& cluster_;
  const MonoTime now_;
  const WallTime wall_time_;
  std::vector<Spare> spares_;            // the nearest first
  std::vector<std::string> in_service_;  // spares last
  std::vector<std::string> dead_;
  std::set<std::string> always_awake_;
  Objects pending_, unschedulable_;
  bool is_one_leaving_ = false;
  std::optional<Placement> placement_;  // It parses all pods, so it is made only when needed.
};

}  // namespace

bool is_managed(const api::Object& node) {
  if (api::find_label(node.meta().labels, kLabel) != nullptr) return true;
  if (node.bytes()->find(kState) == std::string::npos) return false;
  const Json value = node.json(), &annotations = json::find(value, {"metadata", "annotations"});
  return annotations.contains(kState) || annotations.contains(kStatus) || excludes_daemons(value);
}

std::vector<Step> plan(const Cluster& cluster, const Memories& memories, MonoTime now, WallTime wall_time) {
  return Planner(cluster, memories, now, wall_time).run();
}

}  // namespace skerry::spares
