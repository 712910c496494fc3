// Services: cluster IPs and node ports.
#include <algorithm>
#include <map>
#include <set>

#include "control/registry/strategy.h"
#include "kube/api/validate/service.h"

namespace skerry::registry {
namespace {

std::string owner_of(const Json& service) {
  return api::make_key(json::str(service, {"metadata", "namespace"}), json::str(service, {"metadata", "name"}));
}

Status refusal(const Json& service, const api::FieldErrors& errors) {
  return errors.to_status("", "Service", json::str(service, {"metadata", "name"}));
}

Status invalid(const Json& service, std::string_view field, const Json& value, const Error& error) {
  if (!error.is(Reason::kInvalid)) return error;
  api::FieldErrors errors;
  errors.invalid(field, value, error.message);
  return refusal(service, errors);
}

bool allocates_node_ports(const Json& spec) {
  std::string type = json::str(spec, "type");
  return type == "NodePort" || (type == "LoadBalancer" && json::boolean(spec, "allocateLoadBalancerNodePorts", true));
}

// clusterIP is the first of clusterIPs, and all that older clients know of.
void link_cluster_ips(Json& spec, const Json& old_spec) {
  const std::string ip = json::str(spec, "clusterIP");
  const Json& list = json::list_of(spec, "clusterIPs");
  const bool left_behind = ip != json::str(old_spec, "clusterIP") && list == json::list_of(old_spec, "clusterIPs");
  if (!list.empty() && !left_behind) return;
  if (ip.empty()) spec.erase("clusterIPs");
  else spec["clusterIPs"] = Json::array({ip});
}

// The policy decides how many addresses and families a Service has: a second one comes and goes with it.
void fit_to_policy(api::FieldErrors& errors, Json& spec, const Json& old_spec) {
  const std::string policy = json::str(spec, "ipFamilyPolicy");
  for (auto [key, what] : {std::pair{"clusterIPs", "cluster IP"}, {"ipFamilies", "IP family"}}) {
    const Json& had = json::list_of(old_spec, key);
    if (had.size() < 2) continue;
    if (policy == "SingleStack" && json::find(spec, key) == had) spec[key].erase(1);
    if (policy != "SingleStack" && json::list_of(spec, key).size() == 1)
      errors.invalid("spec.ipFamilyPolicy", policy,
                     std::string("must be 'SingleStack' to release the secondary ") + what);
  }
  for (auto [key, what] : {std::pair{"clusterIPs", "cluster IPs"}, {"ipFamilies", "IP families"}})
    if (policy == "SingleStack" && json::list_of(spec, key).size() > 1)
      errors.invalid(
          "spec.ipFamilyPolicy", policy,
          std::string("must be 'RequireDualStack' or 'PreferDualStack' when multiple ") + what + " are specified");
}

// A wish for both families ("PreferDualStack") gets what the cluster has. A Service with neither an address nor a
// selector is only a name for what somebody lists, so it may have any.
void choose_families(api::FieldErrors& errors, Json& spec, const Json& old_spec,
                     const std::vector<std::string>& there) {
  const bool only_a_name = json::str(spec, "clusterIP") == "None" && json::find(spec, "selector").empty();
  if (!spec.contains("ipFamilyPolicy"))
    spec["ipFamilyPolicy"] = json::str(old_spec, "ipFamilyPolicy", only_a_name ? "RequireDualStack" : "SingleStack");
  const std::string policy = json::str(spec, "ipFamilyPolicy");
  const auto stays = [&](const char* key) { return json::find(spec, key) == json::find(old_spec, key); };
  // The cluster may have got a second family: that alone changes no Service.
  if (policy == "PreferDualStack" && stays("ipFamilyPolicy") && stays("type") && stays("clusterIPs") &&
      stays("ipFamilies"))
    return;
  fit_to_policy(errors, spec, old_spec);
  Json& families = spec["ipFamilies"];
  const Json ips = json::list_of(spec, "clusterIPs");
  for (size_t i = families.size(); i < ips.size() && ips[i] != "None"; ++i) {
    const std::string family = ips[i].get<std::string>().find(':') == std::string::npos ? "IPv4" : "IPv6";
    if (std::ranges::count(there, family) != 0) families.push_back(family);
    else errors.invalid(api::index("spec.clusterIPs", i), ips, family + " is not configured on this cluster");
  }
  if (!errors.empty()) return;
  if (families.empty()) families.push_back(there[0]);
  if (!only_a_name) {
    if (policy == "RequireDualStack" && there.size() < 2)
      errors.invalid("spec.ipFamilyPolicy", policy, "this cluster is not configured for dual-stack services");
    for (size_t i = 0; i < families.size(); ++i)
      if (std::ranges::count(there, families[i].get<std::string>()) == 0)
        errors.invalid(api::index("spec.ipFamilies", i), families[i], "not configured on this cluster");
  }
  if (policy != "SingleStack" && families.size() == 1 && (only_a_name || there.size() == 2))
    families.push_back(families[0] == "IPv4" ? "IPv6" : "IPv4");
}

Status allocate_ips(StrategyContext& context, Json& service, const Json& old_spec) {
  Json& spec = service["spec"];
  if (!api::has_cluster_ip(spec)) {
    spec.erase("internalTrafficPolicy");
    return {};
  }
  api::FieldErrors errors;
  api::validate_cluster_ips(errors, spec);
  if (errors.empty()) choose_families(errors, spec, old_spec, context.services.families());
  TRY(refusal(service, errors));
  if (json::str(spec, "clusterIP") == "None") return {};
  const std::vector<std::string> families = json::strings(spec["ipFamilies"]);
  Json& ips = spec["clusterIPs"];
  // That those it had stay the same, validation sees to.
  for (size_t i = std::min(json::list_of(old_spec, "clusterIPs").size(), ips.size()); i < families.size(); ++i) {
    if (i == ips.size()) ips.push_back(TRY(context.services.any_ip(families[i])));
    else if (Status s = context.services.ip(ips[i], owner_of(service)); !s)
      return invalid(service, "spec.clusterIPs", ips, s.error());
  }
  spec["clusterIP"] = Json(ips[0]);
  return {};
}

// Ports of one number (53 for TCP and for UDP) get the same node port, if they come without.
Status fill_node_ports(StrategyContext& context, Json& ports) {
  std::map<int64_t, int> given;
  for (Json& port : ports) {
    if (json::integer(port, "nodePort") != 0) continue;
    int& number = given[json::integer(port, "port")];
    if (number == 0) number = TRY(context.services.any_port());
    port["nodePort"] = number;
  }
  return {};
}

// Those that a client names are looked at, also where none are to be allocated.
Status allocate_ports(StrategyContext& context, Json& service) {
  Json& spec = service["spec"];
  const std::string owner = owner_of(service);
  if (api::may_have_node_ports(spec) && spec.contains("ports") && spec["ports"].is_array()) {
    std::set<int64_t> wanted;
    size_t i = 0;
    for (Json& port : spec["ports"]) {
      int64_t number = json::integer(port, "nodePort");
      // The same number may serve TCP and UDP of one Service.
      if (number != 0 && wanted.insert(number).second)
        if (Status s = context.services.port(static_cast<int>(number), owner); !s)
          return invalid(service, "spec.ports[" + std::to_string(i) + "].nodePort", number, s.error());
      ++i;
    }
    if (allocates_node_ports(spec)) TRY(fill_node_ports(context, spec["ports"]));
  }
  if (api::needs_health_port(spec)) {
    if (int64_t number = json::integer(spec, "healthCheckNodePort"); number != 0) {
      if (Status s = context.services.port(static_cast<int>(number), owner); !s)
        return invalid(service, "spec.healthCheckNodePort", number, s.error());
    } else {
      spec["healthCheckNodePort"] = TRY(context.services.any_port());
    }
  }
  return {};
}

std::set<int64_t> node_ports_in(const Json& spec) {
  std::set<int64_t> numbers;
  for (const Json& port : json::list_of(spec, "ports")) numbers.insert(json::integer(port, "nodePort"));
  numbers.erase(0);
  return numbers;
}

// Fields that only some Services have.
struct FieldOfSome {
  const char* key;
  bool (*has)(const Json& spec);
  bool allocated = false;
};
constexpr FieldOfSome kFieldsOfSome[] = {
    {"clusterIP", api::has_cluster_ip, true},
    {"clusterIPs", api::has_cluster_ip, true},
    {"healthCheckNodePort", api::needs_health_port, true},
    {"ipFamilies", api::has_cluster_ip},
    {"ipFamilyPolicy", api::has_cluster_ip},
    {"allocateLoadBalancerNodePorts", api::is_load_balancer},
    {"loadBalancerClass", api::is_load_balancer},
    {"externalTrafficPolicy", api::is_reached_from_outside},
};

// A client that sends a Service without the addresses and ports it was given keeps them.
void keep_allocated(Json& spec, const Json& old_spec) {
  for (const auto& [key, has, allocated] : kFieldsOfSome)
    if (allocated && has(spec) && has(old_spec) && !spec.contains(key) && old_spec.contains(key))
      spec[key] = old_spec[key];
  if (!allocates_node_ports(spec) || !allocates_node_ports(old_spec) || !spec.contains("ports")) return;
  const std::set<int64_t> named = node_ports_in(spec);
  std::map<std::string, int64_t> had;
  for (const Json& port : json::list_of(old_spec, "ports"))
    had[json::str(port, "name")] = json::integer(port, "nodePort");
  for (Json& port : spec["ports"])
    if (const int64_t number = had[json::str(port, "name")];
        json::integer(port, "nodePort") == 0 && number != 0 && !named.contains(number))
      port["nodePort"] = number;
}

// What a Service no longer needs is dropped, where the client left it as it was.
void drop_unneeded(Json& spec, const Json& old_spec) {
  for (const FieldOfSome& field : kFieldsOfSome)
    if (field.has(old_spec) && !field.has(spec) && json::find(spec, field.key) == json::find(old_spec, field.key))
      spec.erase(field.key);
  if (api::may_have_node_ports(spec) || !spec.contains("ports")) return;
  const std::set<int64_t> had = node_ports_in(old_spec), has = node_ports_in(spec);
  if (std::includes(had.begin(), had.end(), has.begin(), has.end()))
    for (Json& port : spec["ports"]) port.erase("nodePort");
}

}  // namespace

Status prepare_service(StrategyContext& context, Json& service) {
  if (!service.contains("spec") || !service["spec"].is_object()) return {};  // validation says so
  service["status"] = {{"loadBalancer", Json::object()}};
  link_cluster_ips(service["spec"], Json());
  TRY(allocate_ips(context, service, Json()));
  return allocate_ports(context, service);
}

Status prepare_service_update(StrategyContext& context, Json& service, const Json& old) {
  if (!service.contains("spec") || !service["spec"].is_object()) return {};
  Json& spec = service["spec"];
  const Json& old_spec = json::find(old, "spec");
  if (spec == old_spec) return {};
  keep_allocated(spec, old_spec);
  link_cluster_ips(spec, old_spec);
  drop_unneeded(spec, old_spec);
  if (!api::is_load_balancer(spec)) service["status"]["loadBalancer"] = Json::object();
  // What it has stays reserved for it, what is new is allocated.
  TRY(allocate_ips(context, service, old_spec));
  return allocate_ports(context, service);
}

}  // namespace skerry::registry
