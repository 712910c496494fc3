// What a CronJob decides: which of its times counts, which old Jobs go, and what a new one is. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kube/api/cron_schedule.h"
#include "lib/json/json.h"

namespace skerry::controllers {

struct CronTimes {
  // The last time that has come since the last run. However many were missed, it is one run; none where it is later
  // than startingDeadlineSeconds allows.
  std::optional<WallTime> due;
  bool missed_many = false;
  std::optional<WallTime> next;
};
CronTimes cron_times(const Json& cron_job, const api::CronSchedule& schedule, const TimeZone& zone, WallTime now);

// Its name is that of its time: it cannot be made twice.
Json job_of_cron(const Json& cron_job, const Json& owner_reference, WallTime time, const TimeZone& zone);

// Of `jobs`, those that have ended and are more than the history may have: the oldest.
std::vector<Json> beyond_history(const Json& cron_job, const std::vector<Json>& jobs);

}  // namespace skerry::controllers
