// The causes of Jobs and CronJobs.
//
// A CronJob is failing from a failed run until the next success, even if a TTL or a history limit has deleted the Job.
// Between runs its status shows that. During a run the new Job does, because the controller annotates it.
#pragma once

#include <optional>
#include <vector>

#include "kube/health/cause.h"

namespace skerry::health {

// On a Job: the result of failing_since() when its CronJob created it.
inline constexpr char kFailingSince[] = "skerry.io/cronjob-failing-since";
// On a CronJob: the scheduled time of the first run since lastScheduleTime whose Job could not be created. After the
// starting deadline, nothing else distinguishes it from a run that was skipped on purpose.
inline constexpr char kRejectedRun[] = "skerry.io/cronjob-rejected-run";

// Whether kRejectedRun names a run after which none has started.
bool has_rejected_run(const Json& cron_job, WallTime now);

// The time of the first known failure after the last success. `jobs` are the CronJob's own.
std::optional<WallTime> failing_since(const Json& cron_job, const std::vector<Json>& jobs);

// The first two are arrays. A failed Job of an Application, of a Helm hook or of another controller is reported by its
// owner. The Namespace `kube_system` names the default time zone.
Causes job_causes(const Json& cron_jobs, const Json& jobs, const Json& kube_system, WallTime now);

}  // namespace skerry::health
