// The site's side: watches the reported kinds, and sends their changes to a hub that keeps an inventory.
#pragma once

#include <cstdint>

#include "delivery/fleet/site/feature.h"

namespace skerry::inventory {

fleet::MakeSiteFeature make_reporter(uint64_t bytes_per_day);

}  // namespace skerry::inventory
