#include "node/runtime/user_namespace.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <set>

#include "lib/os/files.h"
#include "lib/os/mounts.h"

namespace skerry::runtime {
namespace {

bool enter_namespace_at(const std::string& path) {
  const os::Fd fd(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  return fd && setns(fd.get(), 0) == 0;
}

bool become_root_in(const std::string& path) {
  return enter_namespace_at(path) && setresgid(0, 0, 0) == 0 && setresuid(0, 0, 0) == 0;
}

// A child does `prepare`, and lives while `use` has its directory in /proc.
template <class Prepare, class Use>
Status with_child(const char* what, Prepare prepare, Use use) {
  const pid_t pid = fork();
  if (pid < 0) return errno_error("fork", errno);
  if (pid == 0) {
    if (!prepare()) _exit(errno);
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    for (;;) raise(SIGSTOP);
  }
  int status = 0;
  if (waitpid(pid, &status, WUNTRACED) != pid || !WIFSTOPPED(status)) return errno_error(what, WEXITSTATUS(status));
  Status used = use("/proc/" + std::to_string(pid));
  kill(pid, SIGKILL);
  waitpid(pid, nullptr, 0);
  return used;
}

}  // namespace

bool bring_bundle_in_reach(const std::string& bundle) {
  return unshare(CLONE_NEWNS) == 0 && ::mount(nullptr, "/", nullptr, MS_SLAVE | MS_REC, nullptr) == 0 &&
         os::bind_mount(bundle, kBundleInReach, /*recursive=*/true);
}

Result<uint32_t> take_user_range(UserRanges& ranges, const std::string& pod_uid) {
  if (const auto it = ranges.find(pod_uid); it != ranges.end()) return it->second;
  std::set<uint32_t> taken;
  for (auto& [uid, first] : ranges) taken.insert(first);
  for (uint32_t i = 0; i < kPodRanges; ++i)
    if (const uint32_t first = kFirstPodId + i * kIdsOfPod; !taken.contains(first)) return ranges[pod_uid] = first;
  return internal_error("could not find an empty slot to allocate a user namespace");
}

Status make_user_namespace(uint32_t first_id, const std::string& path) {
  const auto map_and_bind = [&](const std::string& child) -> Status {
    for (const char* map : {"/uid_map", "/gid_map"})
      TRY(os::write_existing(child + map, "0 " + std::to_string(first_id) + " " + std::to_string(kIdsOfPod)));
    TRY(os::write_file_atomic(path, "", 0600, os::Durability::kProcess));
    return os::bind_mount(child + "/ns/user", path);
  };
  const auto create = [] { return unshare(CLONE_NEWUSER) == 0; };
  return with_child("create the pod's user namespace", create, map_and_bind);
}

Status enter_namespaces_owned_by(const std::string& path) {
  const auto create = [&] { return become_root_in(path) && unshare(CLONE_NEWNET | CLONE_NEWUTS | CLONE_NEWIPC) == 0; };
  return with_child("create the pod's namespaces", create, [](const std::string& child) -> Status {
    for (const char* name : {"/ns/net", "/ns/uts", "/ns/ipc"})
      if (!enter_namespace_at(child + name)) return errno_error("enter the pod's namespaces", errno);
    return {};
  });
}

pid_t fork_first_process_in(const std::string& path) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return -1;
  os::Fd from(ends[0]), to(ends[1]);
  pid_t first = -1;
  const pid_t between = fork();
  if (between == 0) {
    if (become_root_in(path))
      first = static_cast<pid_t>(
          syscall(SYS_clone, CLONE_NEWPID | CLONE_PARENT | SIGCHLD, nullptr, nullptr, nullptr, nullptr));
    if (first == 0) return 0;
    _exit(write(to.get(), &first, sizeof first) < 0);
  }
  to.reset();
  if (between > 0) waitpid(between, nullptr, 0);
  return read(from.get(), &first, sizeof first) == sizeof first ? first : -1;
}

Status mount_with_mapped_ids(const std::string& source, const std::string& target, const std::string& path) {
  const os::Fd users(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!users) return errno_error("open " + path, errno);
  const os::Fd tree(open_tree(AT_FDCWD, source.c_str(), OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE));
  if (!tree) return errno_error("open " + source, errno);
  mount_attr attributes{};
  attributes.attr_set = MOUNT_ATTR_IDMAP;
  attributes.userns_fd = static_cast<uint64_t>(users.get());
  attributes.propagation = MS_SLAVE;  // or unmounting the copy would unmount what is below the source
  if (mount_setattr(tree.get(), "", AT_EMPTY_PATH | AT_RECURSIVE, &attributes, sizeof attributes) != 0)
    return errno_error("hostUsers: false needs idmapped mounts, which the file system of " + source + " lacks", errno);
  if (move_mount(tree.get(), "", AT_FDCWD, target.c_str(), MOVE_MOUNT_F_EMPTY_PATH) != 0)
    return errno_error("mount " + source + " at " + target, errno);
  return {};
}

}  // namespace skerry::runtime
