#include "lib/os/confinement.h"

#include <sys/resource.h>

#include <cerrno>

#include "lib/base/sanitized.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/sandbox.h"

namespace skerry::os {
namespace {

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
  return enter_sandbox(Helper::kRender);
}

}  // namespace skerry::os
