#include "control/scheduler/pod_demand.h"

#include "kube/api/pod_view.h"

namespace skerry::scheduler {
namespace {

struct HeldResources {
  api::ResourceAmounts requests, limits;

  api::ResourceAmounts requests_or_limits() && {
    requests.merge(limits);
    return std::move(requests);
  }
};

// Of a container or a pod.
template <class StatusView>
HeldResources held_resources(const api::corev1::ResourceRequirements& spec, const StatusView& status,
                             bool is_infeasible) {
  HeldResources held{amounts_in(spec.requests()), amounts_in(spec.limits())};
  if (!status.resources()) return held;
  if (is_infeasible)
    for (const char* resource : {"cpu", "memory"}) {
      held.requests.erase(resource);
      held.limits.erase(resource);
    }
  for (const auto& list : {status.allocated_resources(), status.resources().requests()})
    for (const auto& [resource, amount] : list)
      if (amount > api::Quantity() && held.requests[resource] < amount) held.requests[resource] = amount;
  return held;
}

}  // namespace

api::ResourceAmounts amounts_in(const json::MapView<api::Quantity>& list) {
  api::ResourceAmounts amounts;
  for (const auto& entry : list) amounts.insert(entry);
  return amounts;
}

PodDemand demand_of(const api::corev1::Pod& pod) {
  const auto spec = pod.spec();
  const bool is_infeasible = api::condition_in(pod, "PodResizePending").reason() == "Infeasible";
  std::map<std::string, api::corev1::ContainerStatus> statuses;
  for (const auto& status : api::all_container_statuses(pod)) statuses[status.name()] = status;
  const auto held_by = [&](const api::corev1::Container& container) {
    return held_resources(container.resources(), statuses[container.name()], is_infeasible);
  };
  api::ResourceAmounts of_pod;
  if (!spec.resources().empty()) of_pod = held_resources(spec.resources(), pod.status(), is_infeasible).requests;

  PodDemand demand;
  api::ContainerTotal total;
  for (const auto& container : spec.init_containers()) {
    if (api::is_sidecar(container)) total.add_long_running(held_by(container).requests_or_limits());
    else total.add_init_step(held_by(container).requests_or_limits());
  }
  for (const auto& container : spec.containers()) {
    HeldResources held = held_by(container);
    if (!of_pod.contains("cpu") && !held.requests.contains("cpu")) ++demand.containers_without_cpu;
    if (!of_pod.contains("memory") && !held.requests.contains("memory")) ++demand.containers_without_memory;
    total.add_long_running(std::move(held).requests_or_limits());
  }
  demand.requests = std::move(of_pod);
  demand.requests.merge(std::move(total).result());
  for (const auto& [resource, amount] : spec.overhead()) demand.requests[resource] += amount;
  return demand;
}

}  // namespace skerry::scheduler
