#include "node/common/qos.h"

#include <algorithm>

#include "kube/api/pod_resize.h"

namespace skerry::agent {
namespace {

constexpr int64_t kLeastCriticalPriority = 2'000'000'000;
constexpr int kGuaranteedOomScore = -997, kBestEffortOomScore = 1000;
constexpr int64_t kMostCpuMilli = 100'000'000;  // the kernel takes it, and nothing overflows

// `holder`: a container, or a pod's spec.
api::Quantity asked_amount(const Json& holder, const char* which, const char* name) {
  return api::Quantity::from_json(json::find(holder, {"resources", which, name}));
}

void set_group_limits(runtime::Resources& r, const api::Quantity& cpu, const api::Quantity& memory) {
  if (!cpu.is_zero())
    r.cpu_quota_us = std::clamp<int64_t>(cpu.milli_value(), 10, kMostCpuMilli) * r.cpu_period_us / 1000;
  if (!memory.is_zero()) r.memory_limit_bytes = memory.value();
}

bool is_limited_as_a_whole(const Json& spec, const char* name) {
  if (!asked_amount(spec, "limits", name).is_zero()) return true;
  for (const char* list : api::kResizableLists)
    for (const Json& c : json::list_of(spec, list))
      if (asked_amount(c, "limits", name).is_zero()) return false;
  return true;
}

int burstable_oom_score(const Json& spec, const Json& container, int64_t machine_bytes) {
  const Json &apps = json::list_of(spec, "containers"), &inits = json::list_of(spec, "initContainers");
  const auto request = [](const Json& holder) { return asked_amount(holder, "requests", "memory").as_double(); };
  double bytes = request(container);
  // A sidecar does not go before those that it serves.
  if (api::is_sidecar(container) && !apps.empty()) {
    double least = request(apps[0]);
    for (const Json& app : apps) least = std::min(least, request(app));
    bytes = std::max(bytes, least);
  }
  if (request(spec) > 0)
    bytes += (request(spec) - api::containers_total(spec, "requests")["memory"].as_double()) /
             static_cast<double>(std::max<size_t>(1, apps.size() + inits.size()));
  const double permille = 1000 * bytes / static_cast<double>(std::max<int64_t>(1, machine_bytes));
  return kBestEffortOomScore - static_cast<int>(std::clamp<double>(permille, 1, -kGuaranteedOomScore));
}

// As much of the swap space as it asks for of the memory.
int64_t burstable_swap(const Json& container, const MachineMemory& machine) {
  const api::Quantity request = asked_amount(container, "requests", "memory");
  if (machine.bytes <= 0 || request == asked_amount(container, "limits", "memory")) return 0;
  const double part = std::min(1.0, request.as_double() / static_cast<double>(machine.bytes));
  return static_cast<int64_t>(part * static_cast<double>(machine.swap_bytes));
}

}  // namespace

bool is_critical(const Json& pod) {
  // Anybody can write the annotation; but the uid of a static pod is a hash, and those from the server are UUIDs.
  const bool is_static = json::str(pod, {"metadata", "annotations", "kubernetes.io/config.source"}) == "file" &&
                         json::str(pod, {"metadata", "uid"}).find('-') == std::string::npos;
  return is_static || json::integer(pod, {"spec", "priority"}) >= kLeastCriticalPriority;
}

int64_t cpu_shares_of(int64_t cpu_milli) { return std::clamp<int64_t>(cpu_milli, 2, 256'000) * 1024 / 1000; }

std::string cgroup_parent(const Json& pod) {
  const auto qos = api::pod_qos_class(pod);
  const std::string leaf = "pod" + json::str(pod, {"metadata", "uid"});
  if (qos == "BestEffort") return "besteffort/" + leaf;
  if (qos == "Burstable") return "burstable/" + leaf;
  return leaf;
}

runtime::Resources pod_resources(const Json& pod) {
  const Json& spec = json::find(pod, "spec");
  auto limits = api::pod_limits(pod);
  const auto limit = [&](const char* name) {
    return is_limited_as_a_whole(spec, name) ? limits[name] : api::Quantity();
  };
  runtime::Resources r;
  r.cpu_shares = cpu_shares_of(api::pod_requests(pod)["cpu"].milli_value());
  set_group_limits(r, limit("cpu"), limit("memory"));
  r.asked = json::dump(json::object_or_empty(json::find(spec, "resources")));
  return r;
}

runtime::Resources container_resources(const Json& pod, const Json& container, const MachineMemory& machine) {
  const Json &spec = json::find(pod, "spec"), &asked = json::object_or_empty(json::find(container, "resources"));
  // Programs size themselves by the limits of their own group, so it shows the pod's.
  const auto limit = [&](const char* name) {
    const api::Quantity own = asked_amount(container, "limits", name);
    return own.is_zero() ? asked_amount(spec, "limits", name) : own;
  };
  runtime::Resources r;
  const char* weighed = json::find(asked, "requests").contains("cpu") ? "requests" : "limits";
  r.cpu_shares = cpu_shares_of(asked_amount(container, weighed, "cpu").milli_value());
  set_group_limits(r, limit("cpu"), limit("memory"));
  const auto qos = api::pod_qos_class(pod);
  if (qos == "Guaranteed" || json::str(spec, "priorityClassName") == "system-node-critical")
    r.oom_score_adj = kGuaranteedOomScore;
  else if (qos == "BestEffort") r.oom_score_adj = kBestEffortOomScore;
  else r.oom_score_adj = burstable_oom_score(spec, container, machine.bytes);
  r.swap_bytes = qos == "Burstable" && !is_critical(pod) ? burstable_swap(container, machine) : 0;
  r.asked = json::dump(asked);
  return r;
}

}  // namespace skerry::agent
