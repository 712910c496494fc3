// Which Services the mesh's proxy balances for the pods of the mesh. The kernel balances all others. Pure.
#pragma once

#include "lib/json/json.h"
#include "net/proxy/frontend.h"

namespace skerry::proxy {

// Without a selector, the endpoints can be anywhere. With a local traffic policy, nothing leaves the node. A Service
// that holds its connections has a relay of its own. The parent of a route is always proxied.
inline bool is_proxied_without_route(const Json& service) {
  return !json::find(service, {"spec", "selector"}).empty() && !connection_hold(service) &&
         json::str(service, {"spec", "internalTrafficPolicy"}) != "Local";
}

}  // namespace skerry::proxy
