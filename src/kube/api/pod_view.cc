#include "kube/api/pod_view.h"

#include "lib/base/clock.h"

namespace skerry::api {

std::optional<int64_t> unix_seconds_of(std::string_view time) {
  const auto parsed = parse_rfc3339(time);
  if (!parsed) return std::nullopt;
  return std::chrono::floor<seconds>(*parsed).time_since_epoch().count();
}

bool is_pod_ready(const corev1::Pod& pod) { return condition_in(pod, "Ready").status() == "True"; }

std::optional<int64_t> ready_since_s(const corev1::Pod& pod) {
  const corev1::PodCondition ready = condition_in(pod, "Ready");
  return ready.status() == "True" ? unix_seconds_of(ready.last_transition_time()) : std::nullopt;
}

bool is_pod_available(const corev1::Pod& pod, int64_t min_ready_s, int64_t now_s) {
  if (min_ready_s <= 0) return is_pod_ready(pod);
  const std::optional<int64_t> since = ready_since_s(pod);
  return since && *since + min_ready_s <= now_s;
}

bool is_pod_terminal(const corev1::Pod& pod) {
  const std::string phase = pod.status().phase();
  return phase == "Succeeded" || phase == "Failed";
}

bool is_pod_deleting(const corev1::Pod& pod) { return !pod.metadata().deletion_timestamp().empty(); }

bool is_sidecar(const corev1::Container& container) { return container.restart_policy() == "Always"; }

std::vector<corev1::Container> long_running_containers(const corev1::PodSpec& spec) {
  std::vector<corev1::Container> containers;
  for (const auto& container : spec.containers()) containers.push_back(container);
  for (const auto& container : spec.init_containers())
    if (is_sidecar(container)) containers.push_back(container);
  return containers;
}

std::vector<corev1::ContainerStatus> all_container_statuses(const corev1::Pod& pod) {
  const corev1::PodStatus status = pod.status();
  std::vector<corev1::ContainerStatus> statuses;
  for (const auto& list : {status.container_statuses(), status.init_container_statuses()})
    for (const auto& one : list) statuses.push_back(one);
  return statuses;
}

}  // namespace skerry::api
