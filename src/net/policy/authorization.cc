#include "net/policy/authorization.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "kube/api/mesh.h"
#include "lib/base/strings.h"

namespace skerry::policy {
namespace {

constexpr Span<Port> kAllTcpPorts{kTcp, kTcp + kPortsOfProtocol};
// The order within the tier: a connection is denied, or passed on to the network policies, or denied by default.
constexpr int64_t kDenyPriority = 0, kAllowPriority = 1, kDefaultDenyPriority = 2;

struct IdentityField {
  std::string_view name;
  Source::Condition::On on;
  bool is_negated;
};
constexpr IdentityField kIdentityFields[] = {{"principals", Source::Condition::On::kPrincipal, false},
                                             {"notPrincipals", Source::Condition::On::kPrincipal, true},
                                             {"namespaces", Source::Condition::On::kNamespace, false},
                                             {"notNamespaces", Source::Condition::On::kNamespace, true},
                                             {"serviceAccounts", Source::Condition::On::kServiceAccount, false},
                                             {"notServiceAccounts", Source::Condition::On::kServiceAccount, true}};

Choice any_client() { return {.addresses = {all_addresses()}}; }

// As in Istio's protobuf messages, an empty list is the same as no field.
bool is_unset(const Json& value) { return value.is_null() || (value.is_array() && value.empty()); }

std::optional<std::vector<std::string>> texts_in(const Json& list) {
  std::vector<std::string> texts = json::strings(list);
  if (!list.is_array() || texts.size() != list.size()) return std::nullopt;
  return texts;
}

std::optional<Addresses> blocks_in(const Json& list) {
  Addresses spans;
  for (const std::string& text : json::strings(list)) {
    if (const auto range = IpRange::parse(text)) spans.push_back(span_of(*range));
    else if (const auto address = IpAddress::parse(text)) spans.push_back(span_of(IpRange(*address)));
  }
  if (!list.is_array() || spans.size() != list.size()) return std::nullopt;
  return merged(std::move(spans));
}

std::optional<std::set<Port>> ports_in(const Json& list) {
  if (!list.is_array()) return std::nullopt;
  std::set<Port> ports;
  for (const Json& entry : list) {
    const int64_t number = parse_int(entry.is_string() ? entry.get<std::string>() : json::dump(entry)).value_or(0);
    if (number < 1 || number >= kPortsOfProtocol) return std::nullopt;
    ports.insert(kTcp + static_cast<Port>(number));
  }
  return ports;
}

class AuthorizationReader {
 public:
  AuthorizationReader(const Json& published, const std::string& ns)
      : spec_(json::find(published, "spec")),
        policy_{.tier = Tier::kMesh, .ns = json::str(published, "namespace"), .name = json::str(published, "name")},
        is_dry_run_(json::boolean(published, "dryRun")) {
    policy_.subject = {.of = Choice::Of::kPods, .ns = ns};
  }

  Authorization read() {
    const std::string action = json::str(spec_, "action", "ALLOW");
    if (is_dry_run_) return {{}, "the annotation istio.io/dry-run is set, so the policy has no effect"};
    if (action == "AUDIT") return {{}, "spec.action: AUDIT is not supported, so the policy has no effect"};
    for (const char* field : {"targetRef", "targetRefs"})
      if (!is_unset(json::find(spec_, field)))
        return {{}, "spec." + std::string(field) + " is not supported, so the policy has no effect: use spec.selector"};
    allows_ = action == "ALLOW";
    if (!allows_ && action != "DENY") problem_ = "spec.action: " + action + " is not supported, so it is taken as DENY";
    const bool is_understood = has_only(spec_, {"action", "selector", "rules"}, "spec") && read_selector();
    for_each(spec_, "rules", "spec", [&](const Json& rule, const std::string& path) {
      if (is_understood || !allows_) read_rule(rule, path);
    });
    policy_.priority = allows_ ? kAllowPriority : kDenyPriority;
    Authorization result{{policy_}, problem_};
    if (!allows_) return result;
    policy_.priority = kDefaultDenyPriority;
    policy_.rules[kIn] = {{Action::kDeny, "no rule allows it", {any_client()}, {kAllTcpPorts}}};
    result.policies.push_back(policy_);
    return result;
  }

 private:
  // Always false, so that a caller can return it.
  bool reject(const std::string& path, const std::string& why) {
    if (problem_.empty())
      problem_ = path + " " + why + (allows_ ? ", so this part allows nothing" : ", so the policy denies without it");
    return false;
  }

  bool has_only(const Json& object, std::initializer_list<std::string_view> fields, const std::string& path) {
    if (!object.is_object() && !object.is_null()) return reject(path, "must be an object");
    for (const auto& item : json::object_or_empty(object).items())
      if (std::ranges::count(fields, item.key()) == 0 && !is_unset(item.value()))
        return reject(path + "." + item.key(), "is not supported");
    return true;
  }

  // False: the field is set, but is no list.
  bool for_each(const Json& object, const char* field, const std::string& path,
                const std::function<void(const Json&, const std::string&)>& visit) {
    const Json& list = json::find(object, field);
    if (!list.is_null() && !list.is_array()) return reject(path + "." + field, "must be a list");
    for (size_t i = 0; i < list.size(); i++) visit(list[i], path + "." + field + "[" + std::to_string(i) + "]");
    return true;
  }

  // A selector that cannot be read selects all pods.
  bool read_selector() {
    const Json& selector = json::find(spec_, "selector");
    if (!has_only(selector, {"matchLabels"}, "spec.selector")) return false;
    auto labels = api::LabelSelector::from_json(json::object_or_empty(selector));
    if (!labels) return reject("spec.selector", "is not valid");
    policy_.subject.labels = std::move(*labels);
    return true;
  }

  void read_rule(const Json& value, const std::string& path) {
    if (!has_only(value, {"from", "to"}, path) && allows_) return;
    Rule rule{allows_ ? Action::kPass : Action::kDeny, path};
    const bool has_sources = for_each(value, "from", path, [&](const Json& entry, const std::string& at) {
      Choice choice = any_client();
      const bool is_known = has_only(entry, {"source"}, at);
      if ((read_source(json::find(entry, "source"), at + ".source", choice) && is_known) || !allows_)
        rule.peers.push_back(std::move(choice));
    });
    const bool has_operations = for_each(value, "to", path, [&](const Json& entry, const std::string& at) {
      Ports ports;
      const bool is_known = has_only(entry, {"operation"}, at);
      if ((read_operation(json::find(entry, "operation"), at + ".operation", ports) && is_known) || !allows_)
        rule.ports.insert(rule.ports.end(), ports.begin(), ports.end());
    });
    if (has_sources ? is_unset(json::find(value, "from")) : !allows_) rule.peers = {any_client()};
    if (has_operations ? is_unset(json::find(value, "to")) : !allows_) rule.ports = {kAllTcpPorts};
    policy_.rules[kIn].push_back(std::move(rule));
  }

  // Each of these applies all the fields that it understands, and returns whether those were all.
  bool read_source(const Json& source, const std::string& path, Choice& choice) {
    if (!source.is_object()) return reject(path, "must be an object");
    bool is_understood = true;
    for (const auto& item : source.items())
      if (!is_unset(item.value()))
        is_understood &= read_source_field(item.key(), item.value(), path + "." + item.key(), choice);
    return is_understood;
  }

  bool read_source_field(const std::string& name, const Json& value, const std::string& path, Choice& choice) {
    if (name == "ipBlocks" || name == "notIpBlocks") {
      const auto blocks = blocks_in(value);
      if (!blocks) return reject(path, "must list IP addresses or CIDRs");
      choice.addresses = without(choice.addresses, name == "ipBlocks" ? without(choice.addresses, *blocks) : *blocks);
      return true;
    }
    const auto* field = std::ranges::find(kIdentityFields, name, &IdentityField::name);
    if (field == std::end(kIdentityFields)) return reject(path, "is not supported");
    auto patterns = texts_in(value);
    if (!patterns) return reject(path, "must be a list of strings");
    for (std::string& pattern : *patterns)
      if (field->on == Source::Condition::On::kServiceAccount && pattern.find('/') == std::string::npos)
        pattern.insert(0, policy_.ns + "/");
    choice.of = Choice::Of::kSource;
    choice.source.conditions.push_back({field->on, field->is_negated, std::move(*patterns)});
    return true;
  }

  bool read_operation(const Json& operation, const std::string& path, Ports& ports) {
    bool is_understood =
        operation.is_object() ? has_only(operation, {"ports", "notPorts"}, path) : reject(path, "must be an object");
    const auto read_ports = [&](const char* field) {
      const Json& list = json::find(operation, field);
      const auto numbers = is_unset(list) ? std::set<Port>() : ports_in(list);
      if (!numbers) is_understood = reject(path + "." + field, "must list port numbers");
      return numbers.value_or(std::set<Port>());
    };
    const std::set<Port> included = read_ports("ports"), excluded = read_ports("notPorts");
    for (const Port port : included)
      if (!excluded.contains(port)) ports.push_back({port, port + 1});
    if (!included.empty()) return is_understood;
    Port next = kAllTcpPorts.from;
    for (const Port port : excluded) {
      if (next < port) ports.push_back({next, port});
      next = port + 1;
    }
    if (next < kAllTcpPorts.to) ports.push_back({next, kAllTcpPorts.to});
    return is_understood;
  }

  const Json& spec_;
  Policy policy_;
  const bool is_dry_run_;
  bool allows_ = true;
  std::string problem_;
};

}  // namespace

api::Gvr authorization_policies_gvr() { return {"security.istio.io", "v1", "authorizationpolicies"}; }

Json published_authorization(const Json& object) {
  return {{"namespace", json::str(object, {"metadata", "namespace"})},
          {"name", json::str(object, {"metadata", "name"})},
          {"dryRun", json::str(object, {"metadata", "annotations", "istio.io/dry-run"}) == "true"},
          {"spec", json::object_or_empty(json::find(object, "spec"))}};
}

Authorization read_authorization(const Json& published, const std::string& ns) {
  return AuthorizationReader(published, ns).read();
}

std::vector<Policy> read_mesh_policies(const api::Object& identity) {
  const std::string ns = api::mesh::namespace_of_identity(identity.meta().name);
  const Json object = identity.json();
  std::vector<Policy> all;
  for (const Json& published : json::list_of(json::find(object, {"spec", "mesh"}), "policies"))
    for (Policy& policy : read_authorization(published, ns).policies) all.push_back(std::move(policy));
  return all;
}

}  // namespace skerry::policy
