#include "lib/os/confinement.h"

#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>

#include <cerrno>
#include <cstddef>
#include <vector>

#include "lib/base/sanitized.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/privileges.h"

namespace skerry::os {
namespace {

#if defined(__x86_64__)
constexpr uint32_t kOwnCallingConvention = AUDIT_ARCH_X86_64;
#elif defined(__aarch64__)
constexpr uint32_t kOwnCallingConvention = AUDIT_ARCH_AARCH64;
#elif defined(__arm__)
constexpr uint32_t kOwnCallingConvention = AUDIT_ARCH_ARM;
#endif

// clang-format off
constexpr uint32_t kHarmlessCalls[] = {
    SYS_read, SYS_write, SYS_sendto, SYS_exit, SYS_exit_group,
    SYS_brk, SYS_munmap, SYS_mremap, SYS_mprotect, SYS_madvise,
    SYS_futex, SYS_getrandom, SYS_getpid, SYS_clock_gettime, SYS_gettimeofday,
    SYS_gettid, SYS_sched_yield, SYS_sigaltstack, SYS_rt_sigprocmask, SYS_rt_sigreturn,  // for sanitizers
#ifdef __arm__
    SYS_mmap2, SYS_send, SYS_futex_time64, SYS_clock_gettime64,
#else
    SYS_mmap,
#endif
};
// clang-format on

Status allow_harmless_calls_only() {
  std::vector<sock_filter> filter = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, arch)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, kOwnCallingConvention, 1, 0),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
  };
  for (const uint32_t call : kHarmlessCalls) {
    filter.push_back(BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 1));
    filter.push_back(BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW));
  }
  // Not death: libraries look for files that they can do without, such as OpenSSL's settings.
  filter.push_back(BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM));
  const sock_fprog program{static_cast<unsigned short>(filter.size()), filter.data()};
  if (prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0) return {};
  return errno == EINVAL ? Status() : errno_error("seccomp", errno);  // EINVAL: the kernel was built without
}

// A limit that is lower already stays.
Status lower_limit(int resource, uint64_t soft, uint64_t hard) {
  rlimit limit{};
  if (getrlimit(resource, &limit) != 0) return errno_error("getrlimit", errno);
  limit = {std::min<rlim_t>(limit.rlim_cur, soft), std::min<rlim_t>(limit.rlim_max, hard)};
  return setrlimit(resource, &limit) == 0 ? Status() : errno_error("setrlimit", errno);
}

Result<uint64_t> mapped_bytes() {
  const std::string pages = TRY(read_file("/proc/self/statm", 4096));
  return static_cast<uint64_t>(parse_int(split(pages, ' ')[0]).value_or(0) * sysconf(_SC_PAGESIZE));
}

}  // namespace

Status confine(uint64_t memory_bytes, std::chrono::seconds processor_time) {
  TRY(write_existing("/proc/self/oom_score_adj", "1000"));
  // All addresses, not RLIMIT_DATA: that counts neither the stack nor shared memory.
  const uint64_t addresses = TRY(mapped_bytes()) + memory_bytes;
  if (!kSanitized) TRY(lower_limit(RLIMIT_AS, addresses, addresses));
  const auto time = static_cast<uint64_t>(processor_time.count());
  TRY(lower_limit(RLIMIT_CPU, time, time + 1));
  TRY(lower_limit(RLIMIT_NOFILE, 0, 0));
  TRY(keep_capabilities({}));
  protect_process();  // no core dump either
  if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0) return errno_error("prctl", errno);
  return allow_harmless_calls_only();
}

}  // namespace skerry::os
