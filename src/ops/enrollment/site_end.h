// The feature of a site that gives an approved machine the address and the token to join with.
#pragma once

#include "delivery/fleet/site/feature.h"

namespace skerry::enrollment {

// `is_ha`: whether the cluster can have several servers. They get `passphrase`, this server's s3-passphrase.
fleet::MakeSiteFeature site_feature(bool is_ha, const std::string& passphrase);

}  // namespace skerry::enrollment
