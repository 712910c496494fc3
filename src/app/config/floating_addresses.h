// The settings `ingress-address` and `api-address` (docs/networking/load-balancers.md).
#pragma once

#include "app/config/options.h"
#include "lib/base/ip_address.h"

namespace skerry::app {

struct FloatingAddresses {
  IpAddress ingress, api;  // Each is empty if it is not set.

  bool are_shared() const { return api && api == ingress; }
};

// BadRequest, beginning with the setting's name, if an address is invalid or conflicts with another setting.
Result<FloatingAddresses> floating_addresses(const Options& options);

}  // namespace skerry::app
