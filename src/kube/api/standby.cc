#include "kube/api/standby.h"

#include <algorithm>

#include "kube/api/cron_schedule.h"

namespace skerry::api {

bool is_standby(const Json& pod) { return json::find(pod, {"metadata", "annotations", kStandbyRules}).is_string(); }

Json standby_rules(const Json& pod) {
  return json::parse_json(json::str(pod, {"metadata", "annotations", kStandbyRules})).value_or(Json());
}

StandbyTimes standby_times(const Json& standby, WallTime last, WallTime now) {
  const Json rules = standby_rules(standby);
  const std::string zone_name = json::str(rules, "timeZone");
  const auto zone = TimeZone::from_name_or_rule(zone_name);
  const auto schedule = CronSchedule::parse(json::str(rules, "schedule"));
  const auto since = parse_rfc3339(json::str(standby, {"metadata", "annotations", kStandbySince}));
  if (!zone || !schedule || !since) return {};
  last = std::max({last, *since, WallTime()});
  StandbyTimes times;
  times.due = schedule->last(last, now, *zone);
  times.next = schedule->next(times.due.value_or(last), *zone);
  const seconds deadline(std::clamp<int64_t>(json::integer(rules, "startingDeadlineSeconds", INT32_MAX), 0, INT32_MAX));
  if (times.due && *times.due <= now - deadline) times.due.reset();
  return times;
}

Json run_of_standby(const Json& standby, WallTime time) {
  Json pod = standby;
  pod.erase("status");
  Json& metadata = pod["metadata"];
  for (const char* key : {"uid", "resourceVersion", "generation", "generateName"}) metadata.erase(key);
  // With the last, and a uid of the node's making, it would pass for a static pod.
  for (const char* key : {kStandbyRules, kStandbySince, "kubernetes.io/config.source"})
    metadata["annotations"].erase(key);
  const auto unix_time = std::chrono::floor<seconds>(time).time_since_epoch().count();
  metadata["name"] = json::str(metadata, "name") + "-" + std::to_string(unix_time);
  metadata["creationTimestamp"] = metadata["annotations"][kScheduledTime] = format_rfc3339(time);
  if (const int64_t most = json::integer(standby_rules(standby), "activeDeadlineSeconds"); most > 0)
    pod["spec"]["activeDeadlineSeconds"] = std::min(most, json::integer(pod, {"spec", "activeDeadlineSeconds"}, most));
  return pod;
}

}  // namespace skerry::api
