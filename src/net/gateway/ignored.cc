#include "net/gateway/ignored.h"

#include <algorithm>
#include <set>

#include "kube/api/selector.h"
#include "lib/base/strings.h"
#include "net/gateway/filters.h"

namespace skerry::gateway {
namespace {

using api::FieldPlace;

bool has_control_character(std::string_view text) {
  return std::ranges::any_of(text, [](unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7f; });
}

void note_in_conditions(const FieldPlace& list, bool headers) {
  std::set<std::string> names;
  for (const FieldPlace& one : list.items()) {
    one.only("type name value");
    const std::string name = one["name"].text(), value = one["value"].text();
    if (!names.insert(headers ? to_lower(name) : name).second) one.ignore("only the first entry for a name counts");
    if (!headers) continue;
    if (name.empty() || name.find_first_of(" :") != name.npos || has_control_character(name))
      one["name"].ignore("no request has a header of this name");
    if (has_control_character(value) || (one["type"].value() != "RegularExpression" && trim(value) != value))
      one["value"].ignore("no request has a header with a line break, or with white space at its ends");
  }
}

void note_in_match(const FieldPlace& match, bool grpc) {
  match.only(grpc ? "method headers" : "path method headers queryParams");
  note_in_conditions(match["headers"], true);
  note_in_conditions(match["queryParams"], false);
  if (grpc) {
    match["method"].only("type service method");
    for (const FieldPlace& name : {match["method"]["service"], match["method"]["method"]})
      if (has_control_character(name.text())) name.ignore("no call has a name with a line break");
    return;
  }
  if (match["method"].value() == "CONNECT") match["method"].ignore("CONNECT is always answered with 405");
  const FieldPlace path = match["path"];
  path.only("type value");
  const std::string value = path["value"].text();
  if (has_control_character(value) ||
      (path["type"].value() != "RegularExpression" && value.find_first_of("?#") != value.npos))
    path["value"].ignore("a request's path has no line break, query or fragment");
}

void note_in_namespaces(const FieldPlace& namespaces) {
  namespaces.only("from selector");
  const FieldPlace selector = namespaces["selector"];
  if (namespaces["from"].value() != "Selector") return selector.ignore("it needs `from: Selector`");
  selector.only("matchLabels matchExpressions");
  if (!api::LabelSelector::from_json(selector.value())) selector.ignore("it is invalid and selects no namespace");
}

void note_in_listener(const FieldPlace& listener, const Json& frontend) {
  listener.only("name hostname port protocol tls allowedRoutes");
  listener["allowedRoutes"].only("namespaces kinds");
  note_in_namespaces(listener["allowedRoutes"]["namespaces"]);
  const std::string protocol = listener["protocol"].text();
  if ((protocol == "TCP" || protocol == "UDP") && !listener["hostname"].text().empty())
    listener["hostname"].ignore(protocol + " has no host names");
  const FieldPlace tls = listener["tls"];
  if (protocol != "HTTPS" && protocol != "TLS") return tls.ignore("only HTTPS and TLS listeners use it");
  tls.only("mode certificateRefs");
  if (tls["mode"].value() == "Passthrough") {
    if (!tls["certificateRefs"].value().empty()) tls["certificateRefs"].ignore("TLS is passed through");
    return;
  }
  const Json& of_port = json::entry_with(json::find(frontend, "perPort"), "port", listener["port"].value());
  const Json& clients = of_port.is_null() ? json::find(frontend, "default") : json::find(of_port, "tls");
  if (protocol == "TLS" && clients.contains("validation"))
    listener.ignore("spec.tls.frontend checks the clients of HTTPS listeners only");
}

void note_in_gateway(const FieldPlace& spec) {
  if (spec["defaultScope"].value() == "None")
    spec.only("gatewayClassName listeners addresses infrastructure allowedListeners tls defaultScope");
  else spec.only("gatewayClassName listeners addresses infrastructure allowedListeners tls");
  spec["infrastructure"].only("labels annotations parametersRef");
  note_in_namespaces(spec["allowedListeners"]["namespaces"]);
  spec["tls"].only("frontend backend");
  spec["tls"]["backend"].only("clientCertificateRef");
  const FieldPlace frontend = spec["tls"]["frontend"];
  frontend.only("default perPort");
  std::set<int64_t> ports;
  for (const FieldPlace& entry : frontend["perPort"].items())
    if (!ports.insert(json::integer(entry.value(), "port")).second) entry.ignore("only the first for a port counts");
  for (const FieldPlace& listener : spec["listeners"].items()) note_in_listener(listener, frontend.value());
}

void note_in_tls_policy(const FieldPlace& spec) {
  spec.only("targetRefs validation");
  const FieldPlace validation = spec["validation"];
  validation.only("caCertificateRefs wellKnownCACertificates hostname subjectAltNames");
  if (!validation["caCertificateRefs"].value().empty())
    validation["wellKnownCACertificates"].ignore("caCertificateRefs override it");
  for (const FieldPlace& target : spec["targetRefs"].items())
    if (!target["group"].text().empty() || target["kind"].text() != "Service") target.ignore("it is not a Service");
}

}  // namespace

void note_ignored_in_rule(const FieldPlace& rule, bool grpc) {
  rule.only("name matches filters backendRefs timeouts retry sessionPersistence");
  const auto no_target = [](const Json&) { return ingress::kNoTarget; };
  (void)filters_of(rule, no_target);
  (void)policy_of(rule, "", grpc);
  for (const FieldPlace& match : rule["matches"].items()) note_in_match(match, grpc);
  for (const FieldPlace& backend : rule["backendRefs"].items()) {
    backend.only("group kind namespace name port weight filters");
    (void)filters_of(backend, no_target);
  }
}

void report_ignored_fields(const Item& item, Conditions& conditions) {
  api::IgnoredFields ignored;
  const FieldPlace spec(ignored, json::find(item.object, "spec"), "spec");
  if (item.kind == "Gateway") note_in_gateway(spec);
  if (item.kind == "BackendTLSPolicy") note_in_tls_policy(spec);
  if (item.kind == "ListenerSet") {
    spec.only("parentRef listeners");
    for (const FieldPlace& listener : spec["listeners"].items()) note_in_listener(listener, Json());
    const FieldPlace notes(ignored, json::find(item.object, {"metadata", "annotations"}), "metadata.annotations");
    notes["skerry.io/issuer"].ignore("certificates are issued for Gateways and Ingresses only");
  }
  if (!ignored.empty()) conditions.set("skerry.io/IgnoredFields", true, "UnsupportedValue", ignored.message());
}

}  // namespace skerry::gateway
