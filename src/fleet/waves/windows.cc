#include "fleet/waves/windows.h"

namespace skerry::fleet {

std::optional<WallTime> closed_until(const std::vector<MaintenanceWindow>& windows, const api::Labels& site,
                                     const TimeZone& zone, WallTime now) {
  using std::chrono::days;
  const WallTime local = now + zone.offset_at(now);
  const auto today = std::chrono::floor<days>(local);
  std::optional<WallTime> until;
  for (const MaintenanceWindow& window : windows) {
    if (!window.sites.matches(site)) continue;
    if (!until) until = std::chrono::floor<std::chrono::hours>(now) + std::chrono::hours(1);
    for (const auto day : {today - days(1), today, today + days(1)}) {
      if ((window.days >> std::chrono::weekday(day).c_encoding() & 1) == 0) continue;
      const WallTime opens = day + window.from;
      if (opens > local) until = std::min(*until, now + (opens - local));
      else if (local < opens + window.length) return std::nullopt;
    }
  }
  return until;
}

}  // namespace skerry::fleet
