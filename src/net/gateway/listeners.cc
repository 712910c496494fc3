#include "net/gateway/listeners.h"

#include <algorithm>

#include "net/gateway/conditions.h"

namespace skerry::gateway {
namespace {

void choose_kinds(Listener& l) {
  std::vector<std::string> possible;
  if (l.protocol == "HTTP" || l.protocol == "HTTPS") possible = {"HTTPRoute", "GRPCRoute"};
  else if (l.protocol == "TLS" || l.protocol == "TCP" || l.udp()) possible = {l.protocol + "Route"};
  else l.refused = {"UnsupportedProtocol", "Skerry supports the protocols HTTP, HTTPS, TLS, TCP and UDP"};
  const Json& asked = json::list_of(json::find(*l.spec, "allowedRoutes"), "kinds");
  if (asked.empty()) l.kinds = possible;
  for (const Json& one : asked) {
    const std::string kind = json::str(one, "kind");
    if (json::str(one, "group", kGroup) != kGroup || !std::ranges::count(possible, kind))
      l.unresolved.note({"InvalidRouteKinds", "a listener for " + l.protocol + " does not accept " + kind});
    else if (!std::ranges::count(l.kinds, kind)) l.kinds.push_back(kind);
  }
}

void choose_certificates(Keys& keys, Room& plan, Listener& l) {
  constexpr char kInvalid[] = "InvalidCertificateRef";
  const Json& tls = json::find(*l.spec, "tls");
  if (json::str(tls, "mode") == "Passthrough") l.refused = {"UnsupportedValue", "only TLS can be passed through"};
  for (const Json& reference : json::list_of(tls, "certificateRefs")) {
    const Found found = keys.use(*l.owner, reference, kInvalid);
    l.unresolved.note(found.fault);
    if (found.fault) continue;
    if (plan.take(l.owner->ns, found.key.size() + 3)) l.certificates.push_back(found.key);
    else l.unresolved.note({kInvalid, "the Gateway has reached its limit for certificates"});
  }
  if (l.certificates.empty()) l.unresolved.note({kInvalid, "it names no certificate"});
}

void choose_clients(const World& world, const Item& gateway, Keys& keys, Room& plan, Listener& l) {
  const Json& frontend = json::find(gateway.spec("tls"), "frontend");
  const Json& of_port = json::entry_with(json::find(frontend, "perPort"), "port", l.port);
  const Json& validation =
      of_port.is_null() ? json::find(frontend, {"default", "validation"}) : json::find(of_port, {"tls", "validation"});
  if (validation.is_null()) return;
  l.any_client = json::str(validation, "mode") == "AllowInsecureFallback";
  l.authorities = world.authorities(gateway, json::find(validation, "caCertificateRefs"), "InvalidCACertificateKind",
                                    l.unresolved, keys.authorities, l.owner->ns);
  if (l.authorities.empty())
    l.refused.note({"NoValidCACertificate", "there is no CA certificate to verify clients with"});
  if (!plan.take(l.owner->ns, json::dump(l.authorities).size()))
    l.refused.note({"NoValidCACertificate", "the Gateway has reached its limit for client CA certificates"});
}

Fault conflict_between(const Listener& a, const Listener& b) {
  if (a.port != b.port || a.udp() != b.udp()) return {};
  const std::string with = "port " + std::to_string(a.port) + " has another listener ";
  if (a.protocol != b.protocol && !(a.tls() && b.tls())) return {"ProtocolConflict", with + "for " + b.protocol};
  if (a.host == b.host || a.protocol == "TCP" || a.udp()) return {"HostnameConflict", with + "for the same hosts"};
  return {};
}

}  // namespace

Found Keys::use(const Item& from, const Json& reference, const char* invalid) {
  Found found = world_.follow(from, reference, {"Secret", api::kSecrets, invalid, invalid});
  if (found.fault || all_.contains(found.key)) return found;
  if (const Status usable = world_.check_certificate(found.object); !usable)
    found.fault = {invalid, "Secret " + found.key + ": " + usable.error().message};
  else if (!room_.take(from.ns, found.key.size() + 1))
    found.fault = {invalid, found.key + " exceeds the limit for Secrets"};
  else all_.insert(found.key);
  return found;
}

void add_listeners(const World& world, const Item& gateway, const Item& owner, Keys& keys, Room& plan,
                   std::vector<Listener>& all) {
  const size_t first = all.size();
  for (const Json& spec : json::array_or_empty(owner.spec("listeners"))) {
    Listener l{&owner, &spec};
    choose_kinds(l);
    for (size_t i = 0; i < first && l.has_place(); ++i)
      if (all[i].has_place()) l.conflict = conflict_between(l, all[i]);
    const auto has_its_port = [&](const Listener& other) {
      return other.port == l.port && other.udp() == l.udp() && other.has_place();
    };
    if (l.has_place() && std::ranges::none_of(all, has_its_port) && !keys.ports.take(owner.ns, 1))
      l.refused = {"PortUnavailable", "the limit for ports of Gateways is reached"}, l.portless = true;
    all.push_back(std::move(l));
  }
  // Among those of one object there is no winner.
  std::vector<Fault> among_them(all.size());
  for (size_t i = first; i < all.size(); ++i)
    for (size_t k = first; k < all.size(); ++k)
      if (i != k && all[i].has_place() && all[k].has_place()) among_them[i].note(conflict_between(all[i], all[k]));
  for (size_t i = first; i < all.size(); ++i) {
    Listener& l = all[i];
    l.conflict.note(among_them[i]);
    if (l.tls() && !l.passes_through()) choose_certificates(keys, plan, l);
    if (l.protocol == "HTTPS") choose_clients(world, gateway, keys, plan, l);
    if (l.conflict) l.refused = l.conflict;
    for (size_t k = 0; k < i; ++k)
      if (Listener& other = all[k]; l.tls() && other.tls() && l.port == other.port && l.has_place() &&
                                    other.has_place() && hosts_meet(l.host, other.host))
        l.overlaps = other.overlaps = true;
  }
}

Json listener_statuses(const World& world, const Item& owner, const std::vector<Listener>& all, const Fault& idle) {
  Json statuses = Json::array();
  for (const Listener& l : all) {
    if (l.owner != &owner) continue;
    Conditions conditions(world, owner, json::entry_with(json::find(owner.status(), "listeners"), "name", l.name));
    conditions.unless("Accepted", l.refused);
    conditions.set("Conflicted", bool(l.conflict), l.conflict ? l.conflict.reason : "NoConflicts", l.conflict.message);
    conditions.unless("ResolvedRefs", l.unresolved);
    Fault not_served = l.conflict;
    if (!l.served()) not_served.note({"Invalid", (l.refused ? l.refused : l.unresolved).message});
    if (idle) not_served.note({"Pending", idle.message});
    conditions.unless("Programmed", not_served);
    if (l.overlaps)
      conditions.set("OverlappingTLSConfig", true, "OverlappingHostnames", "another listener has some of its hosts");
    Json& status = statuses.emplace_back();
    status["name"] = l.name;
    status["attachedRoutes"] = l.routes.size();
    status["conditions"] = conditions.list();
    Json& kinds = status["supportedKinds"] = Json::array();
    for (const std::string& kind : l.kinds) {
      kinds.emplace_back()["group"] = kGroup;
      kinds.back()["kind"] = kind;
    }
  }
  return statuses;
}

}  // namespace skerry::gateway
