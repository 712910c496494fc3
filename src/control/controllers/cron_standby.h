// What a CronJob that runs without the server decides about its standby pod (kube/api/standby.h). Pure.
#pragma once

#include <string>

#include "kube/api/object.h"
#include "lib/base/clock.h"

namespace skerry::controllers {

inline std::string standby_name(const api::Meta& cron_job) { return cron_job.name + "-standby"; }
// The pod that is to be there; null: none. Invalid where one is asked for, but a node could not do such a Job alone.
Result<Json> wanted_standby(const Json& cron_job, const api::Meta& meta);
bool is_standby_as_wanted(const Json& pod, const Json& wanted);
// Makes the Job's pods go to the standby pod's node, as the run of that time.
void bind_to_standby(Json& job, const api::Meta& cron_job, const std::string& node, WallTime time);

}  // namespace skerry::controllers
