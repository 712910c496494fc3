#include "node/runtime/shim_oci_runtime.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <unistd.h>

#include <algorithm>

#include "lib/os/fd.h"
#include "lib/os/files.h"
#include "node/runtime/user_namespace.h"

namespace skerry::runtime {
namespace {

// crun would leave the process the shim's score, and the kernel would kill all other pods before it.
void copy_oom_score(pid_t from) {
  const auto score = os::read_file("/proc/" + std::to_string(from) + "/oom_score_adj", 16);
  (void)os::write_existing("/proc/self/oom_score_adj", score ? *score : "1000");
}

// crun refuses a hybrid layout whose v2 part has controllers. It need not see that part: it manages no cgroups here.
bool hide_unified_cgroups() {
  if (unshare(CLONE_NEWNS) != 0 || ::mount(nullptr, "/sys/fs/cgroup", nullptr, MS_SLAVE | MS_REC, nullptr) != 0)
    return false;
  umount2("/sys/fs/cgroup/unified", MNT_DETACH);
  return true;
}

void keep_only_streams(const ShimArguments& args, const std::array<int, 3>& fds) {
  const int null = open("/dev/null", O_RDWR);
  for (int fd : fds)  // or the pod could not open /dev/stdout
    if (fd >= 0 && !args.users.empty()) (void)!fchown(fd, args.first_id, args.first_id);
  const int base = std::max(null, std::ranges::max(fds));
  for (int i = 0; i < 3; ++i) dup2(fds[i] >= 0 ? fds[i] : null, base + 1 + i);
  for (int i = 0; i < 3; ++i) dup2(base + 1 + i, i);
  close_range(3, ~0U, 0);
}

void reset_signal_handling() {
  for (int number = 1; number < 32; ++number) signal(number, SIG_DFL);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
}

// So that no container can overwrite it, crun executes itself again from a detached, read-only mount. Starting it from
// such a mount saves that exec. Returns if it fails, as it does before Linux 5.12.
void execute_from_read_only_mount(char* const* argv, char* const* env) {
  const os::Fd file(open_tree(AT_FDCWD, argv[0], OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC));
  mount_attr attributes{};
  attributes.attr_set = MOUNT_ATTR_RDONLY;
  if (file && mount_setattr(file.get(), "", AT_EMPTY_PATH, &attributes, sizeof attributes) == 0)
    fexecve(file.get(), argv, env);
}

[[noreturn]] void execute_oci_runtime(const ShimArguments& args, const std::vector<std::string>& arguments) {
  std::vector<std::string> words = {args.crun, "--root", args.crun_root};
  if (!args.other_runtime) words.emplace_back("--cgroup-manager=disabled");
  words.insert(words.end(), arguments.begin(), arguments.end());
  std::vector<char*> argv(words.size() + 1);
  std::ranges::transform(words, argv.begin(), [](std::string& word) { return word.data(); });
  char path[] = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
  char* env[] = {path, nullptr};
  if (!args.other_runtime) execute_from_read_only_mount(argv.data(), env);
  execve(args.crun.c_str(), argv.data(), env);
  _exit(127);
}

}  // namespace

pid_t start_oci_runtime(const ShimArguments& args, const OciCommand& command) {
  if (const pid_t pid = fork(); pid != 0) return pid;
  if (command.beside > 0) copy_oom_score(command.beside);
  for (const std::string& file : command.procs_files)
    if (!os::write_existing(file, "0")) _exit(kExitNoCgroup);
  if (command.mount_fix && !hide_unified_cgroups()) _exit(kExitNoCgroup);
  if (!args.users.empty() && !command.new_bundle.empty() && !bring_bundle_in_reach(command.new_bundle))
    _exit(kExitNoBundle);
  keep_only_streams(args, command.streams);
  reset_signal_handling();
  execute_oci_runtime(args, command.arguments);
}

bool start_through_fifo(const ShimArguments& args, const std::string& container) {
  const std::string path = args.crun_root + "/" + container + "/exec.fifo";
  const os::Fd fifo(open(path.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC));
  // crun takes a container without the FIFO as started.
  return fifo && unlink(path.c_str()) == 0 && write(fifo.get(), "", 1) == 1;
}

}  // namespace skerry::runtime
