#include "control/vpa/updater.h"

#include <algorithm>

#include "control/admission/limit_ranger.h"
#include "kube/api/autonomy.h"
#include "kube/api/eviction.h"
#include "kube/api/pod.h"
#include "kube/api/pod_resize.h"
#include "kube/api/quota.h"
#include "kube/api/selector.h"
#include "kube/api/toleration.h"

namespace skerry::vpa {
namespace {

constexpr std::chrono::minutes kLongestDeferral{5};

std::string uid_of(const Json& pod) { return json::str(pod, {"metadata", "uid"}); }
std::string name_of(const Json& pod) { return json::str(pod, {"metadata", "name"}); }

bool was_oom_killed(const Json& pod) {
  for (const char* list : api::kResizableLists)
    for (const Json& status : json::list_of(json::find(pod, "status"), api::statuses_of(list)))
      if (!json::boolean(status, "ready") && json::str(status, {"lastState", "terminated", "reason"}) == "OOMKilled")
        return true;
  return false;
}

bool exceeds_node(const Error& error) {
  return error.details && std::ranges::count(error.details->causes, "NodeCapacity", &ErrorCause::reason) > 0;
}

// Only the scheduler could tell where such a pod may run.
bool has_placement_constraints(const Json& spec) {
  const auto is_claim = [](const Json& volume) {
    return volume.contains("persistentVolumeClaim") || volume.contains("ephemeral");
  };
  return std::ranges::any_of(json::list_of(spec, "volumes"), is_claim) || spec.contains("resourceClaims") ||
         json::dump(json::find(spec, "affinity")).find("requiredDuringScheduling") != std::string::npos ||
         json::dump(json::find(spec, "topologySpreadConstraints")).find("DoNotSchedule") != std::string::npos;
}

api::ResourceAmounts free_resources(const Json& node, const api::List& pods) {
  api::ResourceAmounts free = api::amounts_from_json(json::find(node, {"status", "allocatable"}));
  for (const api::ObjectPtr& object : pods.items) {
    const Json pod = object->json();
    if (api::is_pod_terminal(pod)) continue;
    for (const auto& [resource, amount] : api::pod_requests(pod)) free[resource] = free[resource] - amount;
  }
  return free;
}

// Without such a node, an eviction would turn a running pod into one that stays pending. A DaemonSet's pod cannot move.
bool has_larger_node(client::Client& client, const Json& resized) {
  const api::Meta meta = api::parse_meta(resized);
  if (meta.controller() == nullptr || meta.controller()->kind == "DaemonSet") return false;
  if (has_placement_constraints(json::find(resized, "spec"))) return false;
  const api::ResourceAmounts requests = api::pod_requests(resized);
  const Json& selector = json::object_or_empty(json::find(resized, {"spec", "nodeSelector"}));
  const api::List nodes = client.list(api::kNodes, "").value_or(api::List());
  const auto fits = [&](api::ResourceAmounts room) {
    return std::ranges::all_of(requests, [&](const auto& entry) { return entry.second <= room[entry.first]; });
  };
  const auto has_room = [&](const Json& node) {
    if (!fits(free_resources(node, {}))) return false;
    api::Options on_node;
    on_node.field_selector = "spec.nodeName=" + name_of(node);
    const Result<api::List> pods = client.list(api::kPods, "", on_node);
    return pods && fits(free_resources(node, *pods));
  };
  return std::ranges::any_of(nodes.items, [&](const api::ObjectPtr& object) {
    const Json node = object->json();
    return api::condition_is_true(node, "Ready") && !json::boolean(node, {"spec", "unschedulable"}) &&
           api::untolerated_taint(json::find(node, {"spec", "taints"}), json::find(resized, {"spec", "tolerations"}),
                                  {"NoSchedule", "NoExecute"}) == nullptr &&
           (selector.empty() ||
            api::LabelSelector::from_map(selector).matches_json(json::find(node, {"metadata", "labels"}))) &&
           has_room(node);
  });
}

// A replacement that admission or a quota has refused is not among the pods, so they are compared with their owner.
bool lacks_no_pod(const Updater::Round& round, const Json& pod) {
  const api::Meta meta = api::parse_meta(pod);
  const api::OwnerReference* owner = meta.controller();
  const api::Gvr* gvr = owner != nullptr ? workload_gvr(*owner) : nullptr;
  const api::ObjectPtr object =
      gvr != nullptr ? round.client.get(*gvr, meta.ns, owner->name).value_or(nullptr) : nullptr;
  if (!object) return false;
  // In a rollout, the missing pods belong to another ReplicaSet.
  if (const api::OwnerReference* parent = object->meta().controller();
      parent != nullptr && parent->kind == "Deployment") {
    const api::ObjectPtr deployment = round.client.get(api::kDeployments, meta.ns, parent->name).value_or(nullptr);
    if (!deployment || json::integer(deployment->json(), {"spec", "replicas"}) > std::ssize(round.pods)) return false;
  }
  const Json workload = object->json();
  const int64_t wanted =
      json::integer(workload, {"spec", "replicas"}, json::integer(workload, {"status", "desiredNumberScheduled"}));
  return wanted <= std::ranges::count_if(round.pods, [&](const auto& entry) {
           return api::parse_meta(entry.second).owners == meta.owners;
         });
}

// Fails if a replacement of the pod would not get the new size either.
Status check_size(const Updater::Round& round, const Json& pod, const api::List& limit_ranges) {
  Json next = pod;
  admission::apply_limit_defaults(limit_ranges.items, next);
  apply_changes(changes_for(next, round.spec, round.autoscaler, limit_ranges.items, Occasion::kCreation), next);
  TRY(admission::check_limit_ranges(limit_ranges.items, next));
  const api::List quotas = TRY(round.client.list(api::kResourceQuotas, round.about.ns));
  for (const api::ObjectPtr& quota : quotas.items)
    (void)TRY(api::charge_quota(quota->json(), {.resource = "pods", .before = &pod, .after = &next}));
  return {};
}

}  // namespace

bool may_be_evicted(const Json& pod, const Pods& pods, int64_t min_replicas) {
  // A Job's pod would lose its work, and a disconnected one would keep running.
  if (json::str(pod, {"spec", "restartPolicy"}) != "Always" || api::is_marked_disconnected(pod)) return false;
  if (std::ranges::any_of(pods, [](const auto& entry) { return api::is_pod_deleting(entry.second); })) return false;
  if (!api::is_pod_ready(pod)) return was_oom_killed(pod);
  return std::ssize(pods) >= min_replicas &&
         std::ranges::all_of(pods, [](const auto& entry) { return api::is_pod_ready(entry.second); });
}

Status Updater::update(const Round& round) {
  const Mode mode = round.spec.mode;
  const Json& autoscaler = round.autoscaler;
  if (Json basis = Json::array({json::find(autoscaler, "spec"), json::find(autoscaler, {"status", "recommendation"}),
                                json::find(api::find_condition(autoscaler, kLowConfidence), "status")});
      basis != basis_) {
    basis_ = std::move(basis);
    outdated_.clear();
    for (const auto& entry : round.pods) outdated_.insert(uid_of(entry.second));
  }
  if (mode == Mode::kOff || mode == Mode::kInitial) return {};

  const api::List limit_ranges = TRY(round.client.list(api::kLimitRanges, round.about.ns));
  std::map<std::string, MonoTime> deferred;
  bool has_evicted = false;
  for (const auto& [name, pod] : round.pods) {
    // A sidecar that is killed at its start keeps the pod pending.
    if (api::is_pod_deleting(pod) || (json::str(pod, {"status", "phase"}) != "Running" && !was_oom_killed(pod)))
      continue;
    const auto changes = changes_for(pod, round.spec, autoscaler, limit_ranges.items, Occasion::kUpdate);
    bool needs_replacement = false;
    if (changes.empty()) needs_replacement = mode != Mode::kRecreate && is_resize_stuck(pod, round.now, deferred);
    else if (meets_eviction_requirements(changes, round.spec))
      needs_replacement = mode == Mode::kRecreate || resize(round, pod, changes);
    if (needs_replacement && mode != Mode::kInPlace && !has_evicted && outdated_.contains(uid_of(pod)) &&
        may_be_evicted(pod, round.pods, round.spec.min_replicas) && lacks_no_pod(round, pod)) {
      if (const Status allowed = check_size(round, pod, limit_ranges)) has_evicted = evict(round, pod);
      else
        round.events.record(round.about, "Warning", "FailedResize",
                            "Cannot resize the pod " + name + ": " + allowed.error().message);
    }
  }
  deferred_ = std::move(deferred);
  return {};
}

bool Updater::resize(const Round& round, const Json& pod, const std::vector<Change>& changes) {
  Result<api::ObjectPtr> resized = Error(Reason::kInvalid, "its resizePolicy would restart a container");
  Json next = pod;
  apply_changes(changes, next);
  if (std::ranges::none_of(changes, &Change::restarts))
    resized = round.client.update(api::kPods, round.about.ns, next, "resize");
  if (resized) {
    round.events.record(round.about, "Normal", "InPlaceResizedByVPA", "Resized the pod " + name_of(pod));
    return false;
  }
  const Error& error = resized.error();
  if (!error.is(Reason::kNotFound) && !error.is(Reason::kConflict))
    round.events.record(round.about, "Warning", "FailedResize",
                        "Cannot resize the pod " + name_of(pod) + ": " + error.message);
  // What a quota forbids would keep a replacement from running too.
  return exceeds_node(error) ? has_larger_node(round.client, next) : error.is(Reason::kInvalid);
}

bool Updater::is_resize_stuck(const Json& pod, MonoTime now, std::map<std::string, MonoTime>& deferred) const {
  const std::string reason = json::str(api::find_condition(pod, "PodResizePending"), "reason"), uid = uid_of(pod);
  if (reason != "Deferred") return reason == "Infeasible";
  const auto known = deferred_.find(uid);
  const MonoTime since = deferred[uid] = known != deferred_.end() ? known->second : now;
  return now - since >= kLongestDeferral;
}

bool Updater::evict(const Round& round, const Json& pod) {
  const auto evicted = round.client.create_sub(api::kPods, round.about.ns, name_of(pod), "eviction",
                                               api::eviction_of(api::parse_meta(pod)));
  if (evicted) round.events.record(round.about, "Normal", "EvictedByVPA", "Evicted the pod " + name_of(pod));
  else if (!evicted.error().is(Reason::kNotFound))
    round.events.record(round.about, "Warning", "FailedEviction",
                        "Cannot evict the pod " + name_of(pod) + ": " + evicted.error().message);
  return evicted.has_value();
}

}  // namespace skerry::vpa
