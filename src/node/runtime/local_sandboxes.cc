// LocalRuntime: sandboxes.
#include <signal.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/links.h"
#include "lib/os/mounts.h"
#include "lib/os/netns.h"
#include "lib/os/process.h"
#include "lib/os/sysinfo.h"
#include "node/runtime/local_runtime_impl.h"
#include "node/runtime/measured_runtime.h"
#include "node/runtime/security_modules.h"
#include "node/runtime/state_json.h"
#include "node/runtime/sysctl.h"

namespace skerry::runtime {

namespace {

bool kernel_is_at_least(int major, int minor) {
  utsname names{};
  std::pair version{0, 0};
  return uname(&names) == 0 && sscanf(names.release, "%d.%d", &version.first, &version.second) == 2 &&
         version >= std::pair{major, minor};
}

// Lets every user in the pod's network namespace listen on any port and send pings. As in sysctl.d, a leading "-" marks
// a setting that may fail: /proc/sys can be read-only.
std::vector<std::string> default_sysctls(const SandboxConfig& config) {
  if (config.host_network) return {};
  // The shim writes the range from outside the pod's user namespace, so it names the host's ids.
  const uint32_t last_group = config.own_users ? config.first_host_id + kIdsOfPod - 1 : INT32_MAX;
  return {"-net/ipv4/ip_unprivileged_port_start=0",
          "-net/ipv4/ping_group_range=" + std::to_string(config.first_host_id) + " " + std::to_string(last_group)};
}

}  // namespace

Abilities LocalRuntime::abilities() const {
  Abilities can;
  for (auto& [name, program] : options_.handlers) can.handlers.push_back(name);
  // Since then a tmpfs can be mounted with mapped ids, and every pod has one.
  can.user_namespaces =
      kernel_is_at_least(6, 3) && trim(os::read_file("/proc/sys/user/max_user_namespaces", 32).value_or("0")) != "0";
  can.recursive_read_only = kernel_is_at_least(5, 12);
  can.apparmor = has_apparmor();
  can.memory_limits = memory_limits_;
  return can;
}

Status LocalRuntime::choose_isolation(SandboxConfig& config) {
  const std::string name = config.handler.empty() ? options_.default_handler : config.handler;
  const Handlers handlers =
      options_.handlers.contains(name) ? options_.handlers : with_found_handlers(options_.handlers);
  auto handler = handlers.find(name);
  if (handler == handlers.end() && config.handler.empty() && is_optional_default_handler(name)) {
    LOG_WARN("runtime",
             "default-runtime: " << name << " is not installed, so pod " << config.pod_name << " runs in crun");
    handler = handlers.find("");
  }
  if (handler == handlers.end())
    return Error(Reason::kInvalid, "no runtime for " + in_quotes(name) + " is configured" +
                                       (config.handler.starts_with("skerry-")
                                            ? ". Start the node with --enable-runtime " + config.handler.substr(7)
                                            : ""));
  config.program = handler->second;
  if (!config.program.empty() && access(config.program.c_str(), X_OK) != 0)
    return errno_error("the runtime " + config.program, errno);
  if (!config.own_users) return {};
  if (!abilities().user_namespaces)
    return Error(Reason::kInvalid,
                 "can't set `spec.hostUsers: false`, this node does not support user namespaces: "
                 "they need Linux 6.3 and user.max_user_namespaces above 0");
  std::lock_guard lock(mutex_);
  config.first_host_id = TRY(take_user_range(user_ranges_, config.pod_uid));
  return {};
}

Status LocalRuntime::release_pod(const SandboxConfig& config) {
  {
    const ScopedTimer timer(options_.metrics, kCgroupOperationDuration, "destroy");
    TRY(cgroups_.remove(pod_cgroup(config)));
  }
  if (!config.program.empty()) remove_foreign_cgroups(cgroups_, cgroup_path(pod_cgroup(config)));
  std::lock_guard lock(mutex_);
  user_ranges_.erase(config.pod_uid);
  return {};
}

std::string LocalRuntime::freezer_of(const std::string& cgroup_parent) const {
  SandboxConfig config;
  config.cgroup_parent = cgroup_parent;
  const std::string group = cgroups_.directory("", pod_cgroup(config));
  return group.empty() ? "" : group + "/cgroup.freeze";
}

std::string LocalRuntime::pod_cgroup(const SandboxConfig& config) {
  return "kubepods/" + (config.cgroup_parent.empty() ? "pod" + config.pod_uid : config.cgroup_parent);
}

Result<LocalRuntime::Sandbox*> LocalRuntime::find_sandbox_locked(const std::string& id) {
  auto it = sandboxes_.find(id);
  if (it == sandboxes_.end()) return Error(Reason::kNotFound, "no sandbox " + id);
  return &it->second;
}

Result<SandboxInfo> LocalRuntime::sandbox(const std::string& id) {
  std::lock_guard lock(mutex_);
  return TRY(find_sandbox_locked(id))->info;
}

Status LocalRuntime::save_sandbox_locked(const Sandbox& s, os::Durability durability) {
  Json out = {{"id", s.info.id},
              {"config", to_json(s.info.config)},
              {"netns", s.info.netns_path},
              {"createdNs", to_ns(s.info.created_at)},
              {"ips", s.info.ips},
              {"shimPid", s.shim_pid},
              {"shimStart", s.shim_start},
              {"boot", s.boot_id},
              {"ready", s.info.state == SandboxState::kReady}};
  return write_record(sandbox_data(s.info.id) + "/sandbox.json", out, durability);
}

Status LocalRuntime::start_sandbox(Sandbox& s) {
  const SandboxConfig& c = s.info.config;
  TRY(os::make_dirs(sandbox_data(s.info.id), 0700));
  TRY(os::make_dirs(sandbox_run(s.info.id), 0711));
  {
    const ScopedTimer timer(options_.metrics, kCgroupOperationDuration, "create");
    TRY(cgroups_.create(pod_cgroup(c)));
  }
  TRY(limit_pod(c, cgroup_limits(c.pod_resources)));
  if (!c.host_ipc) {
    std::string shm = sandbox_run(s.info.id) + "/shm";
    if (c.shm_directory.empty()) TRY(os::make_dirs(shm, 0755));
    else if (::symlink(c.shm_directory.c_str(), shm.c_str()) != 0) return errno_error("link " + shm, errno);
    TRY(os::mount_at("shm", shm, "tmpfs", MS_NOSUID | MS_NOEXEC | MS_NODEV, "mode=1777,size=65536k"));
  }
  ShimStart start;
  start.executable = options_.shim;
  start.other_runtime = !c.program.empty();
  start.crun = start.other_runtime ? c.program : options_.crun;
  if (c.own_users) start.users = users_path(s.info.id);
  start.first_host_id = c.first_host_id;
  start.crun_root = options_.run_dir + "/crun";
  start.socket = socket_path(s.info.id);
  start.netns = s.info.netns_path;
  start.new_uts = !c.host_network;
  if (start.new_uts) start.hostname = c.hostname.substr(0, 64);
  start.new_ipc = !c.host_ipc;
  start.share_pid = c.share_process_namespace && !c.host_pid;
  start.sysctls = default_sysctls(c);  // These come first, so that the pod's own settings replace them.
  for (const auto& [name, value] : c.sysctls)
    start.sysctls.push_back(TRY(sysctl_file(name, c.host_network, c.host_ipc)) + "=" + value);
  start.procs_files = cgroups_.procs_files("shims");
  s.shim_pid = TRY(start_shim(start));
  s.shim_start = os::process_start_time(s.shim_pid);
  return {};
}

Result<SandboxInfo> LocalRuntime::run_sandbox(const SandboxConfig& config) {
  Sandbox s;
  s.info.id = hex_encode(random_.bytes(32));
  s.info.config = config;
  TRY(choose_isolation(s.info.config));
  s.info.created_at = clock_.now();
  s.info.state = SandboxState::kReady;
  s.boot_id = os::boot_id();
  if (!config.host_network) s.info.netns_path = options_.run_dir + "/netns/" + s.info.id;
  Status started = start_sandbox(s);
  if (started) started = open_subscription(s);
  if (started) {
    std::lock_guard lock(mutex_);
    Sandbox& kept = sandboxes_[s.info.id] = std::move(s);
    started = watch_locked(kept);
    if (started) started = save_sandbox_locked(kept);
    if (started) weigh_class_locked(config);
    if (started) return kept.info;
    unwatch_locked(kept);
    s = std::move(kept);
    sandboxes_.erase(s.info.id);
  }
  release_sandbox(s);
  (void)os::remove_tree(sandbox_data(s.info.id));
  if (owns_cgroup(s.info.id, config)) (void)release_pod(config);
  return started.error();
}

Status LocalRuntime::set_sandbox_ips(const std::string& id, const std::vector<std::string>& ips) {
  std::lock_guard lock(mutex_);
  Sandbox* s = TRY(find_sandbox_locked(id));
  s->info.ips = ips;
  s->info.ip = ips.empty() ? "" : ips[0];
  return save_sandbox_locked(*s);
}

Status LocalRuntime::set_deadline(const std::string& id, std::optional<MonoTime> time) {
  const int64_t ns = time ? time->time_since_epoch().count() : 0;
  (void)TRY(ShimClient(socket_path(id)).request(ShimOp::kDeadline, {std::to_string(ns)}, {}, seconds(5)));
  return {};
}

std::optional<MonoTime> LocalRuntime::deadline(const std::string& id) {
  const auto answer = ShimClient(socket_path(id)).request(ShimOp::kDeadline, {}, {}, seconds(5));
  const int64_t ns = answer && !answer->fields.empty() ? parse_int(answer->fields[0]).value_or(0) : 0;
  return ns == 0 ? std::nullopt : std::optional(MonoTime(std::chrono::nanoseconds(ns)));
}

void LocalRuntime::release_sandbox(const Sandbox& s) {
  ShimClient shim(socket_path(s.info.id));
  if (!shim.request(ShimOp::kShutdown, {}, {}, std::chrono::seconds(5)) && s.shim_pid > 0 &&
      s.boot_id == os::boot_id() && os::process_start_time(s.shim_pid) == s.shim_start)
    kill(s.shim_pid, SIGKILL);
  if (!s.info.netns_path.empty()) (void)os::unpin_namespace(s.info.netns_path);
  (void)os::unmount(users_path(s.info.id));
  if (const std::string shm = os::real_path(sandbox_run(s.info.id) + "/shm"); os::unmount(shm)) ::rmdir(shm.c_str());
  (void)os::remove_tree(sandbox_run(s.info.id));
}

Status LocalRuntime::stop_sandbox(const std::string& id) {
  std::vector<std::string> ids;
  SandboxConfig config;
  {
    std::lock_guard lock(mutex_);
    auto it = sandboxes_.find(id);
    if (it == sandboxes_.end()) return {};
    config = it->second.info.config;
    for (auto& [container_id, container] : containers_)
      if (container.info.sandbox_id == id && container.info.state != ContainerState::kExited)
        ids.push_back(container_id);
  }
  for (const std::string& container_id : ids) TRY(stop_container(container_id, std::chrono::milliseconds(0)));
  Sandbox gone;
  {
    std::lock_guard lock(mutex_);
    auto it = sandboxes_.find(id);
    if (it == sandboxes_.end()) return {};
    it->second.info.state = SandboxState::kNotReady;
    unwatch_locked(it->second);  // its end is wanted: no event
    weigh_class_locked(config);
    gone.info = it->second.info;
    gone.shim_pid = it->second.shim_pid;
    gone.shim_start = it->second.shim_start;
    gone.boot_id = it->second.boot_id;
  }
  // The record stays as it is, because a sandbox without a shim is not ready. It was synced with its containers' exit
  // records, and a power cut could leave an unsynced replacement empty.
  release_sandbox(gone);
  return kill_processes(id, config);
}

// All attempts of a pod share its cgroup: does no other use it now?
bool LocalRuntime::owns_cgroup(const std::string& id, const SandboxConfig& config) {
  std::lock_guard lock(mutex_);
  return std::none_of(sandboxes_.begin(), sandboxes_.end(), [&](auto& other) {
    return other.first != id && pod_cgroup(other.second.info.config) == pod_cgroup(config);
  });
}

// Whatever the sandbox' containers have left, and nothing of another attempt's.
Status LocalRuntime::kill_processes(const std::string& id, const SandboxConfig& config) {
  if (owns_cgroup(id, config)) return cgroups_.kill_all(pod_cgroup(config));
  std::vector<std::string> groups;
  {
    std::lock_guard lock(mutex_);
    for (auto& [container_id, container] : containers_)
      if (container.info.sandbox_id == id) groups.push_back(container_cgroup(config, container_id));
  }
  for (const std::string& group : groups) TRY(cgroups_.kill_all(group));
  return {};
}

Status LocalRuntime::remove_sandbox(const std::string& id) {
  TRY(stop_sandbox(id));
  std::vector<std::string> ids;
  SandboxConfig config;
  {
    std::lock_guard lock(mutex_);
    auto it = sandboxes_.find(id);
    if (it == sandboxes_.end()) return {};
    config = it->second.info.config;
    for (auto& [container_id, container] : containers_)
      if (container.info.sandbox_id == id) ids.push_back(container_id);
  }
  for (const std::string& container_id : ids) TRY(remove_container(container_id));
  if (owns_cgroup(id, config)) TRY(release_pod(config));
  TRY(os::remove_tree(sandbox_data(id)));
  std::lock_guard lock(mutex_);
  sandboxes_.erase(id);
  return {};
}

std::vector<SandboxInfo> LocalRuntime::list_sandboxes() {
  std::lock_guard lock(mutex_);
  std::vector<SandboxInfo> out;
  for (const auto& [id, s] : sandboxes_) out.push_back(s.info);
  return out;
}

Result<Stats> LocalRuntime::pod_stats(const std::string& id) {
  SandboxInfo info = TRY(sandbox(id));
  os::CgroupStats s = TRY(cgroups_.stats(pod_cgroup(info.config)));
  return Stats{s.cpu_usage_ns, s.memory_usage_bytes, s.memory_working_set_bytes, s.memory_rss_bytes,
               clock_.now(),   s.cpu_periods,        s.cpu_throttled_periods,    s.pids};
}

}  // namespace skerry::runtime
