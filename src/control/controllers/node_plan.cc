#include "control/controllers/node_plan.h"

#include <algorithm>
#include <vector>

#include "control/controllers/object_util.h"
#include "kube/api/autonomy.h"
#include "kube/api/node_affinity.h"
#include "kube/api/node_faults.h"
#include "kube/api/pod.h"
#include "kube/api/toleration.h"

namespace skerry::controllers {
namespace {

constexpr const char* kNotReady = "node.kubernetes.io/not-ready";
constexpr const char* kUnreachable = api::kUnreachableTaint;

struct ConditionTaint {
  const char* condition;
  const char* status;
  const char* taint;
};
constexpr ConditionTaint kNoSchedule[] = {
    {"Ready", "False", kNotReady},
    {"Ready", "Unknown", kUnreachable},
    {"MemoryPressure", "True", "node.kubernetes.io/memory-pressure"},
    {"DiskPressure", "True", "node.kubernetes.io/disk-pressure"},
    {"PIDPressure", "True", "node.kubernetes.io/pid-pressure"},
    {"NetworkUnavailable", "True", "node.kubernetes.io/network-unavailable"},
    {api::node_faults::kDiskCondition, "True", api::node_faults::kDiskTaint},
};
constexpr const char* kUnschedulable = "node.kubernetes.io/unschedulable";

bool is_ours(const Json& taint) {
  const std::string key = json::str(taint, "key"), effect = json::str(taint, "effect");
  if (effect == "NoExecute") return key == kNotReady || key == kUnreachable;
  if (effect != "NoSchedule") return false;
  if (key == kUnschedulable) return true;
  return std::any_of(std::begin(kNoSchedule), std::end(kNoSchedule), [&](auto& t) { return key == t.taint; });
}

}  // namespace

std::string node_ready(const Json& node) { return json::str(api::find_condition(node, "Ready"), "status"); }

Json node_summary(const Json& node) {
  Json conditions = Json::array();
  for (auto& c : json::array_or_empty(json::find(node, {"status", "conditions"}))) {
    const std::string type = json::str(c, "type"), status = json::str(c, "status");
    if (type != "Ready" && status == "False") continue;  // no more follows from it than from none
    conditions.push_back({{"type", type}, {"status", status}});
    if (type == "Ready") conditions.back()["lastHeartbeatTime"] = json::str(c, "lastHeartbeatTime");
  }
  Json summary = {
      {"metadata",
       {{"name", json::find(node, {"metadata", "name"})}, {"labels", json::find(node, {"metadata", "labels"})}}},
      {"spec",
       {{"taints", json::find(node, {"spec", "taints"})},
        {"unschedulable", json::boolean(node, {"spec", "unschedulable"})}}},
      {"status", {{"conditions", std::move(conditions)}}}};
  if (const std::string word = api::autonomy_text(node); !word.empty())
    summary["metadata"]["annotations"][api::kAutonomy] = word;
  return summary;
}

bool set_silent(Json& node, const std::string& now) {
  bool changed = false;
  Json& conditions = node["status"]["conditions"];
  if (!conditions.is_array()) conditions = Json::array();
  for (auto type : {"Ready", "MemoryPressure", "DiskPressure", "PIDPressure"}) {
    auto it =
        std::find_if(conditions.begin(), conditions.end(), [&](const Json& c) { return json::str(c, "type") == type; });
    if (it == conditions.end()) {
      conditions.push_back({{"type", type},
                            {"status", "Unknown"},
                            {"reason", "NodeStatusNeverUpdated"},
                            {"message", "Kubelet never posted node status."},
                            {"lastHeartbeatTime", json::str(node, {"metadata", "creationTimestamp"}, now)},
                            {"lastTransitionTime", now}});
      changed = true;
    } else if (json::str(*it, "status") != "Unknown") {
      (*it)["status"] = "Unknown";
      (*it)["reason"] = "NodeStatusUnknown";
      (*it)["message"] = "Kubelet stopped posting node status.";
      (*it)["lastTransitionTime"] = now;
      changed = true;
    }
  }
  return changed;
}

Execute execution(const Outlook& outlook, std::string_view ready) {
  using Verdict = NodeHeartbeats::Verdict;
  if (!outlook.some_ready || outlook.verdict == Verdict::kCutOff) return Execute::kNone;
  // A node that was silent and is heard again says in a moment how it is; until then nothing is done to its pods.
  if (ready == "Unknown" && outlook.verdict == Verdict::kPresumedWell) return Execute::kAsIs;
  return Execute::kAll;
}

Json wanted_taints(const Json& node, Execute execute, const std::string& now) {
  const Json& present = json::array_or_empty(json::find(node, {"spec", "taints"}));
  std::vector<std::pair<std::string, const char*>> wanted;
  for (auto& t : kNoSchedule)
    if (json::str(api::find_condition(node, t.condition), "status") == t.status)
      wanted.emplace_back(t.taint, "NoSchedule");
  if (json::boolean(node, {"spec", "unschedulable"})) wanted.emplace_back(kUnschedulable, "NoSchedule");
  const std::string ready = node_ready(node);
  auto is = [](const Json& t, const std::string& key, std::string_view effect) {
    return json::str(t, "key") == key && json::str(t, "effect") == effect;
  };
  if (ready == "False" || ready == "Unknown") {
    const char* key = ready == "False" ? kNotReady : kUnreachable;
    const bool has =
        std::any_of(present.begin(), present.end(), [&](const Json& t) { return is(t, key, "NoExecute"); });
    if (execute == Execute::kAll || (execute == Execute::kAsIs && has)) wanted.emplace_back(key, "NoExecute");
  }
  // A node that has not reported yet keeps the taint it registered with.
  const bool silent = ready.empty();
  Json taints = Json::array();
  for (auto& t : present) {
    const bool keep = std::any_of(wanted.begin(), wanted.end(), [&](auto& w) { return is(t, w.first, w.second); });
    if (!is_ours(t) || keep || (silent && json::str(t, "key") == kNotReady)) taints.push_back(t);
  }
  for (auto& w : wanted) {
    const bool there =
        std::any_of(taints.begin(), taints.end(), [&](const Json& t) { return is(t, w.first, w.second); });
    if (!there) taints.push_back({{"key", w.first}, {"effect", w.second}, {"timeAdded", now}});
  }
  return taints;
}

Json taints_of_others(const Json& taints) {
  Json others = Json::array();
  for (auto& t : json::array_or_empty(taints))
    if (!is_ours(t)) others.push_back(t);
  return others;
}

Json evicting_taints(const Json& node, const Outlook& outlook) {
  const std::string ready = node_ready(node);
  const char* ours = ready == "False" ? kNotReady : ready == "Unknown" ? kUnreachable : "";
  const bool ours_count = execution(outlook, ready) == Execute::kAll;
  Json taints = Json::array();
  for (auto& t : json::array_or_empty(json::find(node, {"spec", "taints"})))
    if (json::str(t, "effect") == "NoExecute" && (!is_ours(t) || (ours_count && json::str(t, "key") == ours)))
      taints.push_back(t);
  return taints;
}

bool could_run_elsewhere(const Json& pod, std::string_view node, const std::vector<NodeSummary>& nodes) {
  const Json& tolerations = json::find(pod, {"spec", "tolerations"});
  return std::any_of(nodes.begin(), nodes.end(), [&](const NodeSummary& summary) {
    const Json& other = *summary;
    const Json& taints = json::find(other, {"spec", "taints"});
    return json::str(other, {"metadata", "name"}) != node && node_ready(other) == "True" &&
           api::untolerated_taint(taints, tolerations, {"NoSchedule", "NoExecute"}) == nullptr &&
           api::pod_matches_node(pod, other);
  });
}

std::optional<seconds> tolerated_for(const Json& taints, const Json& pod) {
  constexpr int64_t kLongest = 1'000'000'000;  // some thirty years, which the clock can count
  const Json& tolerations = json::array_or_empty(json::find(pod, {"spec", "tolerations"}));
  std::optional<seconds> shortest;
  for (auto& taint : json::array_or_empty(taints)) {
    if (json::str(taint, "effect") != "NoExecute") continue;
    const Json* toleration = api::first_toleration(tolerations, taint);
    if (toleration == nullptr) return seconds(0);
    if (const Json& s = json::find(*toleration, "tolerationSeconds"); s.is_number_integer()) {
      const seconds limit(std::clamp<int64_t>(s.get<int64_t>(), 0, kLongest));
      shortest = shortest ? std::min(*shortest, limit) : limit;
    }
  }
  return shortest;
}

bool has_unreachable_taint(const Json& taints) {
  return std::ranges::any_of(taints, [](const Json& t) { return json::str(t, "key") == kUnreachable; });
}

std::optional<seconds> stays_for(const Json& taints, const Json& pod, const Json& node) {
  const auto autonomy = has_unreachable_taint(taints) ? api::autonomy_of(pod, node) : std::nullopt;
  if (!autonomy) return tolerated_for(taints, pod);
  const auto others = tolerated_for(taints_of_others(taints), pod);
  return others && autonomy->time ? std::min(others, autonomy->time) : others ? others : autonomy->time;
}

}  // namespace skerry::controllers
