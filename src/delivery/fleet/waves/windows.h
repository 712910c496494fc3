// When a site may change.
#pragma once

#include <optional>

#include "delivery/fleet/waves/policy.h"
#include "lib/base/time_zone.h"
#include "lib/json/json.h"

namespace skerry::fleet {

inline constexpr std::string_view kWeekdays = "Sun Mon Tue Wed Thu Fri Sat";

std::optional<seconds> time_of_day(std::string_view text);  // "22:30", up to "24:00"
// {days, from, to}, which have been checked; for all sites.
MaintenanceWindow window_of_entry(const Json& entry);

// Nothing if it may now. Else when to ask again: when its next window opens, or in an hour, as clocks may be changed.
std::optional<WallTime> closed_until(const std::vector<MaintenanceWindow>& windows, const api::Labels& site,
                                     const TimeZone& zone, WallTime now);

}  // namespace skerry::fleet
