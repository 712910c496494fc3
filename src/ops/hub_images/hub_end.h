// The hub's feature that pins images, and serves them to the sites that are connected.
#pragma once

#include "delivery/fleet/hub/feature.h"
#include "ops/hub_images/mirror.h"

namespace skerry::hub_images {

fleet::MakeHubFeature hub_feature(MirrorSettings settings);

}  // namespace skerry::hub_images
