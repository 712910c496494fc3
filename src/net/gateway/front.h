// A Gateway's front: the Service that gives it an address, and leads from there to the proxy of the same node. Pure.
//
//   client -> the Service's address and port -> the node's own address, at the Service's node port -> the proxy
//
// So addresses and ports are given out by those who do that for all Services, and a Gateway gets none that its maker
// could not have had with a Service of his own. Traffic stays on the node, and so the client's address survives.
#pragma once

#include "kube/api/machine.h"
#include "net/gateway/listeners.h"

namespace skerry::gateway {

using api::Machine;

std::string front_key(const Item& gateway);
// The uid of the Gateway that controls this Service; empty: none does.
std::string gateway_behind(const Json& service);
std::string front_port_name(const Listener& listener);

// `there` (or null), as it should be. What others have added to it stays.
Json front_service(const Item& gateway, const std::vector<Listener>& listeners, Json there);

// The EndpointSlices that list all nodes, 1,000 in each. A node stays in the slice that it is in: moved to another, it
// could be in none for a moment.
struct FrontSlices {
  std::vector<Json> wanted;
  std::vector<std::string> unused;  // the names of those to delete
};
using FindSlice = std::function<Json(const std::string& name)>;  // null: it does not exist
FrontSlices front_slices(const Json& service, const std::vector<Machine>& machines, const FindSlice& find);

}  // namespace skerry::gateway
