// What server and nodes agree on about the Gateways that Skerry serves (docs/gateway.md).
#pragma once

#include <map>
#include <set>
#include <string>

#include "api/object.h"

namespace skerry::api {

// The label of a Service that leads to a Gateway, of its slices, and of the Gateway's plan.
inline constexpr char kGatewayPart[] = "skerry.io/of-gateway";

// It stands in the annotations of a Service that is there while any Gateway is served (client/node_sources.h). Every
// node may read what it names, and keeps that.
struct GatewayCharter {
  static constexpr char kNamespace[] = "kube-system", kName[] = "skerry-gateway", kKey[] = "kube-system/skerry-gateway";

  std::set<std::string> plans{}, secrets{};  // "namespace/name"; a plan is a ConfigMap (gateway/translate.h)
  // Host -> namespace, of what Gateways serve on 80 and 443 of the nodes: no Ingress of another namespace gets it.
  std::map<std::string, std::string> owners{};

  static bool stands_in(const Object& service) {
    return service.meta().name == kName && service.meta().ns == kNamespace;
  }
  static GatewayCharter of(const ObjectPtr& service);  // null: nothing is served
  Json service() const;
  bool operator==(const GatewayCharter&) const = default;
};

}  // namespace skerry::api
