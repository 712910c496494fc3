#include "ops/backup/schedules/schedule.h"

#include <algorithm>

#include "kube/api/volume_copy.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"
#include "ops/backup/schedules/stored.h"

namespace skerry::backup {
namespace {

constexpr std::chrono::hours kLongestSchedulePeriod{87'600}, kLongestJitter{24};
constexpr seconds kClockTolerance{60};

Error invalid_schedule(const std::string& field, const std::string& why) {
  return Error(Reason::kInvalid, "spec." + field + ": " + why);
}

Result<seconds> schedule_duration(const std::string& field, const std::string& text, seconds least, seconds most) {
  const auto duration = parse_duration(text);
  if (duration && *duration >= least && *duration <= most) return std::chrono::floor<seconds>(*duration);
  return invalid_schedule(field, "it must be a duration from " + format_duration(least) + " to " +
                                     format_duration(most) + ", not " + in_quotes(text));
}

}  // namespace

Result<Schedule> Schedule::parse(const Json& object) {
  const Json& spec = json::find(object, "spec");
  const auto cron = api::CronSchedule::parse(json::str(spec, "schedule"));
  if (!cron) return invalid_schedule("schedule", cron.error().message);
  const std::string zone_name = json::str(spec, "timeZone");
  const auto zone = zone_name.empty() ? TimeZone() : TimeZone::find(zone_name);
  if (!zone) return invalid_schedule("timeZone", "unknown time zone " + in_quotes(zone_name));

  Schedule schedule{.cron = *cron, .zone = *zone, .is_suspended = json::boolean(spec, "suspend")};
  schedule.jitter = TRY(schedule_duration("jitter", json::str(spec, "jitter", "0s"), seconds(0), kLongestJitter));
  schedule.stale_after =
      TRY(schedule_duration("staleAfter", json::str(spec, "staleAfter", "1h"), seconds(1), kLongestSchedulePeriod));
  schedule.freeze_limit = TRY(schedule_duration("freezeLimit", json::str(spec, "freezeLimit", "30s"), seconds(1),
                                                seconds(api::volume_copy::kLongestFreezeMs / 1000)));
  if (spec.contains("freeze") && !json::boolean(spec, "freeze")) schedule.freeze_limit = milliseconds(0);
  if (spec.contains("runHooks"))
    schedule.hooks = json::boolean(spec, "runHooks") ? HookPolicy::kRun : HookPolicy::kSkip;
  if (const std::string interval = json::str(spec, "verifyInterval"); !interval.empty())
    schedule.verify_interval = TRY(schedule_duration("verifyInterval", interval, seconds(0), kLongestSchedulePeriod));
  const Json& retention = json::find(spec, "retention");
  schedule.keep.count = static_cast<size_t>(std::max<int64_t>(json::integer(retention, "count", 7), 1));
  schedule.keep.age = TRY(
      schedule_duration("retention.maxAge", json::str(retention, "maxAge", "0s"), seconds(0), kLongestSchedulePeriod));

  const std::string created = json::str(object, {"metadata", "creationTimestamp"});
  schedule.last_run = parse_rfc3339(json::str(object, {"status", "lastScheduleTime"}, created)).value_or(WallTime());
  if (!schedule.cron.next(WallTime(), schedule.zone)) return invalid_schedule("schedule", "that time never comes");
  return schedule;
}

std::optional<WallTime> Schedule::due(const std::string& seed, WallTime now) const {
  if (is_suspended) return std::nullopt;
  // The clock was ahead. Waiting for it to catch up could take years.
  if (last_run > now + kClockTolerance) return now;
  const seconds delay(std::stoll(short_digest(seed), nullptr, 16) % std::max<int64_t>(jitter.count(), 1));
  const auto next = cron.next(last_run - delay, zone);
  return next ? std::optional(*next + delay) : std::nullopt;
}

}  // namespace skerry::backup
