// The hub's feature that sends its sites' telemetry to its own backends, marked with the site's name (relay.h).
#pragma once

#include "delivery/fleet/hub/feature.h"
#include "ops/telemetry/backend.h"

namespace skerry::telemetry {

fleet::MakeHubFeature make_hub_relay(Endpoint otlp, Endpoint remote_write);

}  // namespace skerry::telemetry
