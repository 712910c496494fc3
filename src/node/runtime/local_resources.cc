// LocalRuntime: weights and limits of classes, pods and containers, also while they run.
#include "lib/os/files.h"
#include "node/runtime/local_runtime_impl.h"
#include "node/runtime/measured_runtime.h"
#include "node/runtime/state_json.h"

namespace skerry::runtime {
namespace {

// For a group that may have had limits which it is to have no more.
os::CgroupLimits replacing_limits(const Resources& r) {
  os::CgroupLimits limits = cgroup_limits(r);
  limits.cpu_quota_us = r.cpu_quota_us.value_or(0);
  limits.memory_bytes = r.memory_limit_bytes.value_or(0);
  return limits;
}

}  // namespace

os::CgroupLimits cgroup_limits(const Resources& r) {
  return {r.cpu_shares, r.cpu_quota_us, r.cpu_period_us, r.memory_limit_bytes, r.pids_limit, false, r.swap_bytes};
}

Resources with_memory_overhead(Resources resources, const ContainerConfig& container) {
  if (resources.memory_limit_bytes.value_or(0) > 0) *resources.memory_limit_bytes += container.memory_overhead_bytes;
  return resources;
}

Status LocalRuntime::limit_pod(const SandboxConfig& config, const os::CgroupLimits& limits) {
  const ScopedTimer timer(options_.metrics, kCgroupOperationDuration, "update");
  if (cgroups_.set_limits(pod_cgroup(config), limits)) return {};
  // In v1 no group's quota may be less than one below it, be that of a container which has ended.
  os::CgroupLimits no_quota;
  no_quota.cpu_quota_us = 0;
  for (const ContainerInfo& c : pod_containers(config.pod_uid))
    if (c.state != ContainerState::kRunning) (void)cgroups_.set_limits(container_cgroup(config, c.id), no_quota);
  return cgroups_.set_limits(pod_cgroup(config), limits);
}

// Burstable pods together weigh what they ask for, beside guaranteed ones; those that ask for nothing get what is left.
void LocalRuntime::weigh_class_locked(const SandboxConfig& member) {
  const std::string group = member.cgroup_parent.substr(0, member.cgroup_parent.find('/') + 1);
  if (group.empty()) return;
  os::CgroupLimits weight;
  weight.cpu_shares = 0;
  if (group == "burstable/")
    for (const auto& [id, s] : sandboxes_)
      if (s.info.state == SandboxState::kReady && s.info.config.cgroup_parent.starts_with(group))
        *weight.cpu_shares += s.info.config.pod_resources.cpu_shares.value_or(0);
  (void)cgroups_.set_limits("kubepods/" + group, weight);
}

Status LocalRuntime::limit_all_pods(const Resources& resources) {
  os::CgroupLimits weight;  // against the rest of the machine, so at the top
  weight.cpu_shares = resources.cpu_shares;
  TRY(cgroups_.set_limits("", weight));
  return cgroups_.set_limits("kubepods", replacing_limits(resources));
}

Status LocalRuntime::update_pod_resources(const std::string& id, const Resources& resources) {
  const SandboxInfo info = TRY(sandbox(id));
  TRY(limit_pod(info.config, replacing_limits(resources)));
  std::lock_guard lock(mutex_);
  Sandbox* s = TRY(find_sandbox_locked(id));
  s->info.config.pod_resources = resources;
  weigh_class_locked(info.config);
  return save_sandbox_locked(*s, os::Durability::kPower);  // An exit record may depend on it.
}

Status LocalRuntime::update_container_resources(const std::string& id, const Resources& resources) {
  ContainerInfo info = TRY(container(id));
  const SandboxInfo pod = TRY(sandbox(info.sandbox_id));
  TRY(cgroups_.set_limits(container_cgroup(pod.config, id),
                          replacing_limits(with_memory_overhead(resources, info.config))));
  info.config.resources = resources;
  const std::string file = container_data(id) + "/state.json";
  Json state = TRY(read_record(file));
  state["config"] = to_json(info.config);
  TRY(write_record(file, state, os::Durability::kPower));
  std::lock_guard lock(mutex_);
  TRY(find_container_locked(id))->info.config.resources = resources;
  return {};
}

}  // namespace skerry::runtime
