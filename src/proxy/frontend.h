// Frontend: one address and port of a Service, and who answers there. What the data planes are told.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/ip_address.h"
#include "json/json.h"

namespace skerry::proxy {

struct Backend {
  IpAddress ip;
  uint16_t port = 0;
  auto operator<=>(const Backend&) const = default;
};

struct Frontend {
  enum class Kind { kClusterIp, kExternalIp, kNodePort };
  Kind kind = Kind::kClusterIp;
  IpAddress ip;  // none for a node port: every address of the node
  uint16_t port = 0;
  uint8_t protocol = 6;  // IPPROTO_*
  uint32_t affinity_s = 0;
  bool keep_source = false;       // externalTrafficPolicy: Local: no masquerade
  std::vector<Backend> backends;  // sorted; empty: connections are refused
  bool operator==(const Frontend&) const = default;
};

// For how long the Service wants a connection to wait for a pod, ten minutes at most; none: it is refused.
std::optional<std::chrono::milliseconds> connection_hold(const Json& service);

// From a Service and its EndpointSlices, for the node `node`. Ready endpoints; where there are none, those that are
// terminating but still serving, unless connections are held. Headless and ExternalName Services have no frontends.
// Addresses of the cluster's own ranges (`internal`) are not taken for external ones. All addresses are of the family
// of the Service's. Pure.
std::vector<Frontend> plan_frontends(const Json& service, const std::vector<Json>& slices, const std::string& node,
                                     const std::vector<IpRange>& internal = {});

}  // namespace skerry::proxy
