// A site's present state, for `skerry site status` and `skerry status`.
//
// The ConfigMap site-status outlives the process that wrote it, so only the running site can say that it is connected.
#pragma once

#include <memory>

#include "kube/client/add_on_slot.h"
#include "kube/client/api_route.h"
#include "lib/base/guarded.h"

namespace skerry::fleet {

// A GET returns `running`. If that is true, it also has the keys of the ConfigMap, and `causes` without their logs.
inline constexpr char kLiveStatusPath[] = "/v1-skerry/site";

using LiveStatus = Guarded<Json>;
using LiveStatusSlot = client::AddOnSlot<LiveStatus>;

// Every server has the route, also one that is not a site.
client::ApiRoute live_status_route(std::shared_ptr<LiveStatusSlot> slot);

}  // namespace skerry::fleet
