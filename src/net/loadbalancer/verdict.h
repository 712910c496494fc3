// What the server has decided about a LoadBalancer Service, and nodes act on. It is a condition in the Service's
// status, which tenants cannot write.
#pragma once

#include <set>

#include "kube/api/corev1.h"
#include "kube/api/load_balancer.h"
#include "kube/api/object.h"
#include "kube/api/pod.h"
#include "lib/base/ip_families.h"
#include "lib/base/strings.h"

namespace skerry::balancer {

// The annotation by which a Service asks for addresses, one of each family.
inline constexpr char kWantedAddresses[] = "skerry.io/load-balancer-ips";

// A second one, with kOnNodes. Its message lists the ports that were given: the spec's are what a tenant wishes.
inline constexpr char kPortsCondition[] = "skerry.io/PortsOfNodes";

// "80/TCP/IPv4", of an entry of spec.ports.
inline std::string name_of_port(const Json& port, const IpAddress& family) {
  return std::to_string(json::integer(port, "port")) + "/" + json::str(port, "protocol", "TCP") + "/" +
         family_name(family);
}

inline std::set<std::string> given_ports(const Json& service) {
  const std::string listed = json::str(api::find_condition(service, kPortsCondition), "message");
  std::set<std::string> names;
  for (const std::string_view name : split(listed, ' ')) names.emplace(name);
  return names;
}

enum class Mode { kNone, kNodes, kPool };  // kNone: pending, or somebody else's

inline Mode mode_of(const Json& service) {
  const Json& condition = api::find_condition(service, kCondition);
  if (json::str(service, {"spec", "type"}) != "LoadBalancer" || json::str(condition, "status") != "True")
    return Mode::kNone;
  return json::str(condition, "reason") == kOnNodes ? Mode::kNodes : Mode::kPool;
}

// It has the type LoadBalancer, or still has the condition from then.
inline bool may_be_balanced(const api::Object& object) {
  const api::corev1::Service service(object);
  return service.spec().type() == "LoadBalancer" || api::condition_in(service, kCondition);
}

}  // namespace skerry::balancer
