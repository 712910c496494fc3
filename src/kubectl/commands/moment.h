// Times in the past as users write them, for --at, --since and --until. Local times follow $TZ or /etc/localtime.
#pragma once

#include <string>
#include <string_view>

#include "kubectl/commands/flags.h"
#include "lib/base/clock.h"
#include "lib/base/result.h"

namespace skerry::kubectl {

struct Moment {
  WallTime time;
  // For the server: RFC 3339, or a duration, which the server counts back from its own clock.
  std::string parameter;
};

// Accepts RFC 3339, a duration ("2h", "1d12h"), and a local time: "03:12", "Tuesday 03:12", "yesterday 03:12:30" or
// "2026-03-01 03:12". A time without a date is the latest such time that is not after `now`.
Result<Moment> parse_moment(std::string_view text, WallTime now);

// "2026-03-01 03:12:30"
std::string format_local_time(WallTime time);

// --at, for the commands that can read the flight recorder instead of the current state.
Flag at_flag();

}  // namespace skerry::kubectl
