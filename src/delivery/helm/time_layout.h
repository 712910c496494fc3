// Go's layouts of times, which show how one certain time is written: "2006-01-02 15:04:05". Internal.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/clock.h"

namespace skerry::helm {

inline constexpr int64_t kDaySeconds = 86'400;
inline constexpr int64_t kYearZero = -62'167'219'200, kYearOne = -62'135'596'800;  // in Unix seconds

struct ZonedTime {
  CivilTime time{};
  int64_t offset = 0;  // seconds east of UTC
};

enum DatePart {
  kYear,
  kMonth,
  kDay,
  kHour,
  kMinute,
  kSecond,
  kShortYear,
  kHalfDayHour,
  kHalfDay,
  kWeekday,
  kYearDay,
  kOffset,
  kZone,
  kFraction
};
using DateParts = std::array<int64_t, kFraction + 1>;

DateParts date_parts(const ZonedTime& zoned);
// Months and days beyond their ranges count on, as in Go's time.Date.
int64_t days_since_1970(int64_t year, int64_t month, int64_t day);

std::string by_layout(std::string_view layout, const DateParts& parts);
std::optional<ZonedTime> read_time(std::string_view layout, std::string_view text);

}  // namespace skerry::helm
