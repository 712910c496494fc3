#include "net/gateway/front.h"

#include "kube/api/gateway.h"
#include "lib/base/strings.h"
#include "net/gateway/conditions.h"
#include "net/loadbalancer/verdict.h"

namespace skerry::gateway {
namespace {

// What was written for the Gateway last time: so what it does not ask for any more can be taken away.
constexpr char kCopied[] = "skerry.io/from-gateway";
constexpr size_t kMostEndpointsOfSlice = 1000;

Json controlled_by(const std::string& api_version, const char* kind, const Json& owner) {
  Json reference;
  reference["apiVersion"] = api_version;
  reference["kind"] = kind;
  for (const char* field : {"name", "uid"}) reference[field] = json::str(owner, {"metadata", field});
  reference["controller"] = true;
  return Json(1, reference);
}

void copy_infrastructure(const Item& gateway, Json& metadata) {
  Json asked;
  for (const char* map : {"labels", "annotations"})
    asked[map] = json::object_or_empty(json::find(gateway.spec("infrastructure"), map));
  std::vector<std::string> addresses;
  for (const Json& address : json::array_or_empty(gateway.spec("addresses")))
    if (const std::string value = json::str(address, "value"); !value.empty()) addresses.push_back(value);
  if (!addresses.empty()) asked["annotations"][balancer::kWantedAddresses] = join(addresses, ",");

  const Json before = json::parse_json(json::str(metadata, {"annotations", kCopied})).value_or(Json());
  Json keys = Json::object();
  for (const char* map : {"labels", "annotations"}) {
    for (const std::string& key : json::strings(json::find(before, map)))
      if (metadata[map].is_object()) metadata[map].erase(key);
    for (const auto& [key, value] : asked[map].get_ref<Json::object_t&>()) {
      metadata[map][key] = value;
      keys[map].push_back(key);
    }
  }
  metadata["annotations"][kCopied] = json::dump(keys);
}

std::string front_slice_name(const Json& service, const std::string& family, size_t index) {
  return json::str(service, {"metadata", "name"}) + "." + to_lower(family) +
         (index == 0 ? "" : "." + std::to_string(index + 1));
}

using NodeAddresses = std::map<std::string, IpAddress>;  // by name

Json front_slice(const Json& service, const std::string& family, size_t index, const NodeAddresses& nodes) {
  Json slice;
  Json& metadata = slice["metadata"];
  metadata["name"] = front_slice_name(service, family, index);
  metadata["namespace"] = json::str(service, {"metadata", "namespace"});
  metadata["ownerReferences"] = controlled_by("v1", "Service", service);
  metadata["labels"]["kubernetes.io/service-name"] = json::str(service, {"metadata", "name"});
  metadata["labels"]["endpointslice.kubernetes.io/managed-by"] = "gateway.skerry.io";
  metadata["labels"][api::kGatewayPart] = "true";
  slice["addressType"] = family;
  for (const Json& of_service : json::list_of(json::find(service, "spec"), "ports")) {
    Json& port = slice["ports"].emplace_back();
    for (const char* field : {"name", "protocol"}) port[field] = json::str(of_service, field);
    port["port"] = json::integer(of_service, "nodePort");
  }
  Json& endpoints = slice["endpoints"];
  for (const auto& [name, address] : nodes) {
    Json& endpoint = endpoints.emplace_back();
    endpoint["addresses"].push_back(address.str());
    endpoint["nodeName"] = name;
    endpoint["conditions"]["ready"] = true;
  }
  return slice;
}

// A node that is not ready is among them: it may only have lost its server, and nobody but itself is led to it.
NodeAddresses addresses_of_family(const std::vector<Machine>& machines, bool v4) {
  NodeAddresses nodes;
  for (const Machine& machine : machines)
    for (const IpAddress& address : machine.addresses)
      if (address.is_v4() == v4) nodes.try_emplace(machine.name, address);
  return nodes;
}

void add_slices_of_family(const Json& service, const std::string& family, NodeAddresses unplaced, const FindSlice& find,
                          FrontSlices& out) {
  std::vector<NodeAddresses> slices;
  for (Json there; !(there = find(front_slice_name(service, family, slices.size()))).is_null();) {
    NodeAddresses& nodes = slices.emplace_back();
    for (const Json& endpoint : json::list_of(there, "endpoints"))
      if (nodes.size() < kMostEndpointsOfSlice) nodes.insert(unplaced.extract(json::str(endpoint, "nodeName")));
  }
  for (size_t i = 0; i == 0 || !unplaced.empty(); i++) {
    NodeAddresses& nodes = i < slices.size() ? slices[i] : slices.emplace_back();
    while (!unplaced.empty() && nodes.size() < kMostEndpointsOfSlice) nodes.insert(unplaced.extract(unplaced.begin()));
  }
  // Only from the end, because the search above stops at the first missing name.
  while (slices.size() > 1 && slices.back().empty()) {
    slices.pop_back();
    out.unused.push_back(front_slice_name(service, family, slices.size()));
  }
  for (size_t i = 0; i < slices.size(); i++) out.wanted.push_back(front_slice(service, family, i, slices[i]));
}

}  // namespace

std::string front_key(const Item& gateway) {
  const std::string name = "gateway-" + gateway.name;
  return api::make_key(gateway.ns,
                       is_dns_label(name) ? name : "gateway-" + json::str(gateway.object, {"metadata", "uid"}));
}

std::string gateway_behind(const Json& service) {
  const Json& owner = json::entry_with(json::find(service, {"metadata", "ownerReferences"}), "controller", true);
  const bool is_front = json::find(service, {"metadata", "labels"}).contains(api::kGatewayPart);
  return is_front && json::str(owner, "kind") == "Gateway" ? json::str(owner, "uid") : "";
}

std::string front_port_name(const Listener& listener) {
  return (listener.udp() ? "udp-" : "tcp-") + std::to_string(listener.port);
}

Json front_service(const Item& gateway, const std::vector<Listener>& listeners, Json there) {
  const bool is_new = there.is_null();
  Json& metadata = there["metadata"];
  metadata["name"] = api::split_key(front_key(gateway)).second;
  metadata["namespace"] = gateway.ns;
  metadata["ownerReferences"] = controlled_by(gateway.gvr.api_version(), "Gateway", gateway.object);
  copy_infrastructure(gateway, metadata);
  metadata["labels"][api::kGatewayPart] = "true";
  if (is_label_value(gateway.name)) metadata["labels"][std::string(kGroup) + "/gateway-name"] = gateway.name;

  Json& spec = there["spec"];
  Json ports = Json::array();
  for (const Listener& listener : listeners) {
    const std::string name = front_port_name(listener);
    if (!listener.has_place() || !json::entry_with(ports, "name", name).is_null()) continue;
    Json port = json::entry_with(json::find(spec, "ports"), "name", name);
    port["name"] = name;
    port["port"] = listener.port;
    port["protocol"] = listener.udp() ? "UDP" : "TCP";
    ports.push_back(std::move(port));
  }
  spec["ports"] = std::move(ports);
  spec["type"] = "LoadBalancer";
  spec["allocateLoadBalancerNodePorts"] = true;
  spec["internalTrafficPolicy"] = spec["externalTrafficPolicy"] = "Local";
  if (is_new) spec["ipFamilyPolicy"] = "PreferDualStack";
  spec.erase("selector");
  return there;
}

FrontSlices front_slices(const Json& service, const std::vector<Machine>& machines, const FindSlice& find) {
  FrontSlices slices;
  for (const std::string& family : json::strings(json::find(service, {"spec", "ipFamilies"})))
    add_slices_of_family(service, family, addresses_of_family(machines, family == "IPv4"), find, slices);
  return slices;
}

}  // namespace skerry::gateway
