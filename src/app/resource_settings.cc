#include "app/resource_settings.h"

#include <algorithm>

#include "os/sysinfo.h"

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
  const auto reserved = agent::parse_reserved(options.list("system-reserved"));
  if (!reserved) return wrong("system-reserved", reserved.error().message);
  if (const auto memory = static_cast<int64_t>(os::memory_info().total); memory > 0) {
    const int64_t left = memory - agent::kept_free(*hard, agent::Scarce::kMemory, memory);
    if (left <= reserved->memory_bytes)
      return wrong(left > 0 ? "system-reserved" : "eviction-hard", "that leaves pods none of this machine's memory");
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
  return {};
}

}  // namespace skerry::app
