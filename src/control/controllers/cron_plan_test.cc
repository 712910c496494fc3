#include "control/controllers/cron_plan.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::controllers;

namespace {

// What is due, "!" if many were missed, and the next time.
std::string times(const char* schedule, const Json& cron_job, const char* now) {
  const auto at = cron_times(cron_job, *api::CronSchedule::parse(schedule), {}, *parse_rfc3339(now));
  return (at.due ? format_rfc3339(*at.due) : "nothing") + (at.missed_many ? "!" : "") + ", then " +
         (at.next ? format_rfc3339(*at.next) : "never");
}

}  // namespace

TEST_CASE("cron job: however many times were missed, it is one run") {
  Json cron_job = {{"metadata", {{"creationTimestamp", "2026-01-01T10:00:10Z"}}}};
  CHECK(times("* * * * *", cron_job, "2026-01-01T10:00:50Z") == "nothing, then 2026-01-01T10:01:00Z");
  CHECK(times("* * * * *", cron_job, "2026-01-01T10:01:00Z") == "2026-01-01T10:01:00Z, then 2026-01-01T10:02:00Z");
  CHECK(times("* * * * *", cron_job, "2026-01-01T10:31:20Z") == "2026-01-01T10:31:00Z, then 2026-01-01T10:32:00Z");
  CHECK(times("* * * * *", cron_job, "2027-01-01T00:00:20Z") == "2027-01-01T00:00:00Z!, then 2027-01-01T00:01:00Z");
  CHECK(times("0 0 31 2 *", cron_job, "2027-01-01T00:00:20Z") == "nothing, then never");
  cron_job["status"]["lastScheduleTime"] = "2026-01-01T10:31:00Z";
  CHECK(times("* * * * *", cron_job, "2026-01-01T10:31:20Z") == "nothing, then 2026-01-01T10:32:00Z");
  // The calendar was set back.
  CHECK(times("* * * * *", cron_job, "2025-12-31T23:00:00Z") == "nothing, then 2026-01-01T10:32:00Z");
  cron_job["spec"]["startingDeadlineSeconds"] = 60;
  CHECK(times("0 * * * *", cron_job, "2026-01-01T12:00:50Z") == "2026-01-01T12:00:00Z, then 2026-01-01T13:00:00Z");
  CHECK(times("0 * * * *", cron_job, "2026-01-01T12:01:00Z") == "nothing, then 2026-01-01T13:00:00Z");
}

TEST_CASE("cron job: runs go on after a clock that was far ahead") {
  const Json cron_job = {{"metadata", {{"creationTimestamp", "2026-01-01T10:00:10Z"}}},
                         {"status", {{"lastScheduleTime", "2036-01-01T03:00:00Z"}}}};
  CHECK(times("0 3 * * *", cron_job, "2026-02-01T12:00:00Z") == "nothing, then 2026-02-02T03:00:00Z");
  CHECK(times("0 3 * * *", cron_job, "2026-02-02T03:00:01Z") == "2026-02-02T03:00:00Z, then 2026-02-03T03:00:00Z");
  CHECK(times("0 3 * * *", cron_job, "1970-01-01T03:00:01Z") == "nothing, then 2036-01-02T03:00:00Z");
}

TEST_CASE("cron job: its Jobs are named and marked by their time") {
  const Json cron_job = {
      {"metadata", {{"name", "c"}, {"namespace", "ns"}}},
      {"spec", {{"jobTemplate", {{"metadata", {{"labels", {{"a", "b"}}}}}, {"spec", {{"backoffLimit", 1}}}}}}}};
  const auto zone = *TimeZone::from_rule("<-0330>3:30");
  const Json job = job_of_cron(cron_job, {{"name", "c"}}, *parse_rfc3339("2026-01-01T10:30:00Z"), zone);
  CHECK(job["metadata"]["name"] == "c-29454390");
  CHECK(job["metadata"]["annotations"]["batch.kubernetes.io/cronjob-scheduled-timestamp"] ==
        "2026-01-01T07:00:00-03:30");
  CHECK(job["metadata"]["labels"]["a"] == "b");
  CHECK(job["spec"]["backoffLimit"] == 1);
}

TEST_CASE("cron job: the oldest that have ended go, but for a few") {
  const auto job = [](const char* name, const char* end, const char* start) {
    Json j = {{"metadata", {{"name", name}}}, {"status", {{"startTime", start}}}};
    if (*end) j["status"]["conditions"] = Json::array({{{"type", end}, {"status", "True"}}});
    return j;
  };
  const Json cron_job = {{"spec", {{"successfulJobsHistoryLimit", 1}, {"failedJobsHistoryLimit", 0}}}};
  std::string gone;
  for (auto& j : beyond_history(
           cron_job, {job("new", "Complete", "2026-01-03T00:00:00Z"), job("old", "Complete", "2026-01-01T00:00:00Z"),
                      job("runs", "", "2026-01-01T00:00:00Z"), job("failed", "Failed", "2026-01-04T00:00:00Z")}))
    gone += json::str(j, {"metadata", "name"}) + " ";
  CHECK(gone == "old failed ");
}
