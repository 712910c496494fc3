// The feature of a site that gives an approved machine the address and the token to join with. It also lets the
// hub check that it can still derive the passphrase of the site's backups.
#pragma once

#include "delivery/fleet/site/feature.h"

namespace skerry::enrollment {

struct SiteSettings {
  bool is_ha = false;               // Whether the cluster can have several servers.
  std::string passphrase{};         // This server's s3-passphrase, which further servers get.
  std::string passphrase_of_hub{};  // The one that the hub has derived for this server, if it is in use.
};

fleet::MakeSiteFeature site_feature(const SiteSettings& settings);

}  // namespace skerry::enrollment
