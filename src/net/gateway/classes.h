// GatewayClasses: which are Skerry's, and what they are told. Pure.
#pragma once

#include "net/gateway/world.h"

namespace skerry::gateway {

bool is_own_class(const Item& item);
Fault fault_of_class(const Item& gateway_class);
Json status_of_class(const World& world, const Item& gateway_class);

}  // namespace skerry::gateway
