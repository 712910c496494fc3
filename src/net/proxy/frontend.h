// Frontend: one address and port of a Service, and who answers there. What the data planes are told.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "lib/base/ip_address.h"
#include "lib/json/json.h"

namespace skerry::proxy {

inline constexpr IpAddress kLocalhost = IpAddress::v4(0x7f000001);
inline constexpr const char* kProxyNameLabel = "service.kubernetes.io/service-proxy-name";  // another proxy serves it

struct Backend {
  IpAddress ip;
  uint16_t port = 0;
  auto operator<=>(const Backend&) const = default;
};

// loadBalancerSourceRanges, of both families; all frontends of a Service share them.
struct SourceRanges {
  std::shared_ptr<const std::vector<IpRange>> list;  // null: everybody may come
  bool operator==(const SourceRanges& other) const {
    return list && other.list ? *list == *other.list : list == other.list;
  }
};

struct Frontend {
  enum class Kind {
    kClusterIp,
    kNodePort,
    kExternalIp,   // also of somebody else's load balancer
    kPoolAddress,  // of Skerry's load balancer: nothing but its Service is reached there
    kNodeAddress,  // of Skerry's load balancer: this node's own, where all else comes first
  };
  Kind kind = Kind::kClusterIp;
  IpAddress ip;  // 0.0.0.0 or :: for a node port: every address of the node
  uint16_t port = 0;
  uint8_t protocol = 6;  // IPPROTO_*
  uint32_t affinity_s = 0;
  bool keep_source = false;       // externalTrafficPolicy: Local: no masquerade
  std::vector<Backend> backends;  // sorted; empty: connections are refused
  std::vector<Backend> inside;    // with keep_source: for clients within the cluster, to whom the policy does not apply
  std::vector<Backend> serving;   // UDP only: all that keep the flows they have, also if they get no new ones
  SourceRanges sources;
  bool operator==(const Frontend&) const = default;
};

// The node for which is planned.
struct Viewpoint {
  std::string node;
  std::string zone{};
  std::vector<IpAddress> addresses{};  // its own; none where it is excluded from load balancers
  std::vector<IpRange> internal{};     // the cluster's ranges, in which there are no external addresses
  std::set<std::string> silent{};      // nodes whose heartbeats have ended (net/loadbalancer/election.h)
  std::set<std::string> dead{};        // Those of them that were heard before. All Services avoid their pods.
};

// For how long the Service wants a connection to wait for a pod, ten minutes at most; none: it is refused.
std::optional<std::chrono::milliseconds> connection_hold(const Json& service);

// From a Service and its EndpointSlices, for each family of the Service. Ready endpoints, of these the near ones where
// hints say so; where there are none, those that are terminating but still serving, unless connections are held.
// Headless and ExternalName Services have no frontends. Pure.
std::vector<Frontend> plan_frontends(const Json& service, const std::vector<Json>& slices, const Viewpoint& here);

struct EndpointCount {
  int ready = 0, draining = 0;  // on the node
  bool any_ready = false;       // anywhere
};
EndpointCount count_endpoints(const std::vector<Json>& slices, const IpAddress& family, const std::string& node);

// Whether network policies would let `client` connect to `backend`. They let the node itself, and so its relay.
// It is empty if that is not known yet.
using MayReach = std::function<std::optional<bool>(const IpAddress& client, const Backend& backend, bool is_open)>;

}  // namespace skerry::proxy
