#include "net/policy/view.h"

#include "net/policy/charter.h"

namespace skerry::policy {
namespace {

// By Tier, and then the identities.
constexpr const api::Gvr* kFollowed[] = {&api::kAdminNetworkPolicies, &api::kNetworkPolicies,
                                         &api::kBaselineNetworkPolicies, &api::kNetworkIdentities};
constexpr Tier kTiers[] = {Tier::kAdmin, Tier::kNamespace, Tier::kBaseline};
const api::Gvr& gvr_of(Tier tier) { return *kFollowed[static_cast<size_t>(tier)]; }

// Moves what was parsed of `object` from `before` to `now`, or parses it.
template <class T, class Parse>
const T& parsed(const api::ObjectPtr& object, std::map<api::ObjectPtr, T>& before, std::map<api::ObjectPtr, T>& now,
                Parse parse) {
  if (auto known = before.extract(object)) return now.insert(std::move(known)).position->second;
  return now[object] = parse(object->json());
}

}  // namespace

View::View(client::NodeSources& sources, std::string node, std::vector<IpRange> pod_ranges,
           const std::vector<IpAddress>& dns, const std::function<void()>& changed)
    : sources_(sources), node_(std::move(node)), pod_ranges_(std::move(pod_ranges)), dns_(dns_party(dns)) {
  for (const api::Gvr* gvr : kFollowed)
    sources.add_source(*gvr, kCharterOn, {}).add_handler([changed](auto&, auto&) { changed(); });
  sources.source(api::kServices).add_handler([changed](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    const api::Meta& meta = (after ? after : before)->meta();
    if (meta.ns == kCharterSpace && meta.name.starts_with(kCharterOn)) changed();
  });
}

bool View::has_policies() const {
  return std::ranges::any_of(kTiers, [this](Tier tier) { return !sources_.source(gvr_of(tier)).all().empty(); });
}

bool View::has_charter(const char* name) const {
  return sources_.source(api::kServices).get(api::make_key(kCharterSpace, name)) != nullptr;
}

bool View::is_fresh() const {
  return std::ranges::all_of(kFollowed, [this](const api::Gvr* gvr) { return sources_.fresh(*gvr); });
}

api::PoliciesInView View::policies_for(const std::string& ns) const {
  api::PoliciesInView view;
  for (const Tier tier : kTiers)
    for (const api::ObjectPtr& policy : sources_.source(gvr_of(tier)).all())
      if (tier != Tier::kNamespace) view.cluster.push_back(policy);
      else if (policy->meta().ns == ns) view.own.push_back(policy);
  if (const api::ObjectPtr space = sources_.source(api::kNetworkIdentities).get(namespace_identity_name(ns)))
    view.namespace_labels = party_of_identity(json::find(space->json(), "spec")).labels;
  return view;
}

std::vector<IpRange> View::own_ranges() const {
  const api::ObjectPtr node = sources_.source(api::kNodes).get(node_);
  return ranges_of_node(node ? node->json() : Json());
}

std::vector<IpAddress> View::own_addresses() const {
  const api::ObjectPtr node = sources_.source(api::kNodes).get(node_);
  return party_of_node(node ? node->json() : Json(), pod_ranges_).addresses;
}

std::vector<PodPlan> View::plan(const std::vector<const Party*>& pods) {
  auto old_policies = std::exchange(policies_, {});
  Policies policies;
  for (const Tier tier : kTiers)
    for (const api::ObjectPtr& object : sources_.source(gvr_of(tier)).all())
      policies.push_back(&parsed(object, old_policies, policies_, [&](const Json& j) { return read_policy(tier, j); }));
  put_in_order(policies);

  auto old_parties = std::exchange(parties_, {});
  std::vector<const Party*> parties;
  for (const api::ObjectPtr& object : sources_.source(api::kNodes).all())
    parties.push_back(
        &parsed(object, old_parties, parties_, [&](const Json& j) { return party_of_node(j, pod_ranges_); }));
  const Party ingress = ingress_party(parties);
  parties.push_back(&ingress);
  std::map<std::string, api::Labels> namespaces;
  for (const api::ObjectPtr& object : sources_.source(api::kNetworkIdentities).all()) {
    const Party& party =
        parsed(object, old_parties, parties_, [](const Json& j) { return party_of_identity(json::find(j, "spec")); });
    if (party.name.empty()) namespaces[party.ns] = party.labels;
    else if (party.node != node_) parties.push_back(&party);
  }
  std::erase_if(parties, [&](const Party* p) { return p->kind == Party::Kind::kPod && !namespaces.contains(p->ns); });
  parties.insert(parties.end(), pods.begin(), pods.end());
  return make_plan(pods, policies, Directory(std::move(parties), std::move(namespaces), pod_ranges_), dns_);
}

void View::forget() {
  policies_.clear();
  parties_.clear();
}

}  // namespace skerry::policy
