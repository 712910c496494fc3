// The nftables table that leads packets for frontends to their backends. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "network/nftables.h"
#include "proxy/dataplane.h"

namespace skerry::proxy {

network::Table plan_service_table(const NftablesOptions& options,
                                  const std::map<std::string, std::vector<Frontend>>& services);

}  // namespace skerry::proxy
