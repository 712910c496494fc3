// When a site may change.
#pragma once

#include <optional>

#include "base/time_zone.h"
#include "fleet/waves/policy.h"

namespace skerry::fleet {

// Nothing if it may now. Else when to ask again: when its next window opens, or in an hour, as clocks may be changed.
std::optional<WallTime> closed_until(const std::vector<MaintenanceWindow>& windows, const api::Labels& site,
                                     const TimeZone& zone, WallTime now);

}  // namespace skerry::fleet
