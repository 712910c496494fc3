// The API route that `skerry hub alerts` reads.
#pragma once

#include <memory>

#include "kube/client/add_on_slot.h"
#include "kube/client/api_route.h"

namespace skerry::alerts {

class Alerter;

inline constexpr char kAlertsPath[] = "/v1-skerry/hub/alerts";

// GET ?labelSelector= returns {alerts, receivers}. It needs the right to list Sites, and leaves out the receivers
// unless the user may list those too.
client::ApiRoute alerts_route(std::shared_ptr<client::AddOnSlot<Alerter>> slot);

}  // namespace skerry::alerts
