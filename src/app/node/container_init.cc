#include "app/node/container_init.h"

#include <linux/capability.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <iostream>

#include "app/config/layout_settings.h"
#include "app/config/options.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/mounts.h"
#include "lib/os/process.h"
#include "lib/os/signals.h"
#include "lib/os/sysinfo.h"

namespace skerry::app {
namespace {

constexpr const char* kInitDir = "/run/skerry-init";
constexpr const char* kStoppingFile = "/run/skerry-init/stopping";
constexpr int kEvacuationAttempts = 100;

bool is_in_user_namespace() {
  const auto map = os::read_file("/proc/self/uid_map");
  return map && !trim(*map).ends_with(" 4294967295");
}

Status check_privileges() {
  // With added capabilities alone, /proc/sys and the cgroups stay read-only.
  const bool is_privileged =
      (os::own_capabilities() >> CAP_SYS_ADMIN & 1) != 0 && ::access("/proc/sys/net/ipv4/ip_forward", W_OK) == 0;
  if (is_privileged && !is_in_user_namespace()) return {};
  return Error(Reason::kForbidden,
               "this container lacks the privileges to run pods. Create it as root with --privileged, or give it the "
               "command `server --disable-agent` for a control plane without a node");
}

// Otherwise pods could escape the container's limits, and two containers could share the cgroups of their pods.
Status check_cgroup_namespace() {
  const std::string membership = TRY(os::read_file("/proc/self/cgroup"));
  const auto is_root = [](std::string_view line) { return line.ends_with(":/"); };
  if (std::ranges::all_of(split(trim(membership), '\n'), is_root)) return {};
  return Error(Reason::kBadRequest, "this container shares the host's cgroups. Create it with --cgroupns=private");
}

// In cgroup v2, a cgroup that has processes cannot delegate controllers. Only the host's root cgroup is exempt.
Status evacuate_root_cgroup() {
  const std::string root = "/sys/fs/cgroup";
  const std::string available = os::read_file(root + "/cgroup.controllers").value_or("");
  if (trim(available).empty()) return {};
  std::string request;
  for (const std::string_view controller : split(trim(available), ' ')) request += "+" + std::string(controller) + " ";
  TRY(os::make_dirs(root + "/init"));
  // Until the controllers are delegated, the engine's `exec` can add processes. These can also exit before they move.
  for (int attempt = 1;; ++attempt) {
    const std::string processes = TRY(os::read_file(root + "/cgroup.procs"));
    for (const std::string_view pid : split(trim(processes), '\n'))
      (void)os::write_existing(root + "/init/cgroup.procs", pid);
    Status delegated = os::write_existing(root + "/cgroup.subtree_control", request);
    if (delegated || attempt == kEvacuationAttempts) return delegated;
    ::usleep(50'000);
  }
}

Status mount_new(const std::string& type, const std::string& directory, const std::string& options) {
  TRY(os::make_dirs(directory));
  return os::mount_at(type, directory, type, MS_NOSUID, options);
}

// A node learns from the boot ID that the processes, mounts and sysctls which it has recorded are gone.
Status renew_boot_id() {
  const std::string file = std::string(kInitDir) + "/boot_id";
  const std::string boot_id = TRY(os::read_file("/proc/sys/kernel/random/uuid"));
  TRY(os::write_file_atomic(file, boot_id, 0444));
  TRY(os::bind_mount(file, "/proc/sys/kernel/random/boot_id"));
  // The kernel lets a pod in a user namespace mount procfs only if an instance without covered files exists.
  return mount_new("proc", std::string(kInitDir) + "/proc", "");
}

Status prepare_container(const std::string& run_dir) {
  TRY(check_privileges());
  TRY(check_cgroup_namespace());
  TRY(evacuate_root_cgroup());
  // A container's /run survives a restart, unlike a host's.
  TRY(mount_new("tmpfs", kInitDir, "mode=700"));
  TRY(mount_new("tmpfs", run_dir, "mode=711"));
  TRY(renew_boot_id());
  return os::mount_at("", "/", "", MS_SHARED | MS_REC, "");  // Volumes with mountPropagation need it.
}

void print_error(const Error& error) { std::cerr << "skerry: " << error.message << "\n"; }

// This needs its own process: in the node's, waitpid(-1) would take the exit codes that other threads wait for.
int supervise(pid_t node, const sigset_t& signals) {
  for (;;) {
    const int received = ::sigwaitinfo(&signals, nullptr);
    if (received == SIGTERM || received == SIGINT) {
      if (const Status marked = os::write_file_atomic(kStoppingFile, ""); !marked) print_error(marked.error());
    }
    if (received > 0 && received != SIGCHLD) ::kill(node, received);
    int status = 0;
    for (pid_t exited = 0; (exited = ::waitpid(-1, &status, WNOHANG)) > 0;)
      if (exited == node) return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  }
}

// Returns nothing if the command starts no node.
std::optional<std::string> run_dir_of_node(const std::vector<std::string>& args) {
  if (args.empty() || (args[0] != "server" && args[0] != "agent")) return std::nullopt;
  if (std::ranges::count(args, "--help") + std::ranges::count(args, "-h") > 0) return std::nullopt;
  Options options(all_options());
  (void)options.load({args.begin() + 1, args.end()}, process_environment());  // The command reports bad settings.
  if (args[0] == "server" && options.flag("disable-agent")) return std::nullopt;
  return layout_of(options).run_dir;
}

}  // namespace

std::optional<int> run_container_init(const std::vector<std::string>& args) {
  // A node executes itself again under the same name, for example when its hub changes its settings.
  if (os::is_mount_point(kInitDir)) return std::nullopt;
  const std::optional<std::string> run_dir = run_dir_of_node(args);
  if (!run_dir) return std::nullopt;
  // The kernel drops a signal for PID 1 unless it is blocked or handled.
  sigset_t signals = os::stop_signals();
  sigaddset(&signals, SIGCHLD);
  sigset_t inherited{};
  ::pthread_sigmask(SIG_BLOCK, &signals, &inherited);
  if (const Status prepared = prepare_container(*run_dir); !prepared) {
    print_error(prepared.error());
    return 1;
  }
  const pid_t node = ::fork();
  if (node < 0) {
    print_error(errno_error("cannot start the node", errno));
    return 1;
  }
  if (node > 0) return supervise(node, signals);
  ::setsid();  // Ctrl-C must reach the init process first, so that the node stops its pods.
  ::pthread_sigmask(SIG_SETMASK, &inherited, nullptr);
  return std::nullopt;
}

bool is_container_stopping() { return os::exists(kStoppingFile); }

}  // namespace skerry::app
