// Standby pods: how a CronJob that is to run without the server gets to a node (docs/workloads/pods.md).
//
// It is an ordinary pod of the CronJob's template, admitted and scheduled like any, so its node may read what it refers
// to and nothing more. The node does not start it, but copies of it when the server is away. The pods of the Jobs are
// bound to the same node and say which time they are for: so one place knows whether a time has had its run.
#pragma once

#include <optional>
#include <string>

#include "lib/base/clock.h"
#include "lib/json/json.h"

namespace skerry::api {

// On the CronJob, as annotation or label, with the value "run".
inline constexpr const char* kOfflineKey = "skerry.io/offline";
// Annotations of the standby pod: what of the CronJob's spec says when it runs, in JSON; the time after which it does.
inline constexpr const char* kStandbyRules = "skerry.io/standby";
inline constexpr const char* kStandbySince = "skerry.io/standby-since";
// Annotation of it and of the pods of runs: the CronJob's uid. Of these alone: their time.
inline constexpr const char* kCronJobUid = "skerry.io/cronjob-uid";
inline constexpr const char* kScheduledTime = "skerry.io/scheduled-time";

bool is_standby(const Json& pod);
Json standby_rules(const Json& pod);

struct StandbyTimes {
  std::optional<WallTime> due, next;  // however many were missed, one is due
};
// `last`: the latest time that has had a run.
StandbyTimes standby_times(const Json& standby, WallTime last, WallTime now);
// The pod of a run on the node; it has no uid yet.
Json run_of_standby(const Json& standby, WallTime time);

}  // namespace skerry::api
