#include "delivery/gitops/applications/retry.h"

#include <algorithm>
#include <cmath>

#include "lib/base/duration.h"

namespace skerry::gitops {

std::optional<std::chrono::seconds> retry_delay(const Json& policy, bool installing, int64_t retries) {
  constexpr double kSecondsPerDay = 86400;
  const int64_t limit = json::integer(policy, installing && policy.contains("installLimit") ? "installLimit" : "limit");
  if (limit >= 0 && retries >= limit) return std::nullopt;
  const Json& backoff = json::find(policy, "backoff");
  const auto seconds_in = [&](const char* field, int fallback) {
    const auto duration = parse_duration(json::str(backoff, field)).value_or(std::chrono::seconds(fallback));
    return std::clamp(std::chrono::duration<double>(duration).count(), 1.0, kSecondsPerDay);
  };
  const double growth = std::pow(std::max<int64_t>(1, json::integer(backoff, "factor", 2)), retries);
  return std::chrono::seconds(
      std::lround(std::min(seconds_in("duration", 5) * growth, seconds_in("maxDuration", 180))));
}

}  // namespace skerry::gitops
