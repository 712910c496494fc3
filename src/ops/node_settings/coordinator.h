// The feature of a site that turns its NodeSettings, and its secret settings, into orders for its nodes.
#pragma once

#include <memory>

#include "delivery/fleet/site/feature.h"

namespace skerry::node_settings {

inline api::Gvr node_settings_gvr() { return {"skerry.io", "v1", "nodesettings"}; }

std::unique_ptr<fleet::SiteFeature> make_coordinator(client::AddOnContext& context, fleet::HubLink& link);

}  // namespace skerry::node_settings
