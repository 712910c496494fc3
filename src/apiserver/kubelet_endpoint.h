// KubeletEndpoint: where the API server reaches a node, and how the two know each other.
#pragma once

#include "auth/pki.h"
#include "http/proxy.h"
#include "json/json.h"
#include "tunnel/server_end.h"

namespace skerry::apiserver {

// ServiceUnavailable for a Node without an address.
Result<http::Upstream> kubelet_endpoint(const Json& node, const auth::Pki& pki, const tunnel::ServerEnd& tunnels);

}  // namespace skerry::apiserver
