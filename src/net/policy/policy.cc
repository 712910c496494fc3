#include "net/policy/policy.h"

#include <tuple>

namespace skerry::policy {
namespace {

bool names_the_ingress(const api::LabelSelector& selector) {
  return std::ranges::any_of(selector.requirements(), [](const api::LabelSelector::Requirement& r) {
    return r.key == kIngressLabel && r.op == api::LabelSelector::Op::kIn;
  });
}

bool fits(const Rule& rule, const Party& peer, const IpAddress& address, const Party& server, Port port,
          const Directory& directory) {
  if (!covers(rule.ports, port) && !covers(rule.ports_by_name(server), port)) return false;
  if (rule.denies_strangers() && covers(directory.strangers(), address)) return true;
  return std::ranges::any_of(rule.peers, [&](const Choice& choice) {
    if (choice.of == Choice::Of::kSource)
      return covers(choice.addresses, address) && choice.source.matches(peer, directory) &&
             !covers(directory.strangers(), address);
    return covers(choice.addresses, address) || choice.chooses(peer, directory);
  });
}

}  // namespace

bool Choice::chooses(const Party& party, const Directory& directory) const {
  using Kind = Party::Kind;
  if (of == Of::kSource) return source.matches(party, directory) != source.matches_anonymous();
  if (of == Of::kNodes) return party.kind == Kind::kNode && labels.matches(party.labels);
  if (of != Of::kPods || party.kind == Kind::kNode || party.kind == Kind::kUnknown) return false;
  if (party.kind == Kind::kIngress && !names_the_ingress(labels)) return false;
  return (ns.empty() ? namespaces.matches(directory.labels_of(party.ns)) : ns == party.ns) &&
         labels.matches(party.labels);
}

Ports Rule::ports_by_name(const Party& server) const {
  Ports found;
  for (const auto& [port_name, protocol] : named_ports)
    for (auto [it, end] = server.named_ports.equal_range(port_name); it != end; ++it)
      if (!protocol || *protocol == protocol_of(it->second)) found.push_back({it->second, it->second + 1});
  return found;
}

bool Rule::denies_strangers() const {
  return action == Action::kDeny && std::ranges::any_of(peers, [](const Choice& choice) {
           return choice.of == Choice::Of::kPods || choice.of == Choice::Of::kSource;
         });
}

const char* Policy::kind() const {
  if (tier == Tier::kMesh) return "AuthorizationPolicy";
  if (tier == Tier::kNamespace) return "NetworkPolicy";
  return tier == Tier::kAdmin ? "AdminNetworkPolicy" : "BaselineAdminNetworkPolicy";
}

std::string Policy::title() const { return kind() + (" " + api::make_key(ns, name)); }

void put_in_order(Policies& policies) {
  std::ranges::sort(policies, [](const Policy* a, const Policy* b) {
    if ((a->tier == Tier::kMesh) != (b->tier == Tier::kMesh)) return a->tier == Tier::kMesh;
    return std::tie(a->tier, a->priority, a->ns, a->name) < std::tie(b->tier, b->priority, b->ns, b->name);
  });
}

Policies policies_about(const Party& pod, Direction direction, const Policies& policies, const Directory& directory) {
  Policies about;
  if (pod.kind != Party::Kind::kPod) return about;
  for (const Policy* policy : policies)
    if ((policy->isolates[direction] || !policy->rules[direction].empty()) && policy->subject.chooses(pod, directory))
      about.push_back(policy);
  return about;
}

Steps::Steps(const Policies& about, Direction direction) {
  bool isolated = false;
  for (const Policy* policy : about) {
    if (isolated && policy->tier == Tier::kBaseline) break;
    isolated |= policy->isolates[direction];
    for (const Rule& rule : policy->rules[direction]) steps.push_back({policy, &rule, rule.action});
    if (policy->tier == Tier::kMesh) after_mesh = steps.size();
    if (policy->tier == Tier::kAdmin) after_admin = steps.size();
  }
  steps.push_back({nullptr, nullptr, isolated ? Action::kDeny : Action::kAllow});
}

Verdict judge(const Party& pod, Direction direction, const Party& peer, const IpAddress& address, Port port,
              const Policies& policies, const Directory& directory) {
  const Policies about = policies_about(pod, direction, policies, directory);
  const Steps row(about, direction);
  const Party& server = direction == kIn ? pod : peer;
  const Steps::Step& step = row.deciding([&](size_t i) {
    while (row.steps[i].rule && !fits(*row.steps[i].rule, peer, address, server, port, directory)) ++i;
    return i;
  });
  const bool allowed = step.action == Action::kAllow;
  if (step.rule) return {allowed, step.policy->title() + ", " + step.rule->name};
  if (allowed) return {true, "no policy isolates it"};
  std::string names;
  for (const Policy* policy : about)
    if (policy->isolates[direction]) names += (names.empty() ? "" : ", ") + api::make_key(policy->ns, policy->name);
  return {false, "isolated by NetworkPolicy " + names + ", and no rule allows it"};
}

}  // namespace skerry::policy
