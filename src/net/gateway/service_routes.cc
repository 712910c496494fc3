#include "net/gateway/service_routes.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "kube/api/gateway.h"
#include "kube/api/mesh.h"
#include "lib/base/ip_address.h"
#include "net/proxy/mesh_services.h"

namespace skerry::gateway {
namespace {

constexpr size_t kBytesOfFrontend = 300;

// By appProtocol, or else by the first word of the port's name.
std::string declared_protocol(const Json& port) {
  const std::string name = json::str(port, "name");
  return json::str(port, "appProtocol", name.substr(0, name.find('-')));
}

// A route on a port with another protocol would break its connections.
bool speaks_plain_http(const Json& port, bool is_only_port) {
  constexpr std::string_view kHttp[] = {"http", "http2", "grpc", "web", "h2c", "kubernetes.io/h2c", "kubernetes.io/ws"};
  constexpr std::string_view kOthers[] = {"tcp",  "tls",   "https",    "amqp",       "mongo", "mongodb",
                                          "mqtt", "mysql", "postgres", "postgresql", "redis"};
  const std::string protocol = declared_protocol(port);
  if (std::ranges::count(kHttp, protocol) > 0) return true;
  if (port.contains("appProtocol") || std::ranges::count(kOthers, protocol) > 0) return false;
  const int64_t number = json::integer(port, "port");
  return (is_only_port && number != 443) || number == 80 || number == 8080;
}

std::vector<int64_t> ports_meant_by(const Json& reference, const Json& service) {
  const Json& all = json::list_of(json::find(service, "spec"), "ports");
  const bool names_port = reference.contains("port") || reference.contains("sectionName");
  std::vector<int64_t> numbers;
  for (const Json& port : all) {
    const int64_t number = json::integer(port, "port");
    const std::string name = json::str(port, "name");
    const bool is_meant = names_port ? json::integer(reference, "port", number) == number &&
                                           json::str(reference, "sectionName", name) == name
                                     : speaks_plain_http(port, all.size() == 1);
    if (is_meant && json::str(port, "protocol", "TCP") == "TCP") numbers.push_back(number);
  }
  return numbers;
}

}  // namespace

bool refers_to_service(const Json& reference) {
  const std::string group = json::str(reference, "group", kGroup);
  return json::str(reference, "kind") == "Service" && (group.empty() || group == "core" || group == kGroup);
}

Fault ServiceRoutes::check_parent(const Item& route, const std::string& key, const Json& service) const {
  if (route.kind != "HTTPRoute" && route.kind != "GRPCRoute")
    return {"UnsupportedValue", "only an HTTPRoute or a GRPCRoute can have a Service as its parent"};
  if (service.is_null()) return {"NoMatchingParent", "Service " + key + " does not exist"};
  if (!IpAddress::parse(json::str(service, {"spec", "clusterIP"})))
    return {"UnsupportedValue", "Service " + key + " has no cluster IP"};
  if (api::split_key(key).first == route.ns) return {};
  const Json space = world_.find(api::kNamespaces, route.ns);
  if (json::str(space, {"metadata", "labels", api::mesh::kLabel}) != api::mesh::kLabelValue)
    return {"UnsupportedValue", "the route would apply to its own namespace, which is not in the mesh"};
  if (!proxy::is_proxied_without_route(service))
    return {"UnsupportedValue", "the mesh does not balance Service " + key + ", so only its namespace can route it"};
  return {};
}

ServiceRoutes::Attached ServiceRoutes::attach(const Item& route, const Json& reference, Room& memory) {
  const std::string ns = json::str(reference, "namespace", route.ns);
  const std::string key = api::make_key(ns, json::str(reference, "name"));
  const bool is_consumer = ns != route.ns;
  Attached result{read_mesh_rules(world_, route, is_consumer), {}};
  const Rules& rules = result.rules;
  const Json service = world_.find(api::kServices, key);
  const std::vector<int64_t> ports = ports_meant_by(reference, service);
  const std::string text = json::dump(rules.planned);
  result.refused = check_parent(route, key, service);
  if (json::str(reference, "group", kGroup) == kGroup)
    result.refused = {"NoMatchingParent", "a Service as the parent needs group: \"\""};
  if (ports.empty())
    result.refused.note(
        {"NoMatchingParent", "Service " + key + " has no such port: name a port for HTTP in parentRefs"});
  if (rules.empty()) result.refused.note(rules.dropped);
  if (result.refused) return result;
  if (!steps_.take(route.ns, rules.pattern_steps) ||
      !bytes_.take(route.ns, text.size() + kBytesOfFrontend * ports.size()) ||
      !memory.take(route.ns, memory_as_json(text) + rules.bytes_for_host * ports.size()) ||
      (!services_.contains(key) && !names_.take(route.ns, key.size() + 1))) {
    result.refused = {"UnsupportedValue", "the namespace has reached its limit for routes on Services"};
    return result;
  }
  Plan& plan = plans_[route.ns];
  for (const int64_t port : ports) {
    Json& frontend = plan.frontends[key + ":" + std::to_string(port)];
    frontend["service"] = key;
    frontend["port"] = port;
    frontend["clients"] = is_consumer ? route.ns : "";
    frontend["routes"].push_back({{"route", plan.routes.size()}, {"hosts", Json::array({""})}});
  }
  plan.routes.push_back(rules.planned);
  services_.insert(key);
  return result;
}

std::map<std::string, Json> ServiceRoutes::plans() const {
  std::map<std::string, Json> all;
  for (const auto& [ns, plan] : plans_)
    all[api::make_key(api::GatewayCharter::kNamespace, "skerry-mesh-" + ns)] = {{"routes", plan.routes},
                                                                                {"frontends", plan.frontends}};
  return all;
}

}  // namespace skerry::gateway
