// Objects that can keep other objects from being applied or started, and are therefore pruned early. Pure.
#pragma once

#include "delivery/gitops/applications/names.h"

namespace skerry::gitops {

// Whether both objects are Services and name the same node port or cluster IP.
bool share_service_address(const Json& a, const Json& b);
// Whether its pods keep their host ports, devices and memory until it is deleted.
bool is_long_running_workload(const ObjectId& id);
// Whether other pods have what an unschedulable pod needs. Schedulers report that only in this message.
bool is_blocked_by_other_pods(std::string_view scheduler_message);
// Whether it makes the API server reject or change other objects.
bool controls_admission(const ObjectId& id);

}  // namespace skerry::gitops
