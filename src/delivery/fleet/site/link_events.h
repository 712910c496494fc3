// Records an Event in kube-system when a site connects to its hub or loses it. The flight recorder keeps them.
#pragma once

#include <memory>

#include "delivery/fleet/site/feature.h"

namespace skerry::fleet {

inline constexpr char kLinkEventSource[] = "skerry-hub-link";

std::unique_ptr<SiteFeature> make_link_events(client::AddOnContext& context, HubLink& link);

}  // namespace skerry::fleet
