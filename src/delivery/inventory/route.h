// The route that answers queries from the stored reports. Its parameters are in docs/reference/fleet.md.
#pragma once

#include <memory>

#include "delivery/inventory/collector.h"
#include "kube/client/api_route.h"

namespace skerry::inventory {

inline constexpr char kInventoryPath[] = "/v1-skerry/hub/inventory";

client::ApiRoute inventory_route(std::shared_ptr<Collector::Slot> slot);

}  // namespace skerry::inventory
