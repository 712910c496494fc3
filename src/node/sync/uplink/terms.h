// UplinkTerms: what a metered link may cost and when, and what follows from that. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kube/api/cron_schedule.h"
#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "lib/base/time_zone.h"

namespace skerry::agent {

// "10MB/month". Periods are those of the calendar in UTC; weeks begin on Monday.
struct ByteBudget {
  enum class Per { kDay, kWeek, kMonth };
  static Result<ByteBudget> parse(std::string_view text);

  std::chrono::sys_days begin(WallTime now) const;  // of the period that `now` is in
  std::chrono::sys_days end(std::chrono::sys_days begin) const;
  // Between two heartbeats, so that they take half of it at most. Zero: they need not be more seldom than usual.
  milliseconds beat_every() const;

  uint64_t bytes = 0;
  Per per = Per::kMonth;
  std::string text{};
};

// "TZ=Europe/Berlin * 1-5 * * *; * * * * sat,sun": each minute that one of the schedules names is cheap.
struct CheapHours {
  static Result<CheapHours> parse(std::string_view text);

  // Nothing if it is cheap now.
  std::optional<WallTime> next(WallTime now) const;

  std::vector<api::CronSchedule> schedules{};
  TimeZone zone{};
  std::string text{};
};

struct UplinkTerms {
  std::optional<ByteBudget> budget{};
  std::optional<CheapHours> hours{};
  bool statuses_wait = false;  // and events; pulls always do
};

// What has been used of a budget.
struct UplinkUse {
  std::chrono::sys_days period{};  // its begin
  uint64_t bytes = 0;
  seconds ran{0};  // of the period, by the steady clock
  bool operator==(const UplinkUse&) const = default;
};
// The same, or nothing of a new period. A clock that is behind (a start in 1970) begins none; one that stays so, or was
// far ahead once, gets a new one when the machine has run for as long as a period is.
UplinkUse in_period(const ByteBudget& budget, UplinkUse use, WallTime now);

}  // namespace skerry::agent
