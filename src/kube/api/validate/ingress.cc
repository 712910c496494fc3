// Ingresses and their classes.
#include "kube/api/kinds.h"
#include "kube/api/validate/addresses.h"
#include "kube/api/validate_names.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

std::string ingress_host_problem(std::string_view host) {
  if (host.find('*') == host.npos) return dns_subdomain_problem(host);
  if (host.size() > 253) return "must be no more than 253 characters";
  if (host.starts_with("*.") && is_dns_subdomain(host.substr(2))) return "";
  return "a wildcard DNS-1123 subdomain must start with '*.', followed by a valid DNS subdomain, which must consist of "
         "lower case alphanumeric characters, '-' or '.' and end with an alphanumeric character (e.g. '*.example.com', "
         "regex used for validation is '\\*\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')";
}

void check_ingress_reference(const Spot& reference) {
  reference["apiGroup"].allow(dns_subdomain_problem);
  reference["kind"].need(path_segment_problem);
  reference["name"].need(path_segment_problem);
}

void check_ingress_backend(const Spot& backend) {
  const Spot service = backend["service"], resource = backend["resource"];
  if (service && resource) return backend.invalid_text("", "cannot set both resource and service backends");
  if (resource) return check_ingress_reference(resource);
  if (!service) return backend.invalid_text("", "resource or service backend is required");
  service["name"].need(dns_label_problem);
  const Spot name = service["port.name"], number = service["port.number"];
  if (name && number) return backend.invalid_text("", "cannot set both port name & port number");
  if (!name && !number) backend.required("port name or number is required");
  name.allow(port_name_problem);
  number.between(1, 65535);
}

void check_ingress_path(const Spot& entry) {
  const Spot type = entry["pathType"], path = entry["path"];
  if (!type) return type.required("pathType must be specified");
  type.one_of("Exact ImplementationSpecific Prefix");
  check_ingress_backend(entry["backend"]);
  const bool literal = type.is("Exact Prefix");
  if ((literal || path) && !path.text().starts_with('/')) path.invalid_text(path.text(), "must be an absolute path");
  if (!literal) return;
  for (const char* part : {"//", "/./", "/../", "%2f", "%2F"})
    if (path.text().find(part) != std::string::npos) path.invalid(std::string("must not contain '") + part + "'");
  for (const char* end : {"/..", "/."})
    if (path.text().ends_with(end)) path.invalid(std::string("cannot end with '") + end + "'");
}

void check_ingress(const Spot& ingress) {
  const Spot spec = ingress["spec"], rules = spec["rules"], backend = spec["defaultBackend"];
  if (backend) check_ingress_backend(backend);
  else if (!rules) rules.told_at(spec).invalid("either `defaultBackend` or `rules` must be specified");
  for (const Spot& rule : rules) {
    const Spot host = rule["host"], paths = rule["http.paths"];
    if (meant_address(host.text())) host.invalid("must be a DNS name, not an IP address");
    host.allow(ingress_host_problem);
    if (rule["http"]) paths.need();
    for (const Spot& path : paths) check_ingress_path(path);
  }
  for (const Spot& tls : spec["tls"]) {
    for (const Spot& host : tls["hosts"]) host.check(ingress_host_problem);
    tls["secretName"].allow(dns_subdomain_problem);
  }
  spec["ingressClassName"].allow(dns_subdomain_problem);
}

void check_ingress_status(const Spot& ingress) {
  for (const Spot& entry : ingress["status.loadBalancer.ingress"]) check_balancer_address(entry);
}

void check_ingress_class(const Spot& object) {
  const Spot controller = object["spec.controller"], parameters = object["spec.parameters"];
  controller.no_longer_than(250);
  if (controller.need()) check_domain_path(controller);
  if (!parameters) return;
  check_ingress_reference(parameters);
  const Spot scope = parameters["scope"], ns = parameters["namespace"];
  scope.one_of("Cluster Namespace");
  if (ns && scope.is("Cluster")) return ns.forbidden("`parameters.scope` is set to 'Cluster'");
  if (!ns && scope.is("Namespace")) ns.required("`parameters.scope` is set to 'Namespace'");
  ns.allow(dns_label_problem);
}

}  // namespace

void validate_ingress(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_ingress);
  const Json& annotated = json::find(object, {"metadata", "annotations", "kubernetes.io/ingress.class"});
  if (old != nullptr || annotated.is_null()) return;
  const Json& named = json::find(object, {"spec", "ingressClassName"});
  if (named.is_null())
    errors.warn("annotation \"kubernetes.io/ingress.class\" is deprecated, please use 'spec.ingressClassName' instead");
  else if (named != annotated)
    errors.invalid("annotations.kubernetes.io/ingress.class", annotated,
                   "must match `ingressClassName` when both are specified");
}

void validate_ingress_status(FieldErrors& errors, const Json& object, const Json& old) {
  tell_new_faults(errors, object, &old, check_ingress_status);
}

void validate_ingress_class(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_ingress_class);
  const std::string controller = json::str(object, {"spec", "controller"});
  if (old != nullptr && controller != json::str(*old, {"spec", "controller"}))
    errors.invalid("spec.controller", controller, "field is immutable");
}

}  // namespace skerry::api
