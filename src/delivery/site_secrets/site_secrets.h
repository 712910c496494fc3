// The two ends of the delivery of a site's Secrets (README.md).
#pragma once

#include <memory>

#include "delivery/fleet/hub/feature.h"
#include "delivery/fleet/site/feature.h"

namespace skerry::site_secrets {

inline constexpr char kFeatureName[] = "secrets";
// Its keys are settings of the site's servers.
inline constexpr char kSettingsSecret[] = "skerry-settings";

Result<std::unique_ptr<fleet::HubFeature>> make_hub_end(client::AddOnContext& context);
std::unique_ptr<fleet::SiteFeature> make_site_end(client::AddOnContext& context, fleet::HubLink& link);

// The settings in such a Secret. A value that is not one line of text becomes null, which a node refuses.
Json settings_in(const Json& secret);

}  // namespace skerry::site_secrets
