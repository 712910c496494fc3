// The nftables table that leads packets for frontends to their backends. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "net/podnet/nftables.h"
#include "net/proxy/dataplane.h"

namespace skerry::proxy {

network::Table plan_service_table(const NftablesOptions& options,
                                  const std::map<std::string, std::vector<Frontend>>& services);

}  // namespace skerry::proxy
