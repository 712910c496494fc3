// What each of several servers does for the fleet, whether it leads or not: a hub relays sites to the leader, and a
// site's server shares its hub settings with the others.
#pragma once

#include <memory>

#include "app/config/options.h"
#include "app/server/cluster_work.h"
#include "control/cluster/roll_call.h"

namespace skerry::app {

std::shared_ptr<ClusterWork::Member> make_fleet_member(const Options& options, const KnownServer& self,
                                                       std::unique_ptr<client::Client> client, Executor& executor);

}  // namespace skerry::app
