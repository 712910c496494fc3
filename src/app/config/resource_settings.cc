#include "app/config/resource_settings.h"

#include <algorithm>

#include "kube/api/quantity.h"
#include "lib/os/sysinfo.h"

namespace skerry::app {

Status take_resource_settings(const Options& options, agent::AgentOptions& out) {
  const auto wrong = [](const std::string& name, const std::string& why) {
    return Error(Reason::kBadRequest, name + ": " + why);
  };
  const auto hard = agent::parse_hard_thresholds(options.list("eviction-hard"));
  if (!hard) return wrong("eviction-hard", hard.error().message);
  const auto soft =
      agent::parse_soft_thresholds(options.list("eviction-soft"), options.list("eviction-soft-grace-period"));
  if (!soft) return wrong("eviction-soft", soft.error().message);
  auto reserved = agent::parse_reserved(options.list("system-reserved"));
  if (!reserved) return wrong("system-reserved", reserved.error().message);
  const auto more = agent::parse_reserved(options.list("kube-reserved"));
  if (!more) return wrong("kube-reserved", more.error().message);
  const auto add = [](int64_t& sum, int64_t amount) { sum += std::min(amount, INT64_MAX - sum); };
  add(reserved->cpu_milli, more->cpu_milli);
  add(reserved->memory_bytes, more->memory_bytes);
  add(reserved->disk_bytes, more->disk_bytes);
  if (const auto memory = static_cast<int64_t>(os::memory_info().total); memory > 0) {
    const int64_t left = memory - agent::kept_free(*hard, agent::Scarce::kMemory, memory);
    if (left <= reserved->memory_bytes)
      return wrong(left <= 0                ? "eviction-hard"
                   : more->memory_bytes > 0 ? "kube-reserved"
                                            : "system-reserved",
                   "it leaves no memory for pods on this host. Lower the value");
  }
  out.thresholds = *hard;
  out.thresholds.insert(out.thresholds.end(), soft->begin(), soft->end());
  out.reserved = *reserved;
  out.eviction_period = options.duration("eviction-monitoring-period");
  out.pressure_transition = options.duration("eviction-pressure-transition-period");
  out.eviction_max_grace_s = std::min<int64_t>(options.number("eviction-max-pod-grace-period"), INT32_MAX);
  out.pod_max_pids = options.number("pod-max-pids");
  out.limited_swap = options.text("swap-behavior") == "LimitedSwap";
  out.shutdown_grace = options.duration("shutdown-grace-period");
  const auto log_size = api::Quantity::parse(options.text("container-log-max-size"));
  if (!log_size || log_size->value() < 1024)
    return wrong("container-log-max-size", "it must be a size of at least 1Ki, such as 10Mi");
  const int64_t log_files = options.number("container-log-max-files");
  if (log_files < 2 || log_files > 10000) return wrong("container-log-max-files", "it must be between 2 and 10000");
  out.container_log_max_bytes = log_size->value();
  out.container_log_max_files = static_cast<int>(log_files);
  return {};
}

}  // namespace skerry::app
