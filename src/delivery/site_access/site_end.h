// A site's end of remote access: opens a tunnel when the hub asks for one and the site allows it.
#pragma once

#include "delivery/fleet/site/feature.h"
#include "delivery/site_access/gateway.h"

namespace skerry::site_access {

fleet::MakeSiteFeature site_feature(SiteSettings settings);

}  // namespace skerry::site_access
