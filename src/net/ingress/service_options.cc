#include "net/ingress/service_options.h"

#include "kube/api/object.h"
#include "lib/crypto/sha256.h"
#include "net/ingress/annotation_reader.h"

namespace skerry::ingress {
namespace {

std::string service_key(std::string_view name) {
  return std::string(kTraefikAnnotations).append("service.").append(name);
}

const Json& port_of_service(const Json& service, const std::string& port) {
  for (const Json& one : json::list_of(json::find(service, "spec"), "ports"))
    if (json::str(one, "name") == port || std::to_string(json::integer(one, "port")) == port) return one;
  static const Json kNone;
  return kNone;
}

// `by_port`: as in Traefik, the port's number or name can ask for TLS.
void read_scheme(AnnotationReader& in, const Json& port, bool by_port, Target& target) {
  const bool looks_secure =
      by_port && (json::integer(port, "port") == 443 || json::str(port, "name").starts_with("https"));
  const bool is_h2c = json::str(port, "appProtocol") == "kubernetes.io/h2c";
  const std::string scheme = to_lower(in.text(service_key("serversscheme")));
  target.tls = scheme.empty() ? looks_secure && !is_h2c : scheme == "https";
  target.http2 = scheme == "h2c";
  if (!scheme.empty() && scheme != "http" && !target.tls && !target.http2) in.refuse(service_key("serversscheme"));
}

void read_sticky_cookie(AnnotationReader& in, ServiceOptions& out) {
  const auto key = [](const char* name) { return service_key("sticky.cookie") + name; };
  const bool has_settings = in.has_any(key("."));
  if (!in.flag(key(""), has_settings)) return;
  // Each Service has its own by default, so that two on one host do not overwrite each other's.
  out.cookie = in.word(key(".name"), "_" + crypt::sha256_hex(out.target.service).substr(0, 5));
  std::string& attributes = out.cookie_attributes = "; Path=" + in.word(key(".path"), "/");
  if (const std::string domain = in.word(key(".domain")); !domain.empty()) attributes += "; Domain=" + domain;
  if (const int64_t age_s = in.number(key(".maxage"), 0, INT32_MIN); age_s != 0)
    attributes += "; Max-Age=" + std::to_string(std::max<int64_t>(age_s, 0));
  if (in.flag(key(".httponly"))) attributes += "; HttpOnly";
  if (in.flag(key(".secure"))) attributes += "; Secure";
  const std::string site = to_lower(in.text(key(".samesite")));
  for (const char* value : {"None", "Lax", "Strict"})
    if (site == to_lower(value)) attributes.append("; SameSite=").append(value);
}

// A ServersTransport that does not skip verification asks for a protection that is not applied.
void read_transport(AnnotationReader& in, const std::string& ns, References& references, ServiceOptions& out) {
  const std::string reference = in.text(service_key("serverstransport"));
  if (reference.empty()) return;
  const Json& entry = references.transport(ns, reference);
  auto& problems = out.target.tls ? out.closed_by : out.not_honoured;
  if (!entry.contains("spec"))
    return problems.push_back(reference + " (" + json::str(entry, "error", "it is not resolved yet") + ")");
  const std::string name = "ServersTransport " + json::str(entry, "key");
  const Json& spec = json::object_or_empty(json::find(entry, "spec"));
  if (json::boolean(spec, "insecureSkipVerify")) out.target.trust.verify = false;
  if (const std::string sni = to_lower(json::str(spec, "serverName")); is_dns_subdomain(sni)) {
    out.target.trust.name = sni;
    out.target.trust.verify = !json::boolean(spec, "insecureSkipVerify");
  }
  for (const auto& item : spec.items()) {
    const std::string& field = item.key();
    if (field == "insecureSkipVerify" || field == "serverName" || field == "disableHTTP2") continue;
    const bool harmless = field == "forwardingTimeouts" || field == "maxIdleConnsPerHost";
    (harmless ? out.not_honoured : problems).push_back(name + ": " + field);
  }
}

// A name in the cluster leads to that Service, which has to invite the namespace. Any other is resolved on each node.
void follow_external_name(const Json& service, const Json& port, const Annotated& ingress, References& references,
                          Target& target) {
  const std::string ns = api::split_key(target.service).first;
  std::string host = to_lower(json::str(service, {"spec", "externalName"}));
  if (host.ends_with('.')) host.pop_back();
  if (!port.is_null()) target.port = std::to_string(json::integer(port, "port"));
  if (const int64_t number = json::integer(port, "targetPort"); number > 0 && !ingress.for_traefik)
    target.port = std::to_string(number);  // as ingress-nginx does
  if (const std::string key = service_of_dns_name(host); !key.empty()) {
    target.service = key;
    if (api::split_key(key).first != ns) target.guest = ns, target.guest_for_auth = false;
  } else if (parse_int(target.port)) {
    const Json& allowed = references.backend_hosts(ns);
    target.external_host = host;
    target.allowed_hosts = allowed.is_string() ? allowed.get<std::string>() : "";
    if (!target.tls || !target.trust.name.empty() || IpAddress::parse(host)) return;
    target.trust.name = host;
    target.trust.verify = !ingress.names_protocol;
  }
}

}  // namespace

ServiceOptions read_service_options(Target target, const Json& service, const Annotated& ingress,
                                    References& references) {
  ServiceOptions out{.target = std::move(target)};
  const std::string ns = api::split_key(out.target.service).first;
  const Json& port = port_of_service(service, out.target.port);
  AnnotationReader in(ingress.for_nginx ? Json() : service);
  const bool is_external = json::str(service, {"spec", "type"}) == "ExternalName";
  // Elsewhere, port 443 of a Service often leads to a pod that speaks plain HTTP.
  const bool by_port = ingress.for_traefik || in.has_any(kTraefikAnnotations) || is_external;
  if (!ingress.for_nginx && !ingress.names_protocol) read_scheme(in, port, by_port, out.target);
  read_sticky_cookie(in, out);
  out.target.own_host_header = !in.flag(service_key("passhostheader"), true);
  in.flag(service_key("nativelb"));  // the same pods get the requests
  if (is_external) follow_external_name(service, port, ingress, references, out.target);
  read_transport(in, ns, references, out);
  for (const std::string& key : in.left()) {
    if (!key.starts_with(kTraefikAnnotations)) continue;
    const bool protects = to_lower(key) == service_key("middlewares") && !trim(in.given(key)).empty();
    (protects ? out.closed_by : out.not_honoured)
        .push_back(key + " of Service " + json::str(service, {"metadata", "name"}));
  }
  return out;
}

}  // namespace skerry::ingress
