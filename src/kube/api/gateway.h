// What server and nodes agree on about the Gateways that Skerry serves (docs/networking/gateway-api.md).
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "kube/api/object.h"

namespace skerry::api {

// The label of a Service that leads to a Gateway, of its slices, and of the Gateway's plan.
inline constexpr char kGatewayPart[] = "skerry.io/of-gateway";

// It stands in the annotations of a Service that is there while any Gateway is served (kube/client/node_sources.h).
// Every node may read what it names, and keeps that.
struct GatewayCharter {
  static constexpr char kNamespace[] = "kube-system", kName[] = "skerry-gateway", kKey[] = "kube-system/skerry-gateway";

  std::set<std::string> plans{}, secrets{};  // "namespace/name"; a plan is a ConfigMap (net/gateway/translate.h)
  // Host -> namespace, of what Gateways serve on 80 and 443 of the nodes: no Ingress of another namespace gets it.
  std::map<std::string, std::string> owners{};
  std::set<std::string> routed{};  // Services that are the parent of a route in the mesh

  static bool stands_in(const Object& service) {
    return service.meta().name == kName && service.meta().ns == kNamespace;
  }
  static GatewayCharter of(const ObjectPtr& service);  // null: nothing is served
  Json service() const;
  bool operator==(const GatewayCharter&) const = default;
};

// Whose a name is, for certificates: noted in this ConfigMap while any Gateway is served, whether or not a certificate
// is asked for, as it could not be told later who came first.
inline constexpr char kHostLedgerKey[] = "kube-system/skerry-certified-hosts";
using HostOwners = std::map<std::string, std::string>;                // host -> namespace
using HostClaims = std::vector<std::pair<std::string, std::string>>;  // the same, the oldest first
HostOwners hosts_in(const Json& ledger);
std::string host_lines(const HostOwners& owners);

// Who had a host keeps it while he names it. Free ones go by the Ingresses' charter (kube/api/ingress.h), then to
// Gateways; never to one namespace below the wildcard of another.
HostOwners settle_hosts(const HostOwners& by_ingress, const HostClaims& by_gateways, const HostOwners& before);

// The wildcards of Gateways that keep `host`, the nearest first. They reach over any number of labels, but "*.com"
// keeps only one: else it would keep everything.
std::vector<std::string> wildcards_keeping(const std::string& host);

}  // namespace skerry::api
