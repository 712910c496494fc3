#include "net/gateway/post.h"

#include <algorithm>

#include "kube/api/pod.h"
#include "net/gateway/conditions.h"
#include "net/gateway/ignored.h"
#include "net/loadbalancer/verdict.h"

namespace skerry::gateway {
namespace {

constexpr size_t kMostGatewayAddresses = 16, kMostListeners = 1000, kBytesOfListener = 200;

Fault fault_of_spec(const Item& gateway) {
  if (!json::find(gateway.spec("infrastructure"), "parametersRef").is_null())
    return {"InvalidParameters", "Skerry's Gateways have no parameters"};
  for (const Json& address : json::array_or_empty(gateway.spec("addresses"))) {
    const std::string value = json::str(address, "value");
    if (json::str(address, "type", "IPAddress") != "IPAddress" || (!value.empty() && !IpAddress::parse(value)))
      return {"UnsupportedAddress", "only an IPAddress can be asked for"};
  }
  return {};
}

// Those of the route's that the listener has something in common with. They stay as wide as they were written: that
// decides between routes, and the listener sees only its own names anyway.
std::vector<std::string> hosts_at(const Item& route, const Listener& listener) {
  std::vector<std::string> hosts = json::strings(route.spec("hostnames"));
  if (hosts.empty()) return {""};
  std::erase_if(hosts, [&](const std::string& host) { return !hosts_meet(host, listener.host); });
  return hosts;
}

bool is_at_street(const Listener& l) { return l.port == 80 ? l.protocol == "HTTP" : l.port == 443 && l.tls(); }

// Whether Skerry's load balancer has yet to give this Service its addresses, or to refuse them.
bool awaits_load_balancer(const Json& service, const std::vector<Machine>& machines) {
  const bool has_address = !json::list_of(json::find(service, {"status", "loadBalancer"}), "ingress").empty();
  if (has_address || !json::str(service, {"spec", "loadBalancerClass"}).empty()) return false;
  const Json& verdict = api::find_condition(service, balancer::kCondition);
  if (json::str(verdict, "reason") != balancer::kOnNodes) return verdict.is_null();
  // It lists the nodes' addresses only after it has seen the Service's EndpointSlices.
  for (const std::string& family : json::strings(json::find(service, {"spec", "ipFamilies"})))
    for (const Machine& machine : machines)
      if (machine.ready && machine.balances && machine.outermost(family == "IPv4")) return true;
  return false;
}

Json planned_listener(const Listener& l) {
  Json planned;
  planned["host"] = l.host;
  planned["protocol"] = l.served() && l.passes_through() ? "Passthrough" : l.protocol;
  if (!l.served()) return planned;
  planned["certificates"] = l.certificates;
  planned["authorities"] = l.authorities;
  planned["anyClient"] = l.any_client;
  planned["routes"] = l.routes;
  return planned;
}

}  // namespace

Post::Post(const World& world, const Item& gateway, const Fault& refused, Keys& keys)
    : world_(world), gateway_(gateway), refused_(refused) {
  refused_.note(fault_of_spec(gateway));
  add_listeners(world, gateway, gateway, keys, bytes_, listeners_);
  if (const Json& own = json::find(gateway.spec("tls"), {"backend", "clientCertificateRef"}); !own.is_null()) {
    const Found found = keys.use(gateway, own, "InvalidClientCertificateRef");
    no_client_certificate_ = found.fault;
    if (!found.fault) client_certificate_ = found.key;
    for (const char* part : {"tls.crt", "tls.key"})
      if (!found.fault) client_certificate_bytes_ += json::str(found.object, {"data", part}).size();
  }
}

bool Post::has_ports() const { return !refused_ && std::ranges::any_of(listeners_, &Listener::has_place); }

void Post::add_set(const Item& set, Keys& keys) {
  Fault& fault = sets_[&set];
  const Json& listeners = set.spec("listeners");
  if (!world_.admits(json::find(gateway_.spec("allowedListeners"), "namespaces"), "None", gateway_.ns, set.ns))
    fault = {"NotAllowed", "the Gateway allows no ListenerSets of this namespace"};
  else if (refused_) fault = {"ParentNotAccepted", "the Gateway is not accepted"};
  else if (listeners_.size() + listeners.size() > kMostListeners ||
           !bytes_.take(set.ns, json::dump(listeners).size() + kBytesOfListener * listeners.size()))
    fault = {"Invalid", "the Gateway has reached its limit for listeners"};
  else add_listeners(world_, gateway_, set, keys, bytes_, listeners_);
}

// A node keeps authorities and client certificate three times for each backend, and a TLS context for each policy.
size_t Post::memory_for_trusts(const Rules& rules) const {
  constexpr size_t kBytesOfContext = 16 << 10, kBytesOfSystemsAuthorities = 1 << 20;
  size_t bytes = 0;
  std::set<const Policies::Policy*> counted;
  for (const auto& [backend, policy] : rules.trusts) {
    if (trusted_backends_.contains(backend)) continue;
    const size_t text = json::dump(policy->trust).size() + client_certificate_bytes_;
    bytes += 3 * text;
    if (trusts_.contains(policy->item->key()) || !counted.insert(policy).second) continue;
    bytes += kBytesOfContext + 5 * text;
    const bool shares_context = !policy->trust.contains("altNames") && client_certificate_.empty();
    if (json::str(policy->trust, "authorities").empty() && !shares_context) bytes += kBytesOfSystemsAuthorities;
  }
  return bytes;
}

Result<size_t> Post::take_in(const Item& route, const Rules& rules, Room& memory) {
  if (const auto it = places_.find(&route); it != places_.end()) return it->second;
  const std::string text = json::dump(rules.planned);
  Json trusts = Json::object();
  for (const auto& [backend, policy] : rules.trusts)
    if (const std::string key = policy->item->key(); !trusts_.contains(key)) trusts[key] = policy->trust;
  if (!steps_.take(route.ns, rules.pattern_steps))
    return Error(Reason::kBadRequest, "the Gateway has reached its limit for regular expressions");
  if (!bytes_.take(route.ns, text.size() + json::dump(trusts).size()))
    return Error(Reason::kBadRequest, "the Gateway has reached its limit for rules");
  if (!memory.take(route.ns, memory_as_json(text) + memory_for_trusts(rules)))
    return Error(Reason::kBadRequest, "the nodes have reached their limit for rules and backends with TLS");
  trusts_.update(trusts);
  for (const auto& entry : rules.trusts) trusted_backends_.insert(entry.first);
  routes_.push_back(rules.planned);
  return places_[&route] = routes_.size() - 1;
}

Fault Post::attach(const Item& route, const Rules& rules, const Item& parent, const Json& reference, Room& memory) {
  Fault why_not{"NoMatchingParent", "it has no listener of that name and port"};
  bool allowed = false, attached = false;
  for (Listener& l : listeners_) {
    if (l.owner != &parent || json::str(reference, "sectionName", l.name) != l.name ||
        json::integer(reference, "port", l.port) != l.port)
      continue;
    if (!std::ranges::count(l.kinds, route.kind) ||
        !world_.admits(json::find(*l.spec, {"allowedRoutes", "namespaces"}), "Same", parent.ns, route.ns)) {
      if (!allowed) why_not = {"NotAllowedByListeners", "no listener allows routes of this kind and namespace"};
      continue;
    }
    allowed = true;
    why_not = {"NoMatchingListenerHostname", "no listener that allows this route matches any of its hostnames"};
    const auto hosts = hosts_at(route, l);
    if (hosts.empty()) continue;
    if (rules.empty() && rules.dropped) return rules.dropped;
    if (rules.needs_tls && !l.passes_through()) {
      why_not = {"UnsupportedValue", "a BackendTLSPolicy cannot be followed behind a listener that terminates TLS"};
      continue;
    }
    const auto place = take_in(route, rules, memory);
    if (!place) return {"UnsupportedValue", place.error().message};
    Json entry;
    entry["route"] = *place;
    entry["hosts"] = hosts;
    if (l.routes.empty() || l.routes.back() != entry) {  // else by another of its references
      if (!bytes_.take(route.ns, json::dump(entry).size() + 1) ||
          !memory.take(route.ns, hosts.size() * rules.bytes_for_host)) {
        why_not = {"UnsupportedValue", "the route's matches on all its hosts exceed the limit"};
        break;
      }
      l.routes.push_back(std::move(entry));
    }
    attached = true;
  }
  return attached ? Fault{} : why_not;
}

void Post::find_addresses(const Json& front, const std::vector<Machine>& machines, bool ingresses,
                          std::set<int64_t>& taken) {
  if (const auto trouble = world_.troubles.find(gateway_.key()); trouble != world_.troubles.end())
    no_address_ = {front.is_null() ? "AddressNotAssigned" : "NoResources", trouble->second};
  if (front.is_null()) return no_address_.note({"AddressNotAssigned", "there is no Service " + front_key(gateway_)});
  for (const Json& entry : json::list_of(json::find(front, {"status", "loadBalancer"}), "ingress"))
    if (const auto address = IpAddress::parse(json::str(entry, "ip"))) addresses_.push_back(address->str());
  const Json& verdict = api::find_condition(front, balancer::kCondition);
  on_nodes_ = json::str(verdict, "reason") == balancer::kOnNodes;
  if (world_.has_load_balancer && awaits_load_balancer(front, machines))
    return no_address_.note({"AddressNotAssigned", "Service " + front_key(gateway_) + " is waiting for its address"});

  std::vector<std::string> asked;
  for (const Json& entry : json::array_or_empty(gateway_.spec("addresses")))
    if (const auto address = IpAddress::parse(json::str(entry, "value"))) asked.push_back(address->str());
  for (const std::string& address : asked)
    if (!std::ranges::count(addresses_, address))
      no_address_.note({"AddressNotUsable", "Service " + front_key(gateway_) + " has not got " + address});
  if (!asked.empty()) addresses_ = no_address_ ? std::vector<std::string>() : asked;
  if (!asked.empty() || !addresses_.empty()) return;

  // Only once it is known that no pool has an address for it.
  shares_ = ingresses && json::str(verdict, "reason") == "PortReserved" &&
            std::ranges::all_of(listeners_, [&](const Listener& l) {
              return !l.has_place() || (is_at_street(l) && !taken.contains(l.port));
            });
  if (shares_) {
    for (const Listener& l : listeners_)
      if (l.has_place()) taken.insert(l.port);
    for (const Machine& machine : machines)
      for (bool v4 : {true, false})
        if (machine.ready && machine.outermost(v4)) addresses_.push_back(machine.outermost(v4).str());
  }
  if (addresses_.empty()) addresses_ = json::strings(json::find(front, {"spec", "clusterIPs"}));
}

api::HostClaims Post::hosts_of_routes(const Listener& l) const {
  api::HostClaims all;
  for (const Json& entry : l.routes) {
    const std::string ns = api::split_key(json::str(routes_[size_t(json::integer(entry, "route"))], "key")).first;
    for (std::string host : json::strings(json::find(entry, "hosts"))) {
      if (host.empty() || (host.starts_with('*') && l.host.ends_with(host.substr(1)))) host = l.host;
      if (!host.empty()) all.emplace_back(host, ns);
    }
  }
  return all;
}

void Post::add_hosts(api::HostOwners& owners, Room& room) const {
  for (const Listener& l : listeners_)
    if ((shares_ || on_nodes_) && is_at_street(l) && l.has_place())
      for (const auto& [host, ns] : hosts_of_routes(l))
        if (!owners.contains(host) && room.take(ns, host.size() + ns.size() + 2)) owners[host] = ns;
}

void Post::add_claims(api::HostClaims& claims, Room& room) const {
  std::set<std::string> seen{""};
  const auto claim = [&](const std::string& host, const std::string& payer) {
    if (seen.contains(host) || !room.take(payer, host.size() + gateway_.ns.size() + 2)) return;
    seen.insert(host);
    claims.emplace_back(host, gateway_.ns);
  };
  for (const Listener& l : listeners_) claim(l.host, l.owner->ns);
  for (const Listener& l : listeners_)
    for (const auto& [host, ns] : hosts_of_routes(l)) claim(host, ns);
}

Json Post::plan(const Json& front) const {
  Json plan;
  plan["gateway"] = gateway_.key();
  plan["shares"] = shares_;
  plan["clientCertificate"] = client_certificate_;
  plan["routes"] = routes_;
  plan["trusts"] = trusts_;
  for (const Listener& l : listeners_) {
    const std::string name = front_port_name(l);
    const int64_t node_port =
        json::integer(json::entry_with(json::find(front, {"spec", "ports"}), "name", name), "nodePort");
    if (!l.has_place() || node_port == 0) continue;
    Json& door = plan["doors"][name];
    door["port"] = l.port;
    door["nodePort"] = node_port;
    door["udp"] = l.udp();
    door["tls"] = l.tls();
    door["listeners"].push_back(planned_listener(l));
  }
  return plan;
}

Fault Post::fault_of_listeners(const Item& owner, bool& none_served) const {
  Fault fault;
  none_served = true;
  for (const Listener& l : listeners_) {
    if (l.owner != &owner) continue;
    if (l.served()) none_served = false;
    else fault.note({"ListenersNotValid", l.name + ": " + (l.refused ? l.refused : l.unresolved).message});
  }
  return fault;
}

Json Post::status_of_set(const Item& set, const Fault& idle, int64_t& accepted) const {
  bool none_served = true;
  const Fault some = fault_of_listeners(set, none_served);
  Fault fault = sets_.at(&set);
  if (none_served) fault.note(some);
  accepted += !fault;
  Conditions conditions(world_, set, set.status());
  if (!fault && some) conditions.set("Accepted", true, some.reason, some.message);
  else conditions.unless("Accepted", fault);
  if (idle) fault.note({"ParentNotProgrammed", idle.message});
  conditions.unless("Programmed", fault);
  report_ignored_fields(set, conditions);
  Json status;
  status["conditions"] = conditions.list();
  if (Json listeners = listener_statuses(world_, set, listeners_, idle); !listeners.empty())
    status["listeners"] = std::move(listeners);
  return status;
}

void Post::add_statuses(std::map<const Item*, Json>& statuses) const {
  bool none_served = true;
  const Fault some = fault_of_listeners(gateway_, none_served);
  Fault refused = refused_, unresolved = no_client_certificate_;
  bool any_accepted = false, any_client = false;
  for (const Listener& l : listeners_) {
    none_served &= !l.served();
    any_accepted |= !l.refused;
    any_client |= l.any_client;
    if (l.unresolved && l.owner == &gateway_)
      unresolved.note({"ListenersNotResolved", l.name + ": " + l.unresolved.message});
  }
  if (!any_accepted) refused.note(some);
  Fault idle = no_address_;
  if (refused || none_served) idle = {"Invalid", (refused ? refused : some).message};

  Conditions conditions(world_, gateway_, gateway_.status());
  if (refused) conditions.unless("Accepted", refused);
  else if (some) conditions.set("Accepted", true, some.reason, some.message + "; the others are " + kAcceptedBySkerry);
  else conditions.set("Accepted", true, "Accepted", kAcceptedBySkerry);
  conditions.unless("Programmed", idle);
  conditions.unless("ResolvedRefs", unresolved);
  if (any_client)
    conditions.set("InsecureFrontendValidationMode", true, "ConfigurationChanged",
                   "clients pass without a certificate");
  report_ignored_fields(gateway_, conditions);
  Json& status = statuses[&gateway_];
  status["conditions"] = conditions.list();
  status["listeners"] = listener_statuses(world_, gateway_, listeners_, idle);
  for (size_t i = 0; i < std::min(addresses_.size(), kMostGatewayAddresses); ++i) {
    Json& address = status["addresses"].emplace_back();
    address["type"] = "IPAddress";
    address["value"] = addresses_[i];
  }
  int64_t accepted = 0;
  for (const auto& entry : sets_) statuses[entry.first] = status_of_set(*entry.first, idle, accepted);
  status["attachedListenerSets"] = accepted;
}

}  // namespace skerry::gateway
