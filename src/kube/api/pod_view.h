// The readers of pod.h, for a typed view.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "kube/api/corev1.h"

namespace skerry::api {

// Of a time field. Nothing if it is absent.
std::optional<int64_t> unix_seconds_of(std::string_view time);

bool is_pod_ready(const corev1::Pod& pod);
std::optional<int64_t> ready_since_s(const corev1::Pod& pod);
bool is_pod_available(const corev1::Pod& pod, int64_t min_ready_s, int64_t now_s);
bool is_pod_terminal(const corev1::Pod& pod);
bool is_pod_deleting(const corev1::Pod& pod);
bool is_sidecar(const corev1::Container& container);
// The containers, and then the sidecars.
std::vector<corev1::Container> long_running_containers(const corev1::PodSpec& spec);
// Of the containers, and then of the init containers.
std::vector<corev1::ContainerStatus> all_container_statuses(const corev1::Pod& pod);

}  // namespace skerry::api
