#include "control/apiserver/service_endpoints.h"

#include <vector>

#include "control/admission/node_addresses.h"
#include "control/apiserver/proxy_rules.h"

namespace skerry::apiserver {

Error object_not_found(const std::string& resource, const std::string& name) {
  Error error(Reason::kNotFound, resource + " \"" + name + "\" not found");
  auto details = std::make_shared<ErrorDetails>();
  details->name = name;
  details->kind = resource;
  error.details = std::move(details);
  return error;
}

Status ServiceEndpoints::check_address(const Json& pod, const std::string& address) const {
  auto node = registry_.find(api::kNodes, "", json::str(pod, {"spec", "nodeName"}));
  TRY(check_pod_address(pod, node ? node->json() : Json(), address));
  if (!node || !json::boolean(pod, {"spec", "hostNetwork"})) return {};
  // A node at another site may have a server's private address. Without its tunnel, that would reach the server's
  // ports.
  const IpAddress ip = TRY(IpAddress::parse(address));
  for (const api::ObjectPtr& other : registry_.objects(api::kNodes)) {
    if (other->meta().name == node->meta().name ||
        !api::find_label(other->meta().labels, "node-role.kubernetes.io/control-plane"))
      continue;
    if (const auto server = admission::NodeAddresses::of(other->json()); server.is_live && server.has(ip))
      return Error(Reason::kBadRequest, "address not allowed: the server " + other->meta().name + " has it too");
  }
  return {};
}

// Anybody who may write EndpointSlices could name any address.
std::string ServiceEndpoints::node_behind(const std::string& ns, const Json& endpoint,
                                          const std::string& address) const {
  const Json& ref = json::find(endpoint, "targetRef");
  if (json::str(ref, "kind") != "Pod" || json::str(ref, "namespace") != ns) return "";
  auto object = registry_.find(api::kPods, ns, json::str(ref, "name"));
  if (!object) return "";
  const Json pod = object->json();
  bool has_it = json::str(pod, {"status", "podIP"}) == address;
  for (const Json& ip : json::list_of(json::find(pod, "status"), "podIPs")) has_it |= json::str(ip, "ip") == address;
  return has_it && check_address(pod, address) ? json::str(pod, {"spec", "nodeName"}) : "";
}

Result<Endpoint> ServiceEndpoints::follow(const std::string& ns, const std::string& name, int64_t port) const {
  const auto object = registry_.find(api::kServices, ns, name);
  const Json service = object ? object->json() : Json();
  if (json::str(service, {"spec", "type"}) != "ExternalName") return choose(ns, name, std::to_string(port));
  return Endpoint{json::str(service, {"spec", "externalName"}), static_cast<uint16_t>(port)};
}

Result<Endpoint> ServiceEndpoints::choose(const std::string& ns, const std::string& name,
                                          const std::string& port) const {
  auto object = registry_.find(api::kServices, ns, name);
  if (!object) return object_not_found("services", name);
  const Json service = object->json();
  const Json& ports = json::array_or_empty(json::find(service, {"spec", "ports"}));
  std::string port_name;
  bool found = false;
  for (const auto& p : ports) {
    const bool only = port.empty() && ports.size() == 1;
    if (!only && (port.empty() || (json::str(p, "name") != port && std::to_string(json::integer(p, "port")) != port)))
      continue;
    port_name = json::str(p, "name");
    found = true;
  }
  if (!found && !(port.empty() && !ports.empty()))
    return Error(Reason::kServiceUnavailable, "no service port \"" + port + "\" found for service \"" + name + "\"");
  std::vector<tunnel::Destination> endpoints;
  for (const auto& slice_object : registry_.objects(api::kEndpointSlices, ns)) {
    const std::string* owner = api::find_label(slice_object->meta().labels, "kubernetes.io/service-name");
    if (!owner || *owner != name) continue;
    const Json slice = slice_object->json();
    int64_t target = 0;
    for (const auto& p : json::array_or_empty(json::find(slice, "ports")))
      if (json::str(p, "name") == port_name) target = json::integer(p, "port");
    if (target < 1 || target > 65535) continue;
    for (const auto& e : json::array_or_empty(json::find(slice, "endpoints"))) {
      const std::vector<std::string> addresses = json::strings(json::find(e, "addresses"));
      if (addresses.empty() || !json::boolean(e, {"conditions", "ready"}, true)) continue;
      if (std::string node = node_behind(ns, e, addresses[0]); !node.empty())
        endpoints.push_back({std::move(node), addresses[0], static_cast<uint16_t>(target)});
    }
  }
  if (endpoints.empty())
    return Error(Reason::kServiceUnavailable, "no endpoints available for service \"" + name + "\"");
  const tunnel::Destination& chosen = endpoints[random_.below(endpoints.size())];
  return Endpoint{chosen.address, chosen.port, tunnels_.way_to(chosen)};
}

}  // namespace skerry::apiserver
