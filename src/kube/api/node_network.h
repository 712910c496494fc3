// What server and nodes agree on about the network between nodes (docs/networking/pod-network.md). It stands on each
// Node, so a node knows it with its range of addresses, also without a server.
#pragma once

#include <string>

#include "lib/json/json.h"

namespace skerry::api {

// The server's --flannel-backend; a cluster that never had another than "vxlan" has none.
inline constexpr char kNetworkBackend[] = "skerry.io/flannel-backend";
// The node's public key, in base64. Only the node sets it; who removes it makes the node take a new one.
inline constexpr char kWireGuardKey[] = "skerry.io/wireguard-key";

inline std::string network_backend_of(const Json& node) {
  return json::str(node, {"metadata", "annotations", kNetworkBackend});
}
inline std::string wireguard_key_of(const Json& node) {
  return json::str(node, {"metadata", "annotations", kWireGuardKey});
}

}  // namespace skerry::api
