// What the scheduler reserves for a pod: the most of what it requests, was granted and has, as a resize may be under
// way. Pure.
#pragma once

#include <cstdint>

#include "kube/api/corev1.h"
#include "kube/api/pod.h"

namespace skerry::scheduler {

struct PodDemand {
  api::ResourceAmounts requests{};  // With init containers and overhead.
  // Zero if the pod as a whole has that request.
  int64_t containers_without_cpu = 0, containers_without_memory = 0;
};
PodDemand demand_of(const api::corev1::Pod& pod);

api::ResourceAmounts amounts_in(const json::MapView<api::Quantity>& list);

}  // namespace skerry::scheduler
