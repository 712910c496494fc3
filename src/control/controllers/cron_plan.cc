#include "control/controllers/cron_plan.h"

#include <algorithm>
#include <cstdlib>
#include <tuple>

#include "control/controllers/job_plan.h"

namespace skerry::controllers {
namespace {

constexpr int kMany = 100;
constexpr std::chrono::hours kLongestWaitForClock{24};

// With the offset of the zone: "2026-01-02T09:00:00+01:00".
std::string local_rfc3339(WallTime time, const TimeZone& zone) {
  const auto offset = std::chrono::duration_cast<std::chrono::minutes>(zone.offset_at(time)).count();
  std::string text = format_rfc3339(time + std::chrono::minutes(offset));
  if (offset == 0) return text;
  text.back() = offset < 0 ? '-' : '+';
  const auto two_digits = [](int64_t n) { return (n < 10 ? "0" : "") + std::to_string(n); };
  return text + two_digits(std::abs(offset) / 60) + ":" + two_digits(std::abs(offset) % 60);
}

}  // namespace

CronTimes cron_times(const Json& cron_job, const api::CronSchedule& schedule, const TimeZone& zone, WallTime now) {
  WallTime since = parse_rfc3339(json::str(cron_job, {"metadata", "creationTimestamp"})).value_or(now);
  if (auto last = parse_rfc3339(json::str(cron_job, {"status", "lastScheduleTime"}))) {
    // A clock that once was years ahead must not end all runs. One before the CronJob's creation is wrong itself.
    const bool clock_was_ahead = now >= since && *last > now + kLongestWaitForClock;
    since = clock_was_ahead ? now - seconds(60) : *last;
  }
  CronTimes times;
  const auto last = schedule.last(since, now, zone);
  times.next = schedule.next(last.value_or(since), zone);
  if (times.next && *times.next <= now) times.next = schedule.next(now, zone);
  if (const Json& deadline = json::find(cron_job, {"spec", "startingDeadlineSeconds"}); deadline.is_number_integer())
    since = std::max(since, now - seconds(std::clamp<int64_t>(deadline.get<int64_t>(), 0, INT32_MAX)));
  if (!last || *last <= since) return times;
  times.due = last;
  auto missed = schedule.next(since, zone);
  int count = 0;
  while (missed && *missed <= now && ++count <= kMany) missed = schedule.next(*missed, zone);
  times.missed_many = count > kMany;
  return times;
}

Json job_of_cron(const Json& cron_job, const Json& owner_reference, WallTime time, const TimeZone& zone) {
  const Json& job_template = json::find(cron_job, {"spec", "jobTemplate"});
  const int64_t minute = std::chrono::floor<std::chrono::minutes>(time).time_since_epoch().count();
  Json annotations = json::object_or_empty(json::find(job_template, {"metadata", "annotations"}));
  annotations["batch.kubernetes.io/cronjob-scheduled-timestamp"] = local_rfc3339(time, zone);
  Json metadata = {{"name", json::str(cron_job, {"metadata", "name"}) + "-" + std::to_string(minute)},
                   {"namespace", json::str(cron_job, {"metadata", "namespace"})},
                   {"annotations", std::move(annotations)},
                   {"ownerReferences", Json::array({owner_reference})}};
  if (const Json& labels = json::find(job_template, {"metadata", "labels"}); !labels.is_null())
    metadata["labels"] = labels;
  return {{"apiVersion", "batch/v1"},
          {"kind", "Job"},
          {"metadata", std::move(metadata)},
          {"spec", json::object_or_empty(json::find(job_template, "spec"))}};
}

std::vector<Json> beyond_history(const Json& cron_job, const std::vector<Json>& jobs) {
  std::vector<Json> gone;
  for (auto [end, limit] :
       {std::pair{"Complete", "successfulJobsHistoryLimit"}, std::pair{"Failed", "failedJobsHistoryLimit"}}) {
    const Json& most = json::find(cron_job, {"spec", limit});
    if (!most.is_number_integer()) continue;
    std::vector<Json> ended;
    for (auto& job : jobs)
      if (const Json* condition = finished_condition(job); condition && json::str(*condition, "type") == end)
        ended.push_back(job);
    const auto age = [](const Json& job) {
      const std::string start = json::str(job, {"status", "startTime"});
      return std::tuple(start.empty(), start, json::str(job, {"metadata", "name"}));
    };
    std::sort(ended.begin(), ended.end(), [&](auto& a, auto& b) { return age(a) < age(b); });
    const size_t kept = std::min(ended.size(), static_cast<size_t>(std::max<int64_t>(0, most.get<int64_t>())));
    gone.insert(gone.end(), ended.begin(), ended.end() - static_cast<ptrdiff_t>(kept));
  }
  return gone;
}

}  // namespace skerry::controllers
