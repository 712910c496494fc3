#include "net/gateway/policies.h"

#include "net/gateway/conditions.h"
#include "net/gateway/ignored.h"

namespace skerry::gateway {
namespace {

constexpr size_t kMostAncestors = 16;

Policies::Policy read_policy(const World& world, const Item& item, Room& room) {
  Policies::Policy policy{&item};
  const Json& validation = item.spec("validation");
  const Json& references = json::list_of(validation, "caCertificateRefs");
  const std::string authorities = world.authorities(item, references, "InvalidKind", policy.unresolved, room, item.ns);
  if (references.empty() && json::str(validation, "wellKnownCACertificates") != "System")
    policy.invalid = {"Invalid", "it needs caCertificateRefs, or the wellKnownCACertificates of the System"};
  if (!references.empty() && authorities.empty()) policy.invalid = {"NoValidCACertificate", policy.unresolved.message};
  policy.trust["authorities"] = authorities;
  policy.trust["name"] = json::str(validation, "hostname");
  for (const Json& name : json::list_of(validation, "subjectAltNames"))
    policy.trust["altNames"].push_back(json::str(name, json::str(name, "type") == "URI" ? "uri" : "hostname"));
  return policy;
}

}  // namespace

Policies::Policies(const World& world) : world_(world) {
  Room room = room_for_authorities();
  for (const Item& item : world.items) {
    if (item.kind != "BackendTLSPolicy") continue;
    const size_t index = all_.size();
    all_.push_back(read_policy(world, item, room));
    for (const Json& target : json::array_or_empty(item.spec("targetRefs"))) {
      if (!json::str(target, "group").empty() || json::str(target, "kind") != "Service") continue;
      const std::string service = api::make_key(item.ns, json::str(target, "name"));
      of_service_.emplace(service, index);
      const size_t winner = winners_.emplace(service + " " + json::str(target, "sectionName"), index).first->second;
      if (winner != index)
        all_.back().conflict.note({"Conflicted", "the older " + all_[winner].item->name + " is for " + service});
    }
  }
}

const Policies::Policy* Policies::in_force(const std::string& service, const std::string& port_name) const {
  auto it = winners_.find(service + " " + port_name);
  if (it == winners_.end()) it = winners_.find(service + " ");
  return it == winners_.end() ? nullptr : &all_[it->second];
}

void Policies::note_use(const std::string& service, const Item& gateway) {
  for (auto [it, end] = of_service_.equal_range(service); it != end; ++it)
    if (auto& gateways = all_[it->second].gateways; gateways.size() < kMostAncestors) gateways.insert(gateway.key());
}

void Policies::add_statuses(std::map<const Item*, Json>& statuses) const {
  for (const Policy& policy : all_) {
    Relatives ancestors(*policy.item, "ancestors", "ancestorRef");
    for (const std::string& gateway : policy.gateways) {
      const auto [ns, name] = api::split_key(gateway);
      Json reference;
      reference["group"] = kGroup;
      reference["kind"] = "Gateway";
      reference["namespace"] = ns;
      reference["name"] = name;
      Conditions conditions(world_, *policy.item, ancestors.before(reference));
      conditions.unless("Accepted", policy.conflict ? policy.conflict : policy.invalid);
      conditions.unless("ResolvedRefs", policy.unresolved);
      report_ignored_fields(*policy.item, conditions);
      ancestors.add(reference, conditions);
    }
    statuses[policy.item] = ancestors.status();
  }
}

}  // namespace skerry::gateway
