// CronSchedule: when something is to happen, as crontab writes it: "30 2 * * 1-5", "@daily".
//
// Read as Kubernetes does, with the library's peculiarities: where both the day of the month and that of the week are
// restricted, either is enough; what falls into the hour that is left out in spring does not happen, what falls into
// the one that comes twice in autumn happens twice.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "lib/base/time_zone.h"

namespace skerry::api {

class CronSchedule {
 public:
  // The error has the words of Kubernetes.
  static Result<CronSchedule> parse(std::string_view text);
  // Nothing if it never happens, like on the 31st of February.
  std::optional<WallTime> next(WallTime after, const TimeZone& zone) const;
  // The last time that is after `after` and not after `until`. Takes no longer where many have passed.
  std::optional<WallTime> last(WallTime after, WallTime until, const TimeZone& zone) const;

 private:
  struct Field {
    uint64_t values = 0;  // a bit for each
    bool any = false;     // not restricted: "*"
    bool has(unsigned value) const { return values >> value & 1; }
  };
  struct Range;
  static Result<Field> parse_field(std::string_view text, const Range& range);
  static Result<CronSchedule> parse_word(std::string_view text);
  bool has_day(std::chrono::year_month_day day) const;

  Field minute_, hour_, day_, month_, weekday_;
  seconds every_{0};  // "@every": the rest does not count
};

}  // namespace skerry::api
