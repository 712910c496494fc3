#include "lib/os/system_call_filter.h"

#include <fcntl.h>
#include <linux/seccomp.h>
#include <linux/sockios.h>
#include <sched.h>
#include <seccomp.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <memory>

#include "lib/base/strings.h"

namespace skerry::os {
namespace {

// Each list has the names of all architectures.
constexpr std::string_view kComputingCalls =
    "read write send sendto exit exit_group brk mmap mmap2 munmap mremap mprotect madvise futex futex_time64 getrandom "
    "getpid gettid clock_gettime clock_gettime64 gettimeofday sched_yield sigaltstack rt_sigprocmask rt_sigreturn "
    "sigreturn restart_syscall";
constexpr std::string_view kServingCalls =
    "close dup dup2 dup3 readv writev poll ppoll ppoll_time64 epoll_create1 epoll_ctl epoll_wait "
    "epoll_pwait eventfd2 signalfd4 timerfd_create timerfd_settime timerfd_settime64 accept4 recv recvfrom recvmsg "
    "sendmsg shutdown getsockname getpeername getsockopt setsockopt set_robust_list rseq rt_sigaction pause time "
    "clock_nanosleep clock_nanosleep_time64 sched_getaffinity sysinfo ugetrlimit getuid getuid32 geteuid geteuid32 "
    "getgid getgid32 getegid getegid32";
constexpr std::string_view kOpenFileCalls =
    "pread64 pwrite64 lseek _llseek ftruncate ftruncate64 fsync fdatasync fallocate fadvise64 arm_fadvise64_64 fstat "
    "fstat64 fstatfs fstatfs64";

class CallFilter {
 public:
  void allow(std::string_view names) {
    for (const std::string_view name : split(names, ' ')) add(SCMP_ACT_ALLOW, name, nullptr);
  }
  // The default mask suits an int.
  void allow_if(std::string_view name, unsigned argument, uint64_t value, uint64_t mask = UINT32_MAX) {
    const scmp_arg_cmp condition{argument, SCMP_CMP_MASKED_EQ, mask, value};
    add(SCMP_ACT_ALLOW, name, &condition);
  }
  void hide(std::string_view name) { add(SCMP_ACT_ERRNO(ENOSYS), name, nullptr); }

  Status load() {
    (void)::seccomp_attr_set(context_.get(), SCMP_FLTATR_ACT_BADARCH, SCMP_ACT_KILL_PROCESS);
    if (result_ == 0) result_ = ::seccomp_load(context_.get());
    return result_ == 0 ? Status() : errno_error("apply the seccomp filter", -result_);
  }

 private:
  void add(uint32_t action, std::string_view name, const scmp_arg_cmp* condition) {
    const int number = ::seccomp_syscall_resolve_name(std::string(name).c_str());
    if (number == __NR_SCMP_ERROR) result_ = -ENOSYS;
    if (number >= 0 && result_ == 0)
      result_ = ::seccomp_rule_add_array(context_.get(), action, number, condition == nullptr ? 0 : 1, condition);
  }

  const std::unique_ptr<void, void (*)(void*)> context_{::seccomp_init(SCMP_ACT_ERRNO(EPERM)), ::seccomp_release};
  int result_ = 0;
};

void allow_serving(CallFilter& filter) {
  filter.allow(kServingCalls);
  for (const int family : {AF_INET, AF_INET6}) filter.allow_if("socket", 0, family);
  for (const int request : {SIOCOUTQ, SIOCINQ, SIOCGIFINDEX}) filter.allow_if("ioctl", 1, request);
  // F_SETOWN would let it signal the other processes of its user.
  for (const int command : {F_GETFD, F_SETFD, F_GETFL, F_SETFL, F_DUPFD_CLOEXEC})
    for (const char* name : {"fcntl", "fcntl64"}) filter.allow_if(name, 1, command);
  for (const int option : {PR_SET_NAME, PR_GET_NAME}) filter.allow_if("prctl", 0, option);
  filter.allow_if("prlimit64", 2, 0, UINT64_MAX);  // It reads a limit.
  filter.allow_if("tgkill", 0, ::getpid());
  filter.allow_if("clone", 0, CLONE_THREAD, CLONE_THREAD);
  filter.hide("clone3");  // A filter cannot see its flags, and glibc then uses clone.
}

}  // namespace

Status filter_system_calls(Helper helper) {
  if (::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, 0, nullptr) != 0 && errno != EFAULT) return {};
  CallFilter filter;
  filter.allow(kComputingCalls);
  if (helper == Helper::kRender) return filter.load();
  allow_serving(filter);
  filter.allow(helper == Helper::kWitness ? "bind" : "connect");  // The witness answers LAN discovery.
  if (helper == Helper::kVolume) {
    filter.allow(kOpenFileCalls);
    filter.allow_if("statx", 2, AT_EMPTY_PATH, AT_EMPTY_PATH);  // fstat on armhf.
  }
  return filter.load();
}

}  // namespace skerry::os
