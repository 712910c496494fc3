#include "control/controllers/pod_gc.h"

#include <algorithm>
#include <map>

#include "control/controllers/indexes.h"
#include "control/controllers/object_util.h"
#include "control/controllers/pod_control.h"
#include "kube/api/pod.h"
#include "kube/api/pod_view.h"
#include "lib/base/log.h"

namespace skerry::controllers {
namespace {

// A node that goes may be one that is just being registered anew.
constexpr auto kNodeGrace = seconds(40);
constexpr std::string_view kNode = "node:", kPod = "pod:";
const Key kTerminated = "terminated";

}  // namespace

bool is_out_of_service(const api::Object& object) {
  constexpr std::string_view kTaint = "node.kubernetes.io/out-of-service";
  const api::corev1::Node node(object);
  return node.spec().taints().find([&](const auto& taint) { return taint.key() == kTaint; }) &&
         api::condition_in(node, "Ready").status() != "True";
}

PodGc::PodGc(Context& context, size_t most_terminated)
    : Part(context, "pod-garbage-collector"), most_terminated_(most_terminated) {
  index_pods_by_node(cache(api::kPods));
  cache(api::kNodes).add_handler([this](auto& before, auto& after) {
    if (!after) queue_.enqueue_after(std::string(kNode) + before->meta().name, kNodeGrace);
    else if (is_out_of_service(*after))
      for (auto& pod : pods_of_node(cache(api::kPods), after->meta().name))
        queue_.enqueue(std::string(kPod) + pod->key());
  });
  cache(api::kPods).add_handler([this](auto& before, auto& after) {
    if (!after) return;
    if (after->meta().deleting && !(before && before->meta().deleting))
      queue_.enqueue(std::string(kPod) + after->key());
    // At the start, and for pods bound to a node that went meanwhile.
    if (!before) {
      const std::string node = node_of_pod(*after);
      if (!node.empty() && !cache(api::kNodes).get(node)) queue_.enqueue_after(std::string(kNode) + node, kNodeGrace);
      if (most_terminated_ > 0) queue_.enqueue_after(kTerminated, seconds(20));
    }
  });
}

Result<Outcome> PodGc::reconcile(const Key& key) {
  if (key == kTerminated) {
    TRY(collect_terminated());
    return Outcome{};
  }
  if (key.starts_with(kNode)) return collect_node(key.substr(kNode.size()));
  api::ObjectPtr pod = cache(api::kPods).get(key.substr(kPod.size()));
  if (!pod || !pod->meta().deleting) return Outcome{};
  if (api::node_of_pod(*pod).empty()) TRY(force_delete(pod, "PodGC: pod was never scheduled"));
  else if (const auto node = cache(api::kNodes).get(api::node_of_pod(*pod)); node && is_out_of_service(*node))
    TRY(force_delete(pod, "PodGC: node is out of service"));
  return Outcome{};
}

Result<Outcome> PodGc::collect_node(const std::string& node) {
  auto pods = pods_of_node(cache(api::kPods), node);
  if (pods.empty() || cache(api::kNodes).get(node)) return Outcome{};
  auto live = client().get(api::kNodes, "", node);
  if (live) return Outcome{};
  if (!live.error().is(Reason::kNotFound)) return live.error();
  LOG_INFO("pod-garbage-collector", "node " << node << " is gone: removing its " << pods.size() << " pods");
  for (auto& pod : pods) TRY(force_delete(pod, "PodGC: node no longer exists"));
  return Outcome{};
}

Status PodGc::collect_terminated() {
  auto pods = cache(api::kPods).all();
  if (pods.size() <= most_terminated_) return {};
  std::vector<std::pair<int64_t, api::ObjectPtr>> ended;
  for (auto& pod : pods) {
    const std::string phase = api::phase_of_pod(*pod);
    if ((phase == "Succeeded" || phase == "Failed") && !pod->meta().deleting) ended.emplace_back(0, pod);
  }
  if (ended.size() <= most_terminated_) return {};
  for (auto& [created, pod] : ended)
    created = api::unix_seconds_of(api::corev1::Pod(*pod).metadata().creation_timestamp()).value_or(0);
  std::sort(ended.begin(), ended.end(), [](auto& a, auto& b) { return a.first < b.first; });
  for (size_t i = 0; i < ended.size() - most_terminated_; ++i) TRY(force_delete(ended[i].second, ""));
  return {};
}

Status PodGc::force_delete(const api::ObjectPtr& pod, const std::string& message) {
  const PodDisruption why{"DeletionByPodGC", message, now_text()};
  const auto failed = mark_pod_failed(client(), pod, why);  // As in Kubernetes, watchers see that it has failed.
  return ignore_not_found(failed ? force_delete_pod(client(), *failed, why) : failed.error());
}

}  // namespace skerry::controllers
