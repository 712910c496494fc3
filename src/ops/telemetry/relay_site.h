// The site's feature that passes its nodes' telemetry to the hub (relay.h). It has no thread until a node sends some.
#pragma once

#include "delivery/fleet/site/feature.h"
#include "kube/client/api_route.h"

namespace skerry::telemetry {

struct SiteRelay {
  fleet::MakeSiteFeature feature;
  client::ApiRoute route;
};
SiteRelay make_site_relay();

}  // namespace skerry::telemetry
