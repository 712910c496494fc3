#include "kube/api/cron_schedule.h"

#include <doctest/doctest.h>

using namespace skerry;
using api::CronSchedule;

namespace {

std::string next(const char* schedule, const char* after, const char* zone = "UTC0") {
  const auto parsed = CronSchedule::parse(schedule);
  REQUIRE_MESSAGE(parsed, (parsed ? "" : parsed.error().message));
  const auto time = parsed->next(*parse_rfc3339(after), *TimeZone::from_rule(zone));
  return time ? format_rfc3339(*time) : "never";
}

}  // namespace

TEST_CASE("cron schedule: the next time") {
  // 2026-01-01 is a Thursday.
  const char* now = "2026-01-01T10:20:30Z";
  const std::vector<std::pair<const char*, const char*>> cases = {
      {"* * * * *", "2026-01-01T10:21:00Z"},         {"*/15 * * * *", "2026-01-01T10:30:00Z"},
      {"5/20 * * * *", "2026-01-01T10:25:00Z"},      {"0 9 * * *", "2026-01-02T09:00:00Z"},
      {"0 0 29 2 *", "2028-02-29T00:00:00Z"},        {"0 0 31 2 *", "never"},
      {"30 6-16/4 * * 1-5", "2026-01-01T10:30:00Z"}, {"0 0 * * SUN", "2026-01-04T00:00:00Z"},
      {"0 0 13 * Fri", "2026-01-02T00:00:00Z"},      {"0 0 13 jan-mar *", "2026-01-13T00:00:00Z"},
      {"@hourly", "2026-01-01T11:00:00Z"},           {"@weekly", "2026-01-04T00:00:00Z"},
      {"@every 1h30m", "2026-01-01T11:50:30Z"},      {"0 0 */2 * 1", "2026-01-03T00:00:00Z"}};
  for (auto& c : cases) {
    CAPTURE(c.first);
    CHECK(next(c.first, now) == c.second);
  }
  CHECK(next("@every 2500000h", now) == "never");  // later than a time can say
}

TEST_CASE("cron schedule: an hour that does not exist is left out, and one that comes twice counts twice") {
  const char* new_york = "EST5EDT,M3.2.0,M11.1.0";
  CHECK(next("30 2 * * *", "2026-03-07T12:00:00Z", new_york) == "2026-03-09T06:30:00Z");
  CHECK(next("30 1 * * *", "2026-11-01T04:00:00Z", new_york) == "2026-11-01T05:30:00Z");
  CHECK(next("30 1 * * *", "2026-11-01T05:30:00Z", new_york) == "2026-11-01T06:30:00Z");
  // Where clocks change at midnight: to 1 in spring, to 23 in autumn.
  const char* beirut = "EET-2EEST,M3.5.0/0,M10.5.0/0";
  CHECK(next("0 0 * * *", "2026-03-28T12:00:00Z", beirut) == "2026-03-29T21:00:00Z");
  CHECK(next("0 1 29 3 *", "2026-03-27T12:00:00Z", beirut) == "2026-03-28T22:00:00Z");
  CHECK(next("0 0 25 10 *", "2026-10-23T12:00:00Z", beirut) == "2026-10-24T22:00:00Z");
}

TEST_CASE("cron schedule: the last time until now") {
  const auto last = [](const char* schedule, const char* after, const char* until) {
    const auto time = CronSchedule::parse(schedule)->last(*parse_rfc3339(after), *parse_rfc3339(until), {});
    return time ? format_rfc3339(*time) : "none";
  };
  const char* now = "2026-01-01T10:20:30Z";
  CHECK(last("* * * * *", "2000-01-01T00:00:00Z", now) == "2026-01-01T10:20:00Z");
  CHECK(last("0 0 29 2 *", "2000-01-01T00:00:00Z", now) == "2024-02-29T00:00:00Z");
  CHECK(last("0 0 29 2 *", "2025-01-01T00:00:00Z", now) == "none");
  CHECK(last("20 10 * * *", "2026-01-01T10:20:00Z", now) == "none");
  CHECK(last("20 10 * * *", "2026-01-01T10:19:59Z", now) == "2026-01-01T10:20:00Z");
  CHECK(last("@every 1h", "2025-12-31T00:00:05Z", now) == "2026-01-01T10:00:05Z");
}

TEST_CASE("cron schedule: what is wrong, in Kubernetes' words") {
  const std::vector<std::pair<const char*, const char*>> cases = {
      {"", "empty spec string"},
      {"* * * *", "expected exactly 5 fields, found 4: [* * * *]"},
      {"60 * * * *", "end of range (60) above maximum (59): 60"},
      {"* * 0 * *", "beginning of range (0) below minimum (1): 0"},
      {"5-1 * * * *", "beginning of range (5) beyond end of range (1): 5-1"},
      {"1-2-3 * * * *", "too many hyphens: 1-2-3"},
      {"*/2/3 * * * *", "too many slashes: */2/3"},
      {"*/0 * * * *", "step of range should be a positive number: */0"},
      {"x * * * *", "failed to parse int from x: strconv.Atoi: parsing \"x\": invalid syntax"},
      {"@never", "unrecognized descriptor: @never"},
      {"@every x", "failed to parse duration @every x: time: invalid duration \"x\""}};
  for (auto& [schedule, problem] : cases) {
    const auto parsed = CronSchedule::parse(schedule);
    REQUIRE_FALSE(parsed);
    CHECK(parsed.error().message == problem);
  }
}
