#include "control/controllers/replica_plan.h"

#include <algorithm>
#include <map>

#include "control/controllers/object_util.h"
#include "kube/api/pod.h"
#include "kube/api/pod_view.h"
#include "kube/api/selector.h"
#include "lib/base/strings.h"

namespace skerry::controllers {

PodFacts pod_facts(const api::corev1::Pod& pod, int64_t min_ready_s, int64_t now_s, const Json& template_labels) {
  PodFacts f;
  f.name = pod.metadata().name();
  f.uid = pod.metadata().uid();
  f.node = pod.spec().node_name();
  const std::string phase = pod.status().phase();
  f.phase = phase == "Running"   ? PodFacts::Phase::kRunning
            : phase == "Unknown" ? PodFacts::Phase::kUnknown
                                 : PodFacts::Phase::kPending;
  f.ready = api::is_pod_ready(pod);
  f.available = api::is_pod_available(pod, min_ready_s, now_s);
  if (f.ready) f.ready_since = api::ready_since_s(pod).value_or(0);
  if (f.ready && !f.available) f.available_in_s = std::max<int64_t>(1, f.ready_since + min_ready_s - now_s);
  f.created = api::unix_seconds_of(pod.metadata().creation_timestamp()).value_or(0);
  for (const auto& c : api::all_container_statuses(pod)) f.restarts = std::max(f.restarts, c.restart_count());
  f.deletion_cost = parse_int(pod.metadata().annotations()["controller.kubernetes.io/pod-deletion-cost"]).value_or(0);
  f.labeled = true;
  std::map<std::string, std::string> labels;
  for (const auto& label : pod.metadata().labels()) labels.insert(label);
  for (auto& [key, value] : json::object_or_empty(template_labels).items())
    if (!labels.contains(key) || value != labels[key]) f.labeled = false;
  return f;
}

bool says_ready(const api::Object& pod) { return api::is_pod_ready(api::corev1::Pod(pod)); }

std::optional<PodFacts> facts_to_count(const api::Object& pod, const Json& template_labels) {
  const std::string phase = api::phase_of_pod(pod);
  if (pod.meta().deleting || phase == "Succeeded" || phase == "Failed") return std::nullopt;
  PodFacts f;
  f.ready = f.available = says_ready(pod);
  f.labeled = true;
  for (auto& [key, value] : json::object_or_empty(template_labels).items()) {
    const std::string* label = api::find_label(pod.meta().labels, key);
    f.labeled &= label != nullptr && value.is_string() && value.get_ref<const std::string&>() == *label;
  }
  return f;
}

std::vector<PodFacts> choose_deletions(std::vector<PodFacts> pods, size_t count, bool weigh) {
  if (count >= pods.size()) return pods;
  // Pods that share a node are more dispensable there.
  std::map<std::string, int> on_node;
  for (auto& p : pods)
    if (!p.node.empty()) ++on_node[p.node];
  auto rank = [&](const PodFacts& p) { return p.node.empty() ? 0 : on_node[p.node]; };
  std::stable_sort(pods.begin(), pods.end(), [&](const PodFacts& a, const PodFacts& b) {
    if (a.node.empty() != b.node.empty()) return a.node.empty();
    if (a.phase != b.phase) return a.phase < b.phase;
    if (a.ready != b.ready) return !a.ready;
    if (weigh && a.deletion_cost != b.deletion_cost) return a.deletion_cost < b.deletion_cost;
    if (int x = rank(a), y = rank(b); weigh && x != y) return x > y;
    if (a.ready && a.ready_since != b.ready_since)
      return a.ready_since == 0 || (b.ready_since != 0 && a.ready_since > b.ready_since);
    if (a.restarts != b.restarts) return a.restarts > b.restarts;
    if (a.created != b.created) return a.created == 0 || (b.created != 0 && a.created > b.created);
    return a.uid < b.uid;
  });
  pods.resize(count);
  return pods;
}

ReplicaCounts count_replicas(const std::vector<PodFacts>& active) {
  ReplicaCounts n;
  n.replicas = static_cast<int64_t>(active.size());
  for (auto& p : active) {
    n.fully_labeled += p.labeled;
    n.ready += p.ready;
    n.available += p.available;
    if (p.ready && !p.available)
      n.next_available_s = n.next_available_s == 0 ? p.available_in_s : std::min(n.next_available_s, p.available_in_s);
  }
  return n;
}

}  // namespace skerry::controllers
