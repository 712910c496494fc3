#include "lib/os/privileges.h"

#include <linux/capability.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>

namespace skerry::os {

namespace {

constexpr id_t kNobody = 65534;

Status set_capabilities(uint64_t wanted) {
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  __user_cap_data_struct data[2] = {};
  if (syscall(SYS_capget, &header, data) != 0) return errno_error("capget", errno);
  for (int i = 0; i < 2; ++i) {
    const auto part = static_cast<uint32_t>(wanted >> (32 * i));
    data[i].permitted &= part;
    data[i].effective = data[i].permitted;
    data[i].inheritable = 0;
  }
  return syscall(SYS_capset, &header, data) == 0 ? Status() : errno_error("capset", errno);
}

// After a raw clone(), libc's wrappers would wait for the parent's other threads, which this process does not have.
Status become_nobody() {
#ifdef SYS_setresuid32
  constexpr long kSetGroups = SYS_setgroups32, kSetGids = SYS_setresgid32, kSetUids = SYS_setresuid32;
#else
  constexpr long kSetGroups = SYS_setgroups, kSetGids = SYS_setresgid, kSetUids = SYS_setresuid;
#endif
  if (syscall(kSetGroups, 0, nullptr) != 0 || syscall(kSetGids, kNobody, kNobody, kNobody) != 0 ||
      syscall(kSetUids, kNobody, kNobody, kNobody) != 0)
    return errno_error("become nobody", errno);
  return {};
}

// What no program that is executed from now on can get.
Status give_up_all_but(uint64_t wanted) {
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return errno_error("no_new_privs", errno);
  for (int c = 0; c < 64; ++c) {
    const int has = prctl(PR_CAPBSET_READ, c);
    if (has < 0) break;  // the kernel has no more
    // Who is not root may not, and has no use of them.
    if (has == 1 && !(wanted >> c & 1) && prctl(PR_CAPBSET_DROP, c) != 0 && errno != EPERM)
      return errno_error("drop capability " + std::to_string(c), errno);
  }
  return {};
}

}  // namespace

void protect_process() {
  umask(022);
  prctl(PR_SET_DUMPABLE, 0);
}

Status keep_capabilities(std::initializer_list<int> capabilities) {
  uint64_t wanted = 0;
  for (int c : capabilities) wanted |= 1ull << c;
  TRY(set_capabilities(wanted | 1ull << CAP_SETPCAP));  // A change of user has made it ineffective.
  TRY(give_up_all_but(wanted));
  return set_capabilities(wanted);
}

Status leave_everything() {
  if (unshare(CLONE_NEWNS) != 0) return errno_error("a mount namespace", errno);
  if (mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0) return errno_error("private mounts", errno);
  if (mount("none", "/proc", "tmpfs", MS_NOSUID | MS_NODEV | MS_NOEXEC | MS_RDONLY, "size=4k,mode=0555") != 0 ||
      chdir("/proc") != 0)
    return errno_error("an empty root", errno);
  if (syscall(SYS_pivot_root, ".", ".") == 0) {
    if (umount2(".", MNT_DETACH) != 0) return errno_error("leave the old root", errno);
  } else if (mount(".", "/", nullptr, MS_MOVE, nullptr) != 0 ||
             chroot(".") != 0) {  // the root of an initramfs does not pivot
    return errno_error("change the root", errno);
  }
  if (chdir("/") != 0) return errno_error("chdir", errno);
  TRY(give_up_all_but(0));
  TRY(become_nobody());
  TRY(set_capabilities(0));
  prctl(PR_SET_DUMPABLE, 0);
  return {};
}

}  // namespace skerry::os
