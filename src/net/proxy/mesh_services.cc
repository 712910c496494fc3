#include "net/proxy/mesh_services.h"

#include <algorithm>

#include "kube/api/gateway.h"
#include "net/proxy/frontend.h"

namespace skerry::proxy {
namespace {

// Null without a cluster IP.
Json mesh_entry_of(const api::ObjectPtr& object) {
  const Json service = object ? object->json() : Json();
  const Json& spec = json::find(service, "spec");
  if (!IpAddress::parse(json::str(spec, "clusterIP"))) return {};
  Json entry{{"addresses", json::find(spec, "clusterIPs")},
             {"affinity", json::str(spec, "sessionAffinity") == "ClientIP"},
             {"proxied", is_proxied_without_route(service)}};
  for (const Json& port : json::list_of(spec, "ports"))
    if (json::str(port, "protocol", "TCP") == "TCP") entry["ports"].push_back({{"port", json::find(port, "port")}});
  return entry;
}

}  // namespace

// The API server and Gateways are not pods. With a local traffic policy, nothing leaves the node. A Service that holds
// its connections has a relay of its own.
bool is_proxied_without_route(const Json& service) {
  const Json& metadata = json::find(service, "metadata");
  const Json& labels = json::find(metadata, "labels");
  return (json::str(metadata, "namespace") != "default" || json::str(metadata, "name") != "kubernetes") &&
         !labels.contains(api::kGatewayPart) && !labels.contains(kProxyNameLabel) &&
         json::str(service, {"spec", "internalTrafficPolicy"}) != "Local" && !connection_hold(service);
}

Json list_mesh_services(const std::vector<api::ObjectPtr>& services) {
  const auto is_marker = [](const api::ObjectPtr& one) { return api::GatewayCharter::stands_in(*one); };
  const auto marker = std::ranges::find_if(services, is_marker);
  const std::set<std::string> routed = api::GatewayCharter::of(marker == services.end() ? nullptr : *marker).routed;
  Json all = Json::object();
  for (const api::ObjectPtr& service : services) {
    Json entry = mesh_entry_of(service);
    if (entry.is_null()) continue;
    if (routed.contains(service->key())) entry["proxied"] = true;
    all[service->key()] = std::move(entry);
  }
  return all;
}

bool changes_mesh_services(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  return api::GatewayCharter::stands_in(after ? *after : *before) || mesh_entry_of(before) != mesh_entry_of(after);
}

}  // namespace skerry::proxy
