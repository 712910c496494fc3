// From objects to Policy. The administrator's are custom objects, whose definition may be anybody's: nothing in them is
// taken for granted.
#include "net/policy/policy.h"

namespace skerry::policy {
namespace {

constexpr const char* kRulesKey[] = {"ingress", "egress"};
constexpr const char* kPeersKey[] = {"from", "to"};

Choice everybody() { return {.addresses = {all_addresses()}}; }

// Nothing: it is missing, or no selector.
std::optional<api::LabelSelector> selector_in(const Json& value) {
  auto selector = api::LabelSelector::from_json(value);
  if (!value.is_object() || !selector) return std::nullopt;
  return std::move(*selector);
}

std::optional<Addresses> addresses_in(const std::vector<std::string>& ranges) {
  Addresses spans;
  for (const std::string& text : ranges) {
    const auto range = IpRange::parse(text);
    if (!range) return std::nullopt;
    spans.push_back(span_of(*range));
  }
  return spans;
}

// `ns`: where they are if no selector says it.
std::optional<Choice> pods_in(const Json& peer, const std::string& ns) {
  const Json &pods = json::find(peer, "podSelector"), &spaces = json::find(peer, "namespaceSelector");
  if (spaces.is_null() && (ns.empty() || pods.is_null())) return std::nullopt;
  auto labels = pods.is_null() ? api::LabelSelector() : selector_in(pods);
  auto namespaces = spaces.is_null() ? api::LabelSelector() : selector_in(spaces);
  if (!labels || !namespaces) return std::nullopt;
  return Choice{Choice::Of::kPods, std::move(*labels), spaces.is_null() ? ns : "", std::move(*namespaces)};
}

std::optional<Choice> tenants_peer(const Json& peer, const std::string& ns) {
  const Json& block = json::find(peer, "ipBlock");
  if (block.is_null()) return pods_in(peer, ns);
  auto all = addresses_in({json::str(block, "cidr")}),
       except = addresses_in(json::strings(json::find(block, "except")));
  if (!all || !except) return std::nullopt;
  return Choice{.addresses = without(std::move(*all), std::move(*except))};
}

std::optional<Choice> administrators_peer(const Json& peer) {
  if (auto spaces = selector_in(json::find(peer, "namespaces")))
    return Choice{.of = Choice::Of::kPods, .namespaces = std::move(*spaces)};
  if (auto nodes = selector_in(json::find(peer, "nodes"))) return Choice{Choice::Of::kNodes, std::move(*nodes)};
  if (auto networks = addresses_in(json::strings(json::find(peer, "networks"))); networks && !networks->empty())
    return Choice{.addresses = merged(std::move(*networks))};
  return pods_in(json::find(peer, "pods"), "");
}

bool add_ports(Rule& rule, const Json& entry, int64_t first, int64_t last) {
  const Port protocol = protocol_named(json::str(entry, "protocol", "TCP"));
  if (protocol == kOtherProtocols || first < 0 || last < first || last >= kPortsOfProtocol) return false;
  rule.ports.push_back({protocol + static_cast<Port>(first), protocol + static_cast<Port>(last) + 1});
  return true;
}

bool add_tenants_port(Rule& rule, const Json& entry) {
  const Json& port = json::find(entry, "port");
  if (port.is_null()) return add_ports(rule, entry, 0, kPortsOfProtocol - 1);
  if (const int64_t first = json::integer(entry, "port", -1); !port.is_string())
    return add_ports(rule, entry, first, json::integer(entry, "endPort", first));
  rule.named_ports.emplace_back(port.get<std::string>(), protocol_named(json::str(entry, "protocol", "TCP")));
  return true;
}

bool add_administrators_port(Rule& rule, const Json& entry) {
  if (const Json& one = json::find(entry, "portNumber"); !one.is_null())
    return add_ports(rule, one, json::integer(one, "port", -1), json::integer(one, "port", -1));
  if (const Json& range = json::find(entry, "portRange"); !range.is_null())
    return add_ports(rule, range, json::integer(range, "start", -1), json::integer(range, "end", -1));
  rule.named_ports.emplace_back(json::str(entry, "namedPort"), std::nullopt);
  return !rule.named_ports.back().first.empty();
}

Rule read_rule(Policy& policy, Direction direction, const Json& value) {
  const bool tenants = policy.tier == Tier::kNamespace;
  const std::string action = tenants ? "Allow" : json::str(value, "action"), name = json::str(value, "name");
  Rule rule;
  rule.action = action == "Allow"                                 ? Action::kAllow
                : action == "Pass" && policy.tier == Tier::kAdmin ? Action::kPass
                                                                  : Action::kDeny;
  rule.name = std::string(kRulesKey[direction]) + " rule " + std::to_string(policy.rules[direction].size() + 1);
  if (!name.empty()) rule.name += " (" + name + ")";

  const Json &peers = json::list_of(value, kPeersKey[direction]), &ports = json::list_of(value, "ports");
  bool peers_understood = tenants || !peers.empty(), ports_understood = true;
  for (const Json& peer : peers)
    if (auto choice = tenants ? tenants_peer(peer, policy.ns) : administrators_peer(peer))
      rule.peers.push_back(std::move(*choice));
    else peers_understood = false;
  if (tenants && peers.empty()) rule.peers.push_back(everybody());
  for (const Json& port : ports)
    ports_understood &= tenants ? add_tenants_port(rule, port) : add_administrators_port(rule, port);
  if (ports.empty()) rule.ports.push_back(kAllPorts);

  if (peers_understood && ports_understood) return rule;
  policy.remark = rule.name + " has a peer or a port that Skerry does not understand (such as domainNames): ";
  policy.remark +=
      rule.action == Action::kAllow ? "that one is not allowed" : "it denies instead, whoever or whatever that is";
  if (rule.action == Action::kAllow) return rule;
  rule.action = Action::kDeny;
  if (!peers_understood) rule.peers = {everybody()};
  if (!ports_understood) rule.ports = {kAllPorts};
  return rule;
}

}  // namespace

Policy read_policy(Tier tier, const Json& object) {
  const Json& spec = json::find(object, "spec");
  Policy policy{tier, json::integer(spec, "priority"), json::str(object, {"metadata", "namespace"}),
                json::str(object, {"metadata", "name"})};
  const bool tenants = tier == Tier::kNamespace;
  if (tenants) {
    const auto pods = selector_in(json::find(spec, "podSelector"));
    policy.subject = {Choice::Of::kPods, pods.value_or(api::LabelSelector()), policy.ns};
    for (const std::string& type : json::strings(json::find(spec, "policyTypes")))
      policy.isolates[type == "Egress" ? kOut : kIn] = true;
  } else if (auto subject = administrators_peer(json::find(spec, "subject"))) {
    policy.subject = std::move(*subject);
  } else {
    policy.remark = "its subject is not understood, so it selects no pod";
  }
  for (const Direction direction : {kIn, kOut})
    for (const Json& rule : json::list_of(spec, kRulesKey[direction]))
      if (!tenants || policy.isolates[direction]) policy.rules[direction].push_back(read_rule(policy, direction, rule));
  return policy;
}

}  // namespace skerry::policy
