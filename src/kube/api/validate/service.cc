#include "kube/api/validate/service.h"
#include "kube/api/kinds.h"
#include "kube/api/validate/addresses.h"
#include "kube/api/validate_names.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

constexpr std::string_view kOnlyForBalancers = "may only be used when `type` is 'LoadBalancer'";

void check_service_ports(const Spot& spec) {
  const Spot ports = spec["ports"], type = spec["type"];
  if (has_cluster_ip(spec.json()) && !spec["clusterIP"].is("None")) ports.need();
  Texts names;
  std::set<std::pair<std::string_view, int64_t>> numbers, node_ports;
  for (const Spot& port : ports) {
    const Spot name = port["name"], protocol = port["protocol"], target = port["targetPort"],
               node_port = port["nodePort"];
    if ((name || ports.size() > 1) && name.need(dns_label_problem)) name.unique(names);
    port["port"].between(1, 65535);
    protocol.one_of("SCTP TCP UDP");
    if (target.json().is_string()) target.check(port_name_problem);
    else target.between(1, 65535);
    port["appProtocol"].allow(qualified_name_problem);
    if (!numbers.insert({protocol.text(), port["port"].number()}).second) port.duplicate();
    if (!node_port) continue;
    if (type.is("ClusterIP ExternalName")) node_port.forbidden("may not be used when `type` is '" + type.text() + "'");
    if (!node_ports.insert({protocol.text(), node_port.number()}).second) node_port.duplicate();
  }
}

void check_external_name(const Spot& spec) {
  spec.forbid_all("clusterIPs ipFamilies ipFamilyPolicy", "may not be set for ExternalName services");
  const Spot name = spec["externalName"];
  std::string_view text = name.text();
  if (text.ends_with('.')) text.remove_suffix(1);
  if (text.empty()) name.required();
  else name.check(dns_subdomain_problem, text);
}

// Of the field, or else of the annotation that came before it. Both may have blanks around them.
void check_source_ranges(const Spot& spec, const Spot& annotations) {
  const Spot listed = spec["loadBalancerSourceRanges"].told_at(spec["LoadBalancerSourceRanges"]);
  const Spot ranges = listed ? listed : annotations.key("service.beta.kubernetes.io/load-balancer-source-ranges");
  if (ranges && !is_load_balancer(spec.json())) ranges.forbidden(kOnlyForBalancers);
  for (const Spot& range : listed) range.check(cidr_problem, trim(range.text()));
  for (const Spot& range : spec["loadBalancerSourceRanges"])
    if (cidr_problem(range.text()).empty()) check_cidr(range);  // its warning has the proper path
  if (trim(ranges.text()).empty()) return;
  for (std::string_view range : split(ranges.text(), ',')) ranges.check(cidr_problem, trim(range));
}

void check_outer_traffic(const Spot& spec) {
  for (const Spot& ip : spec["externalIPs"])
    if (check_ip(ip)) ip.check(special_ip_problem);
  const Spot policy = spec["externalTrafficPolicy"], health = spec["healthCheckNodePort"];
  if (is_reached_from_outside(spec.json())) policy.one_of("Cluster Local");
  else if (policy) policy.invalid("may only be set for externally-accessible services");
  if (health && !needs_health_port(spec.json()))
    health.invalid("may only be set when `type` is 'LoadBalancer' and `externalTrafficPolicy` is 'Local'");
  if (is_load_balancer(spec.json())) spec["loadBalancerClass"].allow(qualified_name_problem);
  else spec.forbid_all("allocateLoadBalancerNodePorts loadBalancerClass", kOnlyForBalancers);
}

void check_choice_of_endpoints(const Spot& spec, const Spot& annotations) {
  spec["sessionAffinity"].one_of("ClientIP None");
  if (const Spot seconds = spec["sessionAffinityConfig.clientIP.timeoutSeconds"];
      seconds && (seconds.number() <= 0 || seconds.number() > 86400))
    seconds.invalid("must be greater than 0 and less than 86400");
  spec["internalTrafficPolicy"].one_of("Cluster Local");
  const Spot distribution = spec["trafficDistribution"];
  distribution.one_of("PreferClose PreferSameZone PreferSameNode");
  if (distribution.is("PreferClose")) distribution.warn(R"("PreferClose" is deprecated; use "PreferSameZone")");
  const Spot hints = annotations.key("service.kubernetes.io/topology-aware-hints"),
             mode = annotations.key("service.kubernetes.io/topology-mode");
  if (!hints) return;
  if (mode && mode.text() != hints.text())
    mode.invalid("must match annotations[service.kubernetes.io/topology-aware-hints] when both are specified");
  spec.errors().warn(
      "annotation service.kubernetes.io/topology-aware-hints is deprecated, please use "
      "service.kubernetes.io/topology-mode instead");
}

void warn_of_idle_service_fields(const Spot& spec) {
  FieldErrors& errors = spec.errors();
  const bool headless = spec["clusterIP"].is("None"), alias = !has_cluster_ip(spec.json());
  if (headless && spec["loadBalancerIP"]) errors.warn("spec.loadBalancerIP is ignored for headless services");
  if (spec["externalIPs"])
    errors.warn(headless ? "spec.externalIPs is ignored for headless services"
                : alias  ? R"(spec.externalIPs is ignored when spec.type is "ExternalName")"
                         : "spec.externalIPs is deprecated and may no longer be implemented in some clusters");
  if (headless && spec["sessionAffinity"].is("ClientIP"))
    errors.warn("spec.SessionAffinity is ignored for headless services");
  warn_of_spelling(spec["loadBalancerIP"]);
  if (!alias && spec["externalName"])
    errors.warn(R"(spec.externalName is ignored when spec.type is not "ExternalName")");
}

void check_service(const Spot& service) {
  const Spot spec = service["spec"], type = spec["type"], annotations = service["metadata.annotations"];
  type.one_of("ClusterIP ExternalName LoadBalancer NodePort");
  if (has_cluster_ip(spec.json())) validate_cluster_ips(service.errors(), spec.json());
  else check_external_name(spec);
  if (spec["clusterIP"].is("None") && may_have_node_ports(spec.json()))
    spec["clusterIPs[0]"].invalid_text("None", "may not be set to 'None' for " + type.text() + " services");
  check_service_ports(spec);
  spec["selector"].apply(validate_labels);
  check_source_ranges(spec, annotations);
  check_outer_traffic(spec);
  check_choice_of_endpoints(spec, annotations);
  warn_of_idle_service_fields(spec);
}

void check_service_status(const Spot& service) {
  const Spot entries = service["status.loadBalancer.ingress"];
  if (entries && !is_load_balancer(service["spec"].json()))
    return entries.forbidden("may only be used when `spec.type` is 'LoadBalancer'");
  for (const Spot& entry : entries) {
    check_balancer_address(entry);
    if (entry["ip"]) entry["ipMode"].one_of("Proxy VIP");
    else entry.forbid_all("ipMode", "may not be specified when `ip` is not set");
  }
}

}  // namespace

bool has_cluster_ip(const Json& spec) { return json::str(spec, "type") != "ExternalName"; }

bool is_load_balancer(const Json& spec) { return json::str(spec, "type") == "LoadBalancer"; }

bool may_have_node_ports(const Json& spec) { return is_among(json::str(spec, "type"), "NodePort LoadBalancer"); }

bool is_reached_from_outside(const Json& spec) {
  return may_have_node_ports(spec) || (has_cluster_ip(spec) && !list_of(spec, "externalIPs").empty());
}

bool needs_health_port(const Json& spec) {
  return is_load_balancer(spec) && json::str(spec, "externalTrafficPolicy") == "Local";
}

void validate_cluster_ips(FieldErrors& errors, const Json& value) {
  const Spot spec(errors, "spec", value), first = spec["clusterIP"], ips = spec["clusterIPs"],
                                          families = spec["ipFamilies"];
  if (ips && !first) ips.invalid("must be empty when `clusterIP` is not specified");
  else if (ips && ips.at(0).text() != first.text()) ips.invalid("first value must match `clusterIP`");
  Texts seen;
  for (const Spot& family : families) {
    family.one_of("IPv4 IPv6");
    family.unique(seen);
  }
  spec["ipFamilyPolicy"].one_of("PreferDualStack RequireDualStack SingleStack");
  if (ips.size() > 2) return ips.invalid("may only hold up to 2 values");
  if (ips.at(0).is("None")) {
    if (ips.size() > 1) ips.invalid("'None' must be the first and only value");
    return;
  }
  for (const Spot& ip : ips) {
    if (!ip.check(ip_problem)) return;
    if (const Spot family = families.at(ip.position()); family.is(is_ipv4(ip.text()) ? "IPv6" : "IPv4"))
      ip.invalid("expected an " + family.text() + " value as indicated by `" + index("ipFamilies", ip.position()) +
                 "`");
  }
  if (ips.size() == 2 && !are_of_both_families(meant_address(ips.at(0).text()), meant_address(ips.at(1).text())))
    ips.invalid("may specify no more than one IP for each IP family");
}

void validate_service(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_service);
  if (old == nullptr) return;
  const Spot spec(errors, "spec", json::find(object, "spec")), before(errors, "spec", json::find(*old, "spec"));
  auto changes = [&](const char* key, bool (*has)(const Json&)) {
    return has(spec.json()) && has(before.json()) && spec[key].json() != before[key].json();
  };
  if (changes("clusterIP", has_cluster_ip))
    spec["clusterIPs"].told_at(spec["clusterIPs[0]"]).invalid("may not change once set");
  else if (changes("clusterIPs", has_cluster_ip) && spec["clusterIPs"].size() == 2 && before["clusterIPs"].size() == 2)
    spec["clusterIPs"].told_at(spec["clusterIPs[1]"]).invalid("may not change once set");
  if (changes("loadBalancerClass", is_load_balancer)) spec["loadBalancerClass"].invalid("may not change once set");
  if (changes("healthCheckNodePort", needs_health_port)) spec["healthCheckNodePort"].forbidden("field is immutable");
}

void validate_service_status(FieldErrors& errors, const Json& object, const Json& old) {
  tell_new_faults(errors, object, &old, check_service_status);
}

}  // namespace skerry::api
