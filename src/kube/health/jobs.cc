#include "kube/health/jobs.h"

#include <algorithm>
#include <map>
#include <utility>

#include "kube/api/cron_schedule.h"
#include "kube/api/cron_zone.h"
#include "kube/api/pod.h"
#include "kube/health/workloads.h"

namespace skerry::health {
namespace {

WallTime status_time(const Json& object, const char* field) {
  return parse_rfc3339(json::str(object, {"status", field})).value_or(WallTime());
}

// The epoch if it has not failed.
WallTime job_failure_time(const Json& job) {
  return api::condition_is_true(job, "Failed") ? transition_time(job, "Failed").value_or(WallTime()) : WallTime();
}

bool has_job_finished(const Json& job) {
  return api::condition_is_true(job, "Failed") || api::condition_is_true(job, "Complete");
}

std::string controller_uid(const Json& object) {
  for (const Json& owner : json::list_of(json::find(object, "metadata"), "ownerReferences"))
    if (json::boolean(owner, "controller")) return json::str(owner, "uid");
  return "";
}

// A Job has no condition that says that a quota or an admission rule rejects its pods.
bool job_lacks_pods(const Json& job, WallTime now) {
  const Json& status = json::find(job, "status");
  for (const char* count : {"active", "succeeded", "failed", "terminating"})
    if (json::integer(status, count) > 0) return false;
  if (!json::find(status, "uncountedTerminatedPods").empty() || has_job_finished(job)) return false;
  const bool is_paused = json::boolean(job, {"spec", "suspend"}) || json::integer(job, {"spec", "parallelism"}, 1) == 0;
  return !is_paused && status.contains("startTime") && now >= status_time(job, "startTime") + kPodGrace;
}

std::optional<Cause> job_cause(const Json& job, WallTime now) {
  if (is_ignored(job)) return std::nullopt;
  if (job_lacks_pods(job, now)) {
    Cause cause = cause_about(job, "Job", Severity::kWarning, "JobCannotStart", "has not created any pod");
    cause.since = status_time(job, "startTime");
    return cause;
  }
  const Json& annotations = json::find(job, {"metadata", "annotations"});
  const bool has_owner = !controller_uid(job).empty() || annotations.contains("skerry.io/application") ||
                         annotations.contains("helm.sh/hook");
  if (has_owner || !api::condition_is_true(job, "Failed")) return std::nullopt;
  return cause_from_condition(job, "Job", Severity::kWarning, "JobFailed", "has failed", "Failed");
}

WallTime last_schedule_time(const Json& cron_job, WallTime now) {
  const std::string created = json::str(cron_job, {"metadata", "creationTimestamp"});
  return parse_rfc3339(json::str(cron_job, {"status", "lastScheduleTime"}, created)).value_or(now);
}

bool has_late_run(const Json& cron_job, const std::string& default_zone, WallTime now) {
  const Json& spec = json::find(cron_job, "spec");
  const auto schedule = api::CronSchedule::parse(json::str(spec, "schedule"));
  if (!schedule) return false;
  const auto zone = TimeZone::from_name_or_rule(json::str(spec, "timeZone", default_zone));
  WallTime after = last_schedule_time(cron_job, now);
  if (!json::find(cron_job, {"status", "active"}).empty()) {
    // A Job that holds back later runs may only be slow.
    if (json::str(spec, "concurrencyPolicy") != "Forbid" || now < after + std::chrono::days(1)) return false;
  } else if (const int64_t deadline = json::integer(spec, "startingDeadlineSeconds"); deadline > 0 && zone) {
    // Runs past their deadline are skipped on purpose. With an unknown time zone or a deadline of 0, none ever starts.
    after = std::max(after, now - seconds(std::min<int64_t>(deadline, INT32_MAX)));
  }
  const auto due = schedule->next(after, zone.value_or(TimeZone()));
  return due && now >= *due + kPodGrace;
}

std::optional<Cause> overdue_run_cause(const Json& cron_job, const std::string& default_zone, WallTime now) {
  if (!has_rejected_run(cron_job, now) && !has_late_run(cron_job, default_zone, now)) return std::nullopt;
  Cause cause =
      cause_about(cron_job, "CronJob", Severity::kWarning, "CronJobOverdue", "has not started a run that is due");
  cause.may_be_brief = true;  // after a restart
  return cause;
}

// The message names no Job, so that it does not change with each run.
std::optional<Cause> cron_job_cause(const Json& cron_job, const std::string& default_zone,
                                    const std::vector<Json>& jobs, WallTime now) {
  if (is_ignored(cron_job) || json::boolean(cron_job, {"spec", "suspend"})) return std::nullopt;
  const auto since = failing_since(cron_job, jobs);
  if (!since) return overdue_run_cause(cron_job, default_zone, now);
  const std::string success = json::str(cron_job, {"status", "lastSuccessfulTime"});
  Cause cause =
      cause_about(cron_job, "CronJob", Severity::kWarning, "CronJobFailed",
                  "is failing, and " + (success.empty() ? "has never succeeded" : "last succeeded at " + success));
  cause.since = since;
  const auto newest = std::ranges::max_element(jobs, {}, job_failure_time);
  if (newest != jobs.end() && job_failure_time(*newest) >= *since)
    cause.detail = json::str(api::find_condition(*newest, "Failed"), "message");
  return cause;
}

}  // namespace

bool has_rejected_run(const Json& cron_job, WallTime now) {
  const auto run = parse_rfc3339(json::str(cron_job, {"metadata", "annotations", kRejectedRun}));
  return run && *run > last_schedule_time(cron_job, now) && *run <= now;
}

std::optional<WallTime> failing_since(const Json& cron_job, const std::vector<Json>& jobs) {
  WallTime success = status_time(cron_job, "lastSuccessfulTime");
  for (const Json& job : jobs) success = std::max(success, status_time(job, "completionTime"));

  std::optional<WallTime> first;
  const auto note_failure = [&](WallTime time) {
    if (time > success) first = std::min(first.value_or(time), time);
  };
  for (const Json& job : jobs) {
    note_failure(job_failure_time(job));
    note_failure(parse_rfc3339(json::str(job, {"metadata", "annotations", kFailingSince})).value_or(WallTime()));
  }
  if (json::find(cron_job, {"status", "active"}).empty()) note_failure(status_time(cron_job, "lastScheduleTime"));
  return first;
}

Causes job_causes(const Json& cron_jobs, const Json& jobs, const Json& kube_system, WallTime now) {
  const std::string default_zone = json::str(kube_system, {"metadata", "annotations", api::kCronTimeZoneInUse});
  Causes causes;
  std::map<std::string, std::vector<Json>> by_controller;
  for (const Json& job : jobs) {
    if (auto cause = job_cause(job, now)) causes.push_back(std::move(*cause));
    if (const std::string uid = controller_uid(job); !uid.empty()) by_controller[uid].push_back(job);
  }
  for (const Json& cron_job : cron_jobs)
    if (auto cause =
            cron_job_cause(cron_job, default_zone, by_controller[json::str(cron_job, {"metadata", "uid"})], now))
      causes.push_back(std::move(*cause));
  return causes;
}

}  // namespace skerry::health
