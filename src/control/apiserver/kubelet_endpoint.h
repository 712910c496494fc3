// KubeletEndpoint: where the API server reaches a node, and how the two know each other.
#pragma once

#include "kube/auth/pki.h"
#include "kube/tunnel/server_end.h"
#include "lib/http/proxy.h"
#include "lib/json/json.h"

namespace skerry::apiserver {

// ServiceUnavailable for a Node without an address.
Result<http::Upstream> kubelet_endpoint(const Json& node, const auth::Pki& pki, const tunnel::ServerEnd& tunnels);

}  // namespace skerry::apiserver
