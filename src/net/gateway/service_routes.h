// ServiceRoutes: the HTTPRoutes and GRPCRoutes whose parent is a Service, and the plans that they make. Pure.
//
// A route in the Service's namespace applies to all pods of the mesh. One in another namespace applies only to the pods
// of that namespace, and replaces the first kind for them.
#pragma once

#include <map>
#include <set>
#include <string>

#include "net/gateway/rules.h"

namespace skerry::gateway {

bool refers_to_service(const Json& parent_reference);

class ServiceRoutes {
 public:
  explicit ServiceRoutes(const World& world) : world_(world) {}

  struct Attached {
    Rules rules;
    Fault refused;
  };
  // The oldest route first. `memory` is that of a node.
  Attached attach(const Item& route, const Json& reference, Room& memory);

  // By the keys of their ConfigMaps: one for each namespace with such routes.
  std::map<std::string, Json> plans() const;
  const std::set<std::string>& services() const { return services_; }

 private:
  struct Plan {
    Json routes = Json::array(), frontends = Json::object();
  };
  Fault check_parent(const Item& route, const std::string& key, const Json& service) const;

  const World& world_;
  std::map<std::string, Plan> plans_;  // by namespace
  std::set<std::string> services_;
  // A plan has to fit into a ConfigMap, and the names of all Services into the marker.
  Room bytes_{8 << 20, 450'000}, steps_{5 * kMostPatternSteps, kMostPatternSteps}, names_{60'000, 12'000};
};

}  // namespace skerry::gateway
