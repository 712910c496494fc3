// The condition in which the server records the addresses of a LoadBalancer Service (net/loadbalancer/verdict.h).
#pragma once

namespace skerry::balancer {

inline constexpr char kCondition[] = "skerry.io/LoadBalancer";
// Its reasons while it is True. The message then is the list of addresses, by which another writer's are told from
// ours.
inline constexpr char kOnNodes[] = "NodeAddresses", kFromPool[] = "AddressPool";

}  // namespace skerry::balancer
