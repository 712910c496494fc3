// Whether older routes get the requests that a route would match. Pure.
//
// This repeats how routes attach to listeners, because the layers do not allow net/gateway here, and because another
// controller may serve the Gateway.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "lib/json/json.h"

namespace skerry::rollouts {

// The objects that decide which listeners a route is attached to.
struct RouteParents {
  std::map<std::string, Json> listeners;         // The listeners of Gateways and ListenerSets, by parent_id().
  std::map<std::string, Json> namespace_labels;  // By the name of the namespace.
};

// "Kind namespace/name" for an entry of the route's parentRefs.
std::string parent_id(const Json& route, const Json& reference);

// `rivals` are routes of the same kind that share a match with `route`. If the older ones among them take precedence
// on every listener and hostname of `route`, returns the "namespace/name" of one of them. Otherwise returns nothing,
// and also if the listeners of a parent are unknown.
std::string shadowing_route(const Json& route, const std::vector<Json>& rivals, const RouteParents& parents);

}  // namespace skerry::rollouts
