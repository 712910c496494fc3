// Where pods/proxy and services/proxy may lead, and what they do not take along. Pure.
//
// A pod's address is what its node says. The API server connects to it from inside: to its own loopback address, or to
// whatever only it can reach, if nobody looked.
#pragma once

#include <string>

#include "lib/base/result.h"
#include "lib/http/proxy.h"
#include "lib/http/server.h"
#include "lib/json/json.h"

namespace skerry::apiserver {

// BadRequest "address not allowed" unless a pod on this node can have it: one of the node's range of pod addresses or,
// on the host's network, one of the node's own; and never one that no machine has.
Status check_pod_address(const Json& pod, const Json& node, const std::string& address);

// Has the proxy leave out everything by which the caller showed the API server who it is.
void leave_out_credentials(const http::Request& request, http::ProxyOptions& options);

}  // namespace skerry::apiserver
