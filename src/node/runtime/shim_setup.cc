#include "node/runtime/shim_setup.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/netns.h"
#include "lib/os/privileges.h"
#include "node/runtime/user_namespace.h"

namespace skerry::runtime {
namespace {

void create_pod_namespaces(const ShimArguments& args) {
  int flags =
      (args.netns.empty() ? 0 : CLONE_NEWNET) | (args.new_uts ? CLONE_NEWUTS : 0) | (args.new_ipc ? CLONE_NEWIPC : 0);
  if (!args.users.empty()) {
    if (Status made = make_user_namespace(args.first_id, args.users); !made) fail_shim_start(made.error().message);
    if (Status entered = enter_namespaces_owned_by(args.users); !entered) fail_shim_start(entered.error().message);
  } else if (flags && unshare(flags) != 0) {
    fail_shim_start(std::string("create the pod's namespaces: ") + strerror(errno));
  }
  if (args.new_uts && !args.hostname.empty() && sethostname(args.hostname.data(), args.hostname.size()) != 0)
    fail_shim_start("set the host name \"" + args.hostname + "\": " + strerror(errno));
  if (!args.netns.empty()) {
    if (Status up = os::set_loopback_up(); !up) fail_shim_start(up.error().message);
    if (Status pinned = os::pin_network_namespace(args.netns); !pinned) fail_shim_start(pinned.error().message);
  }
}

void write_pod_sysctls(const ShimArguments& args) {
  for (const std::string& setting : args.sysctls) {
    const bool optional = setting.starts_with('-');
    const std::string sysctl = setting.substr(optional ? 1 : 0);
    size_t equals = sysctl.find('=');
    // Those of an IPC namespace are for the root of its user namespace alone.
    const bool as_pod = !args.users.empty() && !sysctl.starts_with("net/") && seteuid(args.first_id) == 0;
    Status written = os::write_existing("/proc/sys/" + sysctl.substr(0, equals), sysctl.substr(equals + 1));
    if (as_pod && seteuid(0) != 0) fail_shim_start("become root again");
    if (!written && !optional) fail_shim_start("set sysctl " + sysctl + ": " + written.error().message);
  }
}

}  // namespace

void fail_shim_start(const std::string& message) {
  (void)os::write_all(2, message);
  _exit(1);
}

ShimArguments parse_shim_arguments(int argc, char** argv) {
  ShimArguments a;
  for (int i = 2; i < argc; ++i) {
    std::string_view arg = argv[i];
    size_t equals = arg.find('=');
    std::string_view name = arg.substr(0, equals);
    std::string value(equals == std::string_view::npos ? std::string_view() : arg.substr(equals + 1));
    if (name == "crun") a.crun = value;
    else if (name == "crun-root") a.crun_root = value;
    else if (name == "socket") a.socket = value;
    else if (name == "netns") a.netns = value;
    else if (name == "hostname") a.hostname = value;
    else if (name == "users") a.users = value;
    else if (name == "first-id") a.first_id = static_cast<uint32_t>(parse_int(value).value_or(0));
    else if (name == "other-runtime") a.other_runtime = true;
    else if (name == "uts") a.new_uts = true;
    else if (name == "ipc") a.new_ipc = true;
    else if (name == "share-pid") a.share_pid = true;
    else if (name == "sysctl") a.sysctls.push_back(value);
    else if (name == "procs") a.procs_files.push_back(value);
    else fail_shim_start("skerry shim is started by skerry itself");
  }
  if (a.crun.empty() || a.socket.empty()) fail_shim_start("skerry shim is started by skerry itself");
  return a;
}

void enter_pod(const ShimArguments& args) {
  os::protect_process();
  if (chdir("/") != 0 || setsid() < 0) {
  }
  for (const std::string& file : args.procs_files) (void)os::write_existing(file, "0");
  create_pod_namespaces(args);
  write_pod_sysctls(args);
}

void detach_shim() {
  pid_t pid = fork();
  if (pid < 0) fail_shim_start(std::string("fork: ") + strerror(errno));
  if (pid > 0) {
    char text[16];
    int n = snprintf(text, sizeof text, "%d", pid);
    (void)os::write_all(1, {text, static_cast<size_t>(n)});
    _exit(0);
  }
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  prctl(PR_SET_NAME, "skerry-shim");
  int null = open("/dev/null", O_RDWR | O_CLOEXEC);
  for (int fd = 0; fd < 3; ++fd) dup2(null, fd);
  close(null);
  signal(SIGPIPE, SIG_IGN);
  signal(SIGHUP, SIG_IGN);
  signal(SIGINT, SIG_IGN);
  signal(SIGTERM, SIG_IGN);
}

pid_t start_pod_init(const ShimArguments& args) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return -1;
  const os::Fd confined(ends[0]);
  os::Fd held_by_init(ends[1]);
  pid_t pid = !args.users.empty()
                  ? fork_first_process_in(args.users)
                  : static_cast<pid_t>(syscall(SYS_clone, CLONE_NEWPID | SIGCHLD, nullptr, nullptr, nullptr, nullptr));
  if (pid != 0) {
    held_by_init.reset();
    char none = 0;
    TEMP_FAILURE_RETRY(read(confined.get(), &none, 1));
    return pid;
  }
  prctl(PR_SET_NAME, "skerry-init");
  // The pod's containers see it as process 1, and with SYS_PTRACE they could go to the host's files through its root.
  if (!os::leave_everything()) _exit(1);
  prctl(PR_SET_PDEATHSIG, SIGKILL);  // after the change of user, which clears it
  close_range(3, ~0U, 0);
  held_by_init.reset();  // Linux before 5.9 has no close_range.
  signal(SIGCHLD, SIG_DFL);
  sigset_t child;
  sigemptyset(&child);
  sigaddset(&child, SIGCHLD);
  for (;;) {
    int signal_number;
    sigwait(&child, &signal_number);
    while (waitpid(-1, nullptr, WNOHANG) > 0) {
    }
  }
}

}  // namespace skerry::runtime
