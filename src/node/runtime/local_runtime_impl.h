// Inside of LocalRuntime; included by local_runtime*.cc only.
#pragma once

#include <condition_variable>
#include <mutex>
#include <thread>

#include "lib/json/json.h"
#include "lib/os/cgroup.h"
#include "lib/os/fd.h"
#include "lib/os/files.h"
#include "node/runtime/local_runtime.h"
#include "node/runtime/oci_spec.h"
#include "node/runtime/seccomp_cache.h"
#include "node/runtime/shim_client.h"
#include "node/runtime/staged_mounts.h"
#include "node/runtime/user_namespace.h"

namespace skerry::runtime {

os::CgroupLimits cgroup_limits(const Resources& resources);
Resources with_memory_overhead(Resources resources, const ContainerConfig& container);

class LocalRuntime : public Runtime {
 public:
  // A guest looks at what another process may be running; see look_at_runtime().
  LocalRuntime(RuntimeOptions options, const Clock& clock, os::Cgroups cgroups, bool guest = false);
  ~LocalRuntime() override;
  Status start();  // adopts, starts the watching thread

  void on_change(ChangeHandler handler) override;
  Abilities abilities() const override;
  Result<SandboxInfo> run_sandbox(const SandboxConfig& config) override;
  Status set_sandbox_ips(const std::string& id, const std::vector<std::string>& ips) override;
  Status update_pod_resources(const std::string& id, const Resources& resources) override;
  Status limit_all_pods(const Resources& resources) override;
  Status update_container_resources(const std::string& id, const Resources& resources) override;
  std::string writable_layer(const std::string& id) override { return container_data(id) + "/upper"; }
  std::string declared_volumes(const std::string& id) override { return container_data(id) + "/volumes"; }
  Status set_deadline(const std::string& id, std::optional<MonoTime> time) override;
  std::optional<MonoTime> deadline(const std::string& id) override;
  Status stop_sandbox(const std::string& id) override;
  Status remove_sandbox(const std::string& id) override;
  std::vector<SandboxInfo> list_sandboxes() override;
  Result<std::string> create_container(const std::string& sandbox_id, const ContainerConfig& config) override;
  using Runtime::start_container;
  Status start_container(const std::string& id, const std::function<void()>& hold) override;
  Status signal_container(const std::string& id) override;
  Status stop_container(const std::string& id, std::chrono::milliseconds grace) override;
  Status remove_container(const std::string& id) override;
  std::vector<ContainerInfo> list_containers() override;
  std::vector<ContainerInfo> pod_containers(const std::string& pod_uid) override;
  Result<ContainerInfo> container(const std::string& id) override;
  Status reopen_log(const std::string& id) override;
  Result<Stats> container_stats(const std::string& id) override;
  std::string freezer_of(const std::string& cgroup_parent) const override;
  Result<Stats> pod_stats(const std::string& sandbox_id) override;
  Result<ExecResult> exec_sync(const std::string& id, const std::vector<std::string>& command,
                               std::chrono::milliseconds timeout) override;
  Result<std::unique_ptr<Session>> exec(const std::string& id, const std::vector<std::string>& command, bool in,
                                        bool out, bool err, bool tty, TerminalSize size) override;
  Result<std::unique_ptr<Session>> attach(const std::string& id, bool in, bool out, bool err) override;
  Result<int> dial(const std::string& sandbox_id, uint16_t port) override;
  Status checkpoint_container(const std::string& id, const std::string& archive, milliseconds timeout) override;
  Result<ImageInfo> pull_image(const std::string& reference, const std::vector<RegistryAuth>& auths) override;
  Result<ImageInfo> pull_image_if_allowed(const std::string& reference,
                                          const std::vector<RegistryAuth>& auths) override;
  Result<std::optional<ImageInfo>> find_image(const std::string& reference) override;
  std::vector<ImageInfo> list_images() override;
  Result<ImageContent> image_content(const std::string& id) override;
  Status remove_image(const std::string& reference) override;
  bool can_pull_again(const ImageInfo& image) override;
  Result<std::string> find_image_damage(const std::string& id, bool again, const std::function<bool()>& stop) override {
    return images_->find_damage(id, again, stop);
  }
  std::set<std::string> containers_of_replaced_layers() override;
  Status pin_images(const std::set<std::string>& ids) override { return images_->pin(ids); }
  Result<std::vector<ImageInfo>> import_images(const std::string& archive_path) override;

 protected:
  // A derived class calls it in its destructor, because the thread calls virtual functions.
  void stop_watching();

 private:
  struct Sandbox {
    SandboxInfo info;
    int32_t shim_pid = 0, init_pid = 0;
    uint64_t shim_start = 0;  // process start time, so that another process of that number is not taken for it
    std::string boot_id;
    os::Fd subscription;     // of the watching thread, while the shim lives
    uint64_t watch_key = 0;  // in watched_
  };
  struct Container {
    ContainerInfo info;
    std::vector<std::string> layers;  // held
    std::string missing_program;      // See Spec.
    std::string uncached_seccomp;     // See Spec.
  };
  struct ExecStart {
    os::Fd connection;
    ShimMessage answer;
  };

  // Paths.
  std::string sandbox_run(const std::string& id) const { return options_.run_dir + "/s/" + id.substr(0, 16); }
  std::string socket_path(const std::string& id) const { return sandbox_run(id) + "/sock"; }
  std::string users_path(const std::string& id) const { return sandbox_run(id) + "/users"; }
  std::string cgroup_path(const std::string& group) const { return root_cgroup(options_.instance) + "/" + group; }
  std::string sandbox_data(const std::string& id) const { return options_.data_dir + "/sandboxes/" + id; }
  std::string bundle(const std::string& id) const { return options_.run_dir + "/c/" + id.substr(0, 16); }
  std::string crun_state(const std::string& id) const { return options_.run_dir + "/crun/" + id; }
  std::string container_data(const std::string& id) const { return options_.data_dir + "/containers/" + id; }
  static std::string pod_cgroup(const SandboxConfig& config);
  static std::string container_cgroup(const SandboxConfig& config, const std::string& id) {
    return pod_cgroup(config) + "/" + id;
  }

  Result<Sandbox*> find_sandbox_locked(const std::string& id);
  Result<Container*> find_container_locked(const std::string& id);
  Result<SandboxInfo> sandbox(const std::string& id);
  Status save_sandbox_locked(const Sandbox& sandbox, os::Durability durability = os::Durability::kProcess);
  Status choose_isolation(SandboxConfig& config);
  Status release_pod(const SandboxConfig& config);  // what its attempts have shared
  Status limit_pod(const SandboxConfig& config, const os::CgroupLimits& limits);
  void weigh_class_locked(const SandboxConfig& member);
  Status start_sandbox(Sandbox& sandbox);
  Status open_subscription(Sandbox& sandbox);
  Status watch_locked(Sandbox& sandbox);
  void unwatch_locked(Sandbox& sandbox);
  void release_sandbox(const Sandbox& sandbox);  // namespaces, mounts, shim
  bool owns_cgroup(const std::string& id, const SandboxConfig& config);
  Status kill_processes(const std::string& id, const SandboxConfig& config);
  Status mount_rootfs(const std::string& id, const std::vector<std::string>& lower, uint32_t first_id,
                      StagedMounts& staged);
  Result<std::string> mount_image(Container& container, const Mount& mount, StagedMounts& staged);
  Result<Spec> make_bundle(Container& container, const SandboxConfig& sandbox, const std::string& image_id,
                           const ImageConfig& image, const std::string& pid_namespace);
  Result<Spec> make_spec_of_form(const SpecInput& input, const std::string& sandbox_id);
  std::string raw_process_path(const std::string& id) const { return bundle(id) + "/process.json"; }
  void wait_for_raw_launcher(const std::string& id);
  Result<int> dial_guest(const SandboxInfo& sandbox, uint16_t port);
  // Returns the start time that the shim has recorded.
  Result<WallTime> start_in_shim(const SandboxInfo& sandbox, const ContainerInfo& info,
                                 const std::function<void()>& hold);
  void ended_locked(Container& container, int code, bool oom, int64_t started_ns, int64_t finished_ns);
  bool wait_ended(const std::string& id, std::chrono::milliseconds timeout);
  void tidy_container(const ContainerInfo& info, const SandboxConfig& sandbox);
  bool load_exit(Container& container) const;
  Result<ExecStart> start_exec(const std::string& id, const std::vector<std::string>& command, const std::string& flags,
                               const std::vector<int>& fds, TerminalSize size = {});

  // Adoption.
  void load_sandbox(const std::string& id, const std::string& boot);
  void load_container(const std::string& id);
  void adopt(Sandbox& sandbox);
  void sweep();

  // The watching thread.
  void watch(std::stop_token stop);
  void handle_event(const std::string& sandbox_id);
  void shim_lost(const std::string& sandbox_id);
  void notify(const std::string& pod_uid);

  const RuntimeOptions options_;
  const bool guest_;
  const Clock& clock_;
  RegistriesFile registries_;
  SystemRandom random_;
  const os::Cgroups cgroups_;
  const uint64_t capabilities_;
  const bool memory_limits_;
  const bool mount_fix_;  // see OciCommand
  SeccompCache seccomp_cache_;
  std::unique_ptr<ImageStore> images_;
  std::mutex checkpoint_turn_;

  std::mutex mutex_;  // guards all below
  std::condition_variable changed_;
  std::map<std::string, Sandbox> sandboxes_;
  std::map<std::string, Container> containers_;
  UserRanges user_ranges_;  // kept in the records of sandboxes
  uint64_t next_exec_ = 0;

  // Held while the handler runs, so that its owner may be destroyed once on_change() has replaced it.
  std::mutex handler_mutex_;
  ChangeHandler handler_;

  os::Fd epoll_, wake_;
  std::map<uint64_t, std::string> watched_;  // epoll key -> sandbox; guarded by mutex_
  uint64_t next_watch_ = 1;
  std::jthread watcher_;
};

}  // namespace skerry::runtime
