#include "control/controllers/api_endpoints.h"

#include "control/controllers/object_util.h"
#include "kube/api/servers.h"

namespace skerry::controllers {
namespace {

constexpr const char* kNamespace = "default";
constexpr const char* kServiceName = "kubernetes";

}  // namespace

ApiEndpoints::ApiEndpoints(Context& context, std::string service_ip, std::vector<std::string> addresses,
                           std::string servers, uint16_t port)
    : Part(context, "api-endpoints"),
      service_ip_(std::move(service_ip)),
      addresses_(std::move(addresses)),
      servers_(std::move(servers)),
      port_(port) {
  const Key key = api::make_key(kNamespace, kServiceName);
  for (auto& gvr : {api::kServices, api::kEndpoints, api::kEndpointSlices})
    cache(gvr).add_handler([this, key](auto& before, auto& after) {
      if ((after ? after : before)->key() == key) queue_.enqueue(key);
    });
  queue_.enqueue(key);
}

void ApiEndpoints::set_addresses(std::vector<std::string> addresses, std::string servers) {
  *addresses_.lock() = std::move(addresses);
  *servers_.lock() = std::move(servers);
  queue_.enqueue(api::make_key(kNamespace, kServiceName));
}

Status ApiEndpoints::keep_service() {
  if (service_ip_.empty()) return {};
  const Json ports = Json::array({{{"name", "https"}, {"port", 443}, {"protocol", "TCP"}, {"targetPort", port_}}});
  const api::ObjectPtr existing = cache(api::kServices).get(api::make_key(kNamespace, kServiceName));
  if (!existing) {
    Json service = {
        {"apiVersion", "v1"},
        {"kind", "Service"},
        {"metadata", {{"name", kServiceName}, {"labels", {{"component", "apiserver"}, {"provider", "kubernetes"}}}}},
        {"spec", {{"type", "ClusterIP"}, {"clusterIP", service_ip_}, {"ports", ports}}}};
    auto created = client().create(api::kServices, kNamespace, std::move(service));
    if (!created && !created.error().is(Reason::kAlreadyExists)) return created.error();
    return {};
  }
  Json service = existing->json();
  Json& spec = service["spec"];
  if (json::str(spec, "clusterIP") != service_ip_ && json::str(spec, "type") != "ExternalName") {
    // A cluster IP cannot be changed: the Service is made anew.
    auto removed = client().remove(api::kServices, kNamespace, kServiceName);
    if (!removed && !removed.error().is(Reason::kNotFound)) return removed.error();
    return {};
  }
  // A selector would lead the API's clients to pods.
  if (json::str(spec, "type") == "ClusterIP" && !spec.contains("selector") && json::find(spec, "ports") == ports)
    return {};
  for (const char* key : {"selector", "externalName", "loadBalancerSourceRanges"}) spec.erase(key);
  spec["type"] = "ClusterIP";
  spec["clusterIP"] = service_ip_;
  spec["clusterIPs"] = Json::array({service_ip_});
  spec["ports"] = ports;
  auto updated = client().update(api::kServices, kNamespace, std::move(service));
  if (!updated) return updated.error();
  return {};
}

Result<Outcome> ApiEndpoints::reconcile(const Key& key) {
  TRY(keep_service());
  const std::vector<std::string> addresses = *addresses_.lock();
  if (addresses.empty() || !cache(api::kServices).get(key)) return Outcome{};
  Json listed = Json::array(), endpoints = Json::array();
  bool six = false;
  for (auto& a : addresses) {
    listed.push_back({{"ip", a}});
    endpoints.push_back({{"addresses", Json::array({a})}, {"conditions", {{"ready", true}}}});
    six = a.find(':') != std::string::npos;
  }
  Json port = {{"name", "https"}, {"port", port_}, {"protocol", "TCP"}};
  TRY(write(api::kEndpoints,
            {{"apiVersion", "v1"},
             {"kind", "Endpoints"},
             {"metadata",
              {{"name", kServiceName},
               {"namespace", kNamespace},
               {"labels", {{"endpointslice.kubernetes.io/skip-mirror", "true"}}}}},
             {"subsets", Json::array({{{"addresses", listed}, {"ports", Json::array({port})}}})}},
            {"subsets"}));
  TRY(write(api::kEndpointSlices,
            {{"apiVersion", "discovery.k8s.io/v1"},
             {"kind", "EndpointSlice"},
             {"metadata",
              {{"name", kServiceName},
               {"namespace", kNamespace},
               {"labels", {{"kubernetes.io/service-name", kServiceName}}}}},
             {"addressType", six ? "IPv6" : "IPv4"},
             {"endpoints", endpoints},
             {"ports", Json::array({port})}},
            {"addressType", "endpoints", "ports"}));
  return Outcome{};
}

Status ApiEndpoints::write(const api::Gvr& gvr, const Json& wanted, std::initializer_list<const char*> fields) {
  api::ObjectPtr existing = cache(gvr).get(api::make_key(kNamespace, kServiceName));
  if (!existing) {
    auto created = client().create(gvr, kNamespace, wanted);
    if (!created) return created.error();
    return {};
  }
  Json value = existing->json();
  // Of a slice that has just been made it is written in the next pass.
  const std::string servers = gvr == api::kEndpointSlices ? *servers_.lock() : "";
  bool changed = json::str(value, {"metadata", "annotations", api::kServersAnnotation}) != servers;
  if (changed) value["metadata"]["annotations"][api::kServersAnnotation] = servers;
  if (changed && servers.empty()) value["metadata"]["annotations"].erase(api::kServersAnnotation);
  for (auto field : fields)
    if (json::find(value, field) != wanted[field]) {
      value[field] = wanted[field];
      changed = true;
    }
  for (auto& [label, text] : wanted["metadata"]["labels"].items())
    if (json::find(value, {"metadata", "labels", label}) != text) {
      value["metadata"]["labels"][label] = text;
      changed = true;
    }
  if (!changed) return {};
  auto updated = client().update(gvr, kNamespace, std::move(value));
  if (!updated) return updated.error();
  return {};
}

}  // namespace skerry::controllers
