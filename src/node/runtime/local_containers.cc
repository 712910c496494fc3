// LocalRuntime: containers.
#include <signal.h>
#include <sys/stat.h>

#include <cerrno>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/mounts.h"
#include "node/runtime/exit_record.h"
#include "node/runtime/local_runtime_impl.h"
#include "node/runtime/oci_spec.h"
#include "node/runtime/raw_program.h"
#include "node/runtime/reference.h"
#include "node/runtime/signals.h"
#include "node/runtime/state_json.h"

namespace skerry::runtime {

namespace {

os::CgroupLimits container_limits(const Resources& r) {
  os::CgroupLimits limits = cgroup_limits(r);
  limits.oom_group = true;
  return limits;
}

// The IDs that the names and defaults of the image have been resolved to.
void resolve_user_from(const Json& oci_user, User& user) {
  user.uid = json::integer(oci_user, "uid");
  user.gid = json::integer(oci_user, "gid");
  user.supplemental_groups.clear();
  for (const Json& gid : json::list_of(oci_user, "additionalGids"))
    user.supplemental_groups.push_back(gid.get<int64_t>());
}

}  // namespace

Result<LocalRuntime::Container*> LocalRuntime::find_container_locked(const std::string& id) {
  auto it = containers_.find(id);
  if (it == containers_.end()) return Error(Reason::kNotFound, "no container " + id);
  return &it->second;
}

Result<std::string> LocalRuntime::create_container(const std::string& sandbox_id, const ContainerConfig& config) {
  SandboxConfig sandbox_config;
  std::string pid_namespace;
  {
    std::lock_guard lock(mutex_);
    Sandbox* s = TRY(find_sandbox_locked(sandbox_id));
    if (s->info.state != SandboxState::kReady)
      return Error(Reason::kConflict, "sandbox " + sandbox_id + " is not ready");
    sandbox_config = s->info.config;
    if (s->init_pid > 0) pid_namespace = "/proc/" + std::to_string(s->init_pid) + "/ns/pid";
    if (config.target_pid_container) {
      const Container* target = nullptr;
      for (const auto& [id, c] : containers_)
        if (c.info.sandbox_id == sandbox_id && c.info.config.name == *config.target_pid_container &&
            c.info.state == ContainerState::kRunning)
          target = &c;
      if (!target)
        return Error(Reason::kNotFound, "target container \"" + *config.target_pid_container + "\" is not running");
      pid_namespace = "/proc/" + std::to_string(target->info.pid) + "/ns/pid";
    }
  }
  const bool has_image = config.form == ContainerForm::kContainer || !config.image_ref.empty();
  const std::optional<ImageInfo> image = has_image ? images_->find(config.image_ref) : ImageInfo{};
  if (!image) return Error(Reason::kNotFound, "image " + config.image_ref + " is not present");
  ImageConfig image_config;
  std::vector<std::string> layers;
  if (has_image) layers = images_->with_copies(TRY(images_->layers(image->id)));
  // A machine's image is only its disk.
  if (has_image && config.form != ContainerForm::kVirtualMachine) image_config = TRY(images_->config(image->id));

  Container c;
  c.info.id = hex_encode(random_.bytes(32));
  c.info.sandbox_id = sandbox_id;
  c.info.config = config;
  if (c.info.config.stop_signal.empty()) c.info.config.stop_signal = image_config.stop_signal;
  c.info.created_at = clock_.now();
  c.info.image_id = image->repo_digests.empty() ? image->id : image->repo_digests[0];
  // One image may have come from several repositories: the one that the pod named.
  if (auto named = parse_reference(config.image_name))
    for (auto& d : image->repo_digests)
      if (starts_with(d, named->name() + "@")) c.info.image_id = d;
  c.layers = layers;
  images_->hold(layers);
  const std::string& id = c.info.id;
  std::string group = container_cgroup(sandbox_config, id);
  auto work = [&]() -> Status {
    TRY(os::make_dirs(container_data(id), 0700));
    Spec spec = TRY(make_bundle(c, sandbox_config, image->id, image_config, pid_namespace));
    const bool is_raw = config.form == ContainerForm::kRawProgram;
    resolve_user_from(json::find(is_raw ? spec.raw_process : spec.config["process"], "user"), c.info.config.user);
    c.missing_program = spec.missing_program;
    c.uncached_seccomp = spec.uncached_seccomp;
    if (is_raw)
      TRY(os::write_file_atomic(raw_process_path(id), json::dump({{"process", spec.raw_process}}), 0600,
                                os::Durability::kProcess));
    TRY(cgroups_.create(group));
    if (Status allowed = cgroups_.allow_devices(group, spec.device_rules); !allowed) {
      // A kernel without the device controller: MKNOD would reach every device, so this is an error unless privileged.
      if (!config.privileged) return allowed;
    }
    TRY(os::write_file_atomic(bundle(id) + "/config.json", json::dump(spec.config), 0600, os::Durability::kProcess));
    Json state = {{"id", id},
                  {"sandbox", sandbox_id},
                  {"config", to_json(c.info.config)},
                  {"imageId", c.info.image_id},
                  {"createdNs", to_ns(c.info.created_at)},
                  {"layers", c.layers}};
    prepare_for_exit(container_data(id), sandbox_data(sandbox_id) + "/sandbox.json");
    return write_record(container_data(id) + "/state.json", state);
  };
  if (Status done = work(); !done) {
    tidy_container(c.info, sandbox_config);
    (void)os::remove_tree(container_data(id));
    images_->release(c.layers);
    return done.error();
  }
  std::lock_guard lock(mutex_);
  containers_[id] = c;
  return id;
}

Result<WallTime> LocalRuntime::start_in_shim(const SandboxInfo& sandbox, const ContainerInfo& info,
                                             const std::function<void()>& hold) {
  const ContainerConfig& config = info.config;
  std::string log;
  if (!config.log_path.empty() && !sandbox.config.log_directory.empty()) {
    log = sandbox.config.log_directory + "/" + config.log_path;
    TRY(os::make_dirs(log.substr(0, log.find_last_of('/')), 0755));
  }
  std::string group = container_cgroup(sandbox.config, info.id);
  std::string flags =
      std::string(config.stdin_open ? "i" : "") + (config.stdin_once ? "1" : "") + (config.tty ? "t" : "");
  if (sandbox.config.program.empty() && config.hooks.empty()) flags += 'f';
  std::vector<std::string> fields = {info.id,
                                     bundle(info.id),
                                     container_data(info.id),
                                     log,
                                     cgroups_.oom_file(group),
                                     flags,
                                     mount_fix_ && sandbox.config.program.empty() ? "1" : ""};
  for (std::string& file : cgroups_.procs_files(group)) fields.push_back(std::move(file));
  ShimClient shim(socket_path(sandbox.id));
  ShimMessage created = TRY(shim.request(ShimOp::kCreate, fields));
  std::string uncached_seccomp;
  {
    std::lock_guard lock(mutex_);
    Container* c = TRY(find_container_locked(info.id));
    if (!created.fields.empty()) c->info.pid = static_cast<int32_t>(parse_int(created.fields[0]).value_or(0));
    uncached_seccomp = std::exchange(c->uncached_seccomp, {});
  }
  if (!uncached_seccomp.empty()) seccomp_cache_.add(uncached_seccomp, crun_state(info.id) + "/seccomp.bpf");
  // Only now: what crun itself took before is not the container's.
  Status done = cgroups_.set_limits(group, container_limits(with_memory_overhead(config.resources, config)));
  if (done && hold) hold();
  const Result<ShimMessage> started = done ? shim.request(ShimOp::kStart, {info.id}) : done.error();
  if (!started) {
    (void)shim.request(ShimOp::kKill, {info.id, std::to_string(SIGKILL)});
    (void)wait_ended(info.id, std::chrono::seconds(5));  // its exit file is then replaced by ours
    return started.error();
  }
  const int64_t started_ns = started->fields.empty() ? 0 : parse_int(started->fields[0]).value_or(0);
  return started_ns == 0 ? clock_.now() : from_ns(started_ns);
}

// Until then, a hook or a probe would run in the launcher's empty root.
void LocalRuntime::wait_for_raw_launcher(const std::string& id) {
  const std::string marker = bundle(id) + "/rootfs" + kRawLauncherMarker;
  constexpr int kMostPolls = 5000;
  for (int i = 0; i < kMostPolls && os::exists(marker); ++i)
    if (wait_ended(id, milliseconds(1))) return;
}

Status LocalRuntime::start_container(const std::string& id, const std::function<void()>& hold) {
  SandboxInfo sandbox;
  ContainerInfo info;
  std::string missing_program;
  {
    std::lock_guard lock(mutex_);
    Container* c = TRY(find_container_locked(id));
    if (c->info.state != ContainerState::kCreated)
      return Error(Reason::kConflict, "container " + id + " has been started before");
    info = c->info;
    missing_program = c->missing_program;
    sandbox = TRY(find_sandbox_locked(info.sandbox_id))->info;
  }
  // The OCI runtime notices a missing program, but cannot say why, and never sees that of a raw container.
  const bool is_raw = info.config.form == ContainerForm::kRawProgram;
  Result<WallTime> started = is_raw && !missing_program.empty() ? Error() : start_in_shim(sandbox, info, hold);
  if (!started && !missing_program.empty()) started = Error(Reason::kInvalid, missing_program);
  if (started && is_raw) wait_for_raw_launcher(id);
  std::lock_guard lock(mutex_);
  Container* c = TRY(find_container_locked(id));
  if (started) {
    if (c->info.state == ContainerState::kCreated) {
      c->info.state = ContainerState::kRunning;
      c->info.started_at = *started;
    }
    return {};
  }
  // As container engines report a container that could not start.
  c->info.state = ContainerState::kCreated;
  int64_t now = to_ns(clock_.now());
  ended_locked(*c, 128, false, now, now);
  c->info.reason = "StartError";
  c->info.message = started.error().message;
  std::string record = "128 " + std::to_string(now) + " " + std::to_string(now) + " 0 StartError\n" + c->info.message;
  write_exit_record(container_data(id), record);
  return started.error();
}

bool LocalRuntime::wait_ended(const std::string& id, std::chrono::milliseconds timeout) {
  std::unique_lock lock(mutex_);
  return changed_.wait_for(lock, timeout, [&] {
    auto it = containers_.find(id);
    return it == containers_.end() || it->second.info.state == ContainerState::kExited;
  });
}

Status LocalRuntime::signal_container(const std::string& id) {
  ContainerInfo info = TRY(container(id));
  if (info.state != ContainerState::kRunning) return {};
  int number = signal_number(info.config.stop_signal).value_or(SIGTERM);
  TRY(ShimClient(socket_path(info.sandbox_id))
          .request(ShimOp::kKill, {id, std::to_string(number)}, {}, std::chrono::seconds(10)));
  return {};
}

Status LocalRuntime::stop_container(const std::string& id, std::chrono::milliseconds grace) {
  ContainerInfo info;
  SandboxConfig sandbox_config;
  {
    std::lock_guard lock(mutex_);
    auto it = containers_.find(id);
    if (it == containers_.end() || it->second.info.state == ContainerState::kExited) return {};
    info = it->second.info;
    if (auto s = sandboxes_.find(info.sandbox_id); s != sandboxes_.end()) sandbox_config = s->second.info.config;
    if (info.state == ContainerState::kCreated && info.pid == 0) {
      ended_locked(it->second, 137, false, 0, to_ns(clock_.now()));
      return {};
    }
  }
  ShimClient shim(socket_path(info.sandbox_id));
  if (grace.count() > 0) {
    int number = signal_number(info.config.stop_signal).value_or(SIGTERM);
    if (shim.request(ShimOp::kKill, {id, std::to_string(number)}) && wait_ended(id, grace)) return {};
  }
  (void)shim.request(ShimOp::kKill, {id, std::to_string(SIGKILL)});
  if (wait_ended(id, std::chrono::seconds(10))) return {};
  TRY(cgroups_.kill_all(container_cgroup(sandbox_config, id)));
  if (wait_ended(id, std::chrono::seconds(2))) return {};
  // The shim did not tell: nothing of it runs, so it has ended.
  std::lock_guard lock(mutex_);
  if (auto it = containers_.find(id); it != containers_.end() && !load_exit(it->second))
    ended_locked(it->second, 137, false, 0, to_ns(clock_.now()));
  return {};
}

// Takes away what a container has besides its record.
void LocalRuntime::tidy_container(const ContainerInfo& info, const SandboxConfig& sandbox_config) {
  std::string group = container_cgroup(sandbox_config, info.id);
  (void)cgroups_.kill_all(group);
  if (Status removed = cgroups_.remove(group); !removed) LOG_WARN("runtime", removed.error().message);
  if (!sandbox_config.program.empty()) remove_foreign_cgroups(cgroups_, cgroup_path(group));
  unstage_mounts(bundle(info.id));
  (void)os::unmount(bundle(info.id) + "/rootfs");
  (void)os::remove_tree(bundle(info.id));
  (void)os::remove_tree(crun_state(info.id));
}

Status LocalRuntime::remove_container(const std::string& id) {
  TRY(stop_container(id, std::chrono::milliseconds(0)));
  ContainerInfo info;
  SandboxConfig sandbox_config;
  std::vector<std::string> layers;
  {
    std::lock_guard lock(mutex_);
    auto it = containers_.find(id);
    if (it == containers_.end()) return {};
    info = it->second.info;
    layers = it->second.layers;
    if (auto s = sandboxes_.find(info.sandbox_id); s != sandboxes_.end()) sandbox_config = s->second.info.config;
  }
  (void)ShimClient(socket_path(info.sandbox_id)).request(ShimOp::kDelete, {id}, {}, std::chrono::seconds(5));
  tidy_container(info, sandbox_config);
  TRY(os::remove_tree(container_data(id)));
  {
    std::lock_guard lock(mutex_);
    containers_.erase(id);
  }
  images_->release(layers);
  return {};
}

std::vector<ContainerInfo> LocalRuntime::list_containers() {
  std::lock_guard lock(mutex_);
  std::vector<ContainerInfo> out;
  for (const auto& [id, c] : containers_) out.push_back(c.info);
  return out;
}

std::vector<ContainerInfo> LocalRuntime::pod_containers(const std::string& pod_uid) {
  std::lock_guard lock(mutex_);
  std::vector<ContainerInfo> out;
  for (const auto& [id, c] : containers_) {
    auto s = sandboxes_.find(c.info.sandbox_id);
    if (s != sandboxes_.end() && s->second.info.config.pod_uid == pod_uid) out.push_back(c.info);
  }
  return out;
}

std::set<std::string> LocalRuntime::containers_of_replaced_layers() {
  const std::set<std::string> replaced = images_->replaced_copies();
  std::set<std::string> found;
  std::lock_guard lock(mutex_);
  for (const auto& [id, c] : containers_)
    for (const std::string& layer : c.layers)
      if (replaced.contains(layer)) found.insert(id);
  return found;
}

Result<ContainerInfo> LocalRuntime::container(const std::string& id) {
  std::lock_guard lock(mutex_);
  Container* c = TRY(find_container_locked(id));
  if (guest_) load_exit(*c);  // nobody tells a guest
  return c->info;
}

Status LocalRuntime::reopen_log(const std::string& id) {
  ContainerInfo info = TRY(container(id));
  TRY(ShimClient(socket_path(info.sandbox_id)).request(ShimOp::kReopen, {id}));
  return {};
}

Result<Stats> LocalRuntime::container_stats(const std::string& id) {
  ContainerInfo info = TRY(container(id));
  SandboxInfo s = TRY(sandbox(info.sandbox_id));
  os::CgroupStats stats = TRY(cgroups_.stats(container_cgroup(s.config, id)));
  return Stats{stats.cpu_usage_ns, stats.memory_usage_bytes, stats.memory_working_set_bytes, stats.memory_rss_bytes,
               clock_.now(),       stats.cpu_periods,        stats.cpu_throttled_periods,    stats.pids};
}

}  // namespace skerry::runtime
