// Endpoints and EndpointSlices.
#include "kube/api/kinds.h"
#include "kube/api/validate/addresses.h"
#include "kube/api/validate_names.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

void check_endpoint_host(const Spot& endpoint) {
  endpoint["hostname"].allow(dns_label_problem);
  endpoint["nodeName"].allow(dns_subdomain_problem);
}

void check_endpoint_port(const Spot& port) {
  if (!port["name"].empty()) port["name"].check(dns_label_problem);
  port["protocol"].one_of("SCTP TCP UDP");
  port["appProtocol"].allow(qualified_name_problem);
}

void check_endpoints(const Spot& object) {
  for (const Spot& subset : object["subsets"]) {
    if (!subset["addresses"] && !subset["notReadyAddresses"])
      subset.required("must specify `addresses` or `notReadyAddresses`");
    for (const char* list : {"addresses", "notReadyAddresses"})
      for (const Spot& address : subset[list]) {
        check_ip(address["ip"]);
        address["ip"].check(special_ip_problem);
        check_endpoint_host(address);
      }
    const Spot ports = subset["ports"];
    for (const Spot& port : ports) {
      if (ports.size() > 1) port["name"].need();
      port["port"].between(1, 65535);
      check_endpoint_port(port);
    }
  }
}

void check_endpoint_domain(const Spot& address) {
  std::string_view name = address.text();
  if (name.ends_with('.')) name.remove_suffix(1);
  if (!address.need() || !address.check(dns_subdomain_problem, name)) return;
  if (name.find('.') == name.npos)
    return address.invalid_text(name, "should be a domain with at least two segments separated by dots");
  for (std::string_view label : split(name, '.')) address.check(dns_label_problem, label);
}

void check_slice_addresses(const Spot& addresses, const Spot& type) {
  addresses.need("must contain at least 1 address");
  for (const Spot& address : addresses.at_most(100)) {
    if (type.is("FQDN")) check_endpoint_domain(address);
    if (!type.is("IPv4 IPv6") || !address.check(type.is("IPv4") ? ip_problem : address_problem)) continue;
    if (type.is("IPv4") != is_ipv4(address.text()))
      address.told_at(addresses).invalid("must be an " + type.text() + " address");
    address.check(special_ip_problem);
  }
}

void check_slice_hints(const Spot& hints, Spot::Problem problem) {
  Texts names;
  for (const Spot& hint : hints.at_most(8)) {
    hint["name"].unique(names);
    hint["name"].check(problem);
  }
}

void check_endpoint_slice(const Spot& slice) {
  const Spot type = slice["addressType"], endpoints = slice["endpoints"].at_most(1000),
             ports = slice["ports"].at_most(20000);
  if (type.need()) type.one_of("FQDN IPv4 IPv6");
  for (const Spot& endpoint : endpoints) {
    check_slice_addresses(endpoint["addresses"], type);
    check_endpoint_host(endpoint);
    check_slice_hints(endpoint["hints.forZones"], label_value_problem);
    check_slice_hints(endpoint["hints.forNodes"], dns_subdomain_problem);
  }
  Texts names;
  for (const Spot& port : ports) {
    check_endpoint_port(port);
    port["name"].unique(names);
  }
}

}  // namespace

void validate_endpoints(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_endpoints);
}

void validate_endpoint_slice(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_endpoint_slice);
  if (old != nullptr) keep_fields(errors, object, *old, "addressType");
  else if (json::str(object, "addressType") == "FQDN") errors.warn("spec.addressType: FQDN endpoints are deprecated");
}

}  // namespace skerry::api
