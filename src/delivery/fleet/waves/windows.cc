#include "delivery/fleet/waves/windows.h"

#include "lib/base/strings.h"

namespace skerry::fleet {

std::optional<seconds> time_of_day(std::string_view text) {
  const auto parts = split(text, ':');
  if (parts.size() != 2 || parts[1].size() != 2) return std::nullopt;
  const int64_t hour = parse_int(parts[0]).value_or(-1), minute = parse_int(parts[1]).value_or(-1);
  if (hour < 0 || hour > 24 || minute < 0 || minute > (hour == 24 ? 0 : 59)) return std::nullopt;
  return seconds(hour * 3600 + minute * 60);
}

MaintenanceWindow window_of_entry(const Json& entry) {
  MaintenanceWindow window{.from = time_of_day(json::str(entry, "from")).value_or(seconds(0))};
  window.length = time_of_day(json::str(entry, "to")).value_or(seconds(0)) - window.from;
  if (window.length <= seconds(0)) window.length += std::chrono::days(1);
  if (entry.contains("days")) window.days = 0;
  for (const std::string& day : json::strings(json::find(entry, "days")))
    window.days |= 1u << kWeekdays.find(day) / 4 % 32;
  return window;
}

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
