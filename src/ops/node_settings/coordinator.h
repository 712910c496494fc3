// The feature of a site that turns its NodeSettings, and its secret settings, into orders for its nodes.
#pragma once

#include <memory>

#include "delivery/fleet/site/feature.h"

namespace skerry::node_settings {

std::unique_ptr<fleet::SiteFeature> make_coordinator(client::AddOnContext& context, fleet::HubLink& link);

}  // namespace skerry::node_settings
