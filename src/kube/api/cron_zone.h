// The time zone of CronJobs that name none.
#pragma once

namespace skerry::api {

// An annotation of kube-system, which a cluster gets when it is created. Without it, the zone is UTC. The setting
// cron-time-zone has the same values, and takes precedence.
inline constexpr const char* kCronTimeZone = "skerry.io/cron-time-zone";
inline constexpr const char* kServerTimeZone = "Local";
// The controller writes the result to this annotation of kube-system, for the health checks. Without it, it is UTC.
inline constexpr const char* kCronTimeZoneInUse = "skerry.io/cron-time-zone-in-use";

}  // namespace skerry::api
