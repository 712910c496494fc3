#include "net/policy/view.h"

#include "kube/api/mesh.h"
#include "net/policy/authorization.h"
#include "net/policy/charter.h"

namespace skerry::policy {
namespace {

// By Tier, and then the identities.
constexpr const api::Gvr* kFollowed[] = {&api::kAdminNetworkPolicies, &api::kNetworkPolicies,
                                         &api::kBaselineNetworkPolicies, &api::kNetworkIdentities};
constexpr Tier kTiers[] = {Tier::kAdmin, Tier::kNamespace, Tier::kBaseline};
const api::Gvr& gvr_of(Tier tier) { return *kFollowed[static_cast<size_t>(tier)]; }

constexpr size_t kIdentityCollection = 3, kNodeCollection = 4;
const api::Gvr& gvr_of_collection(size_t number) {
  return number == kNodeCollection ? api::kNodes : *kFollowed[number];
}

}  // namespace

View::View(client::NodeSources& sources, std::string node, std::vector<IpRange> pod_ranges,
           const std::vector<IpAddress>& dns, const std::function<void()>& changed,
           const std::function<void()>& identity_changed)
    : sources_(sources), node_(std::move(node)), pod_ranges_(std::move(pod_ranges)), dns_(dns_party(dns)) {
  for (const api::Gvr* gvr : kFollowed) sources.add_source(*gvr, kCharterOn, {});
  for (size_t i = 0; i <= kNodeCollection; i++)
    sources.source(gvr_of_collection(i))
        .add_handler([this, i, tell = i == kIdentityCollection ? identity_changed : changed](
                         const api::ObjectPtr& before, const api::ObjectPtr& after) {
          if (i < kIdentityCollection) policy_count_ += int{after != nullptr} - int{before != nullptr};
          const std::string key = (after ? after : before)->key();
          if (const std::string ns = api::mesh::namespace_of_identity(key); i == kIdentityCollection && !ns.empty()) {
            if (after) mesh_.lock()->insert(ns);
            else mesh_.lock()->erase(ns);
          }
          const bool is_planning = note_change(i, key);
          if (is_planning || i != kNodeCollection) tell();
        });
  sources.source(api::kServices).add_handler([changed](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    const api::Meta& meta = (after ? after : before)->meta();
    if (meta.ns == kCharterSpace && meta.name.starts_with(kCharterOn)) changed();
  });
}

// The mirror has a policy a moment before the handler counts it.
bool View::has_policies() const {
  return policy_count_ > 0 || has_mesh() ||
         std::ranges::any_of(kTiers, [this](Tier tier) { return !sources_.source(gvr_of(tier)).all().empty(); });
}

int64_t View::count_policies() const {
  const std::set<std::string> namespaces = *mesh_.lock();
  int64_t count = std::ranges::count_if(namespaces, [this](const std::string& ns) { return is_in_mesh(ns); });
  for (const Tier tier : kTiers) count += std::ssize(sources_.source(gvr_of(tier)).all());
  return count;
}

bool View::has_mesh() const {
  const std::set<std::string> namespaces = *mesh_.lock();
  return std::ranges::any_of(namespaces, [this](const std::string& ns) { return is_in_mesh(ns); });
}

bool View::is_in_mesh(const std::string& ns) const {
  return sources_.source(api::kNetworkIdentities).get(api::mesh::identity_name(ns)) != nullptr;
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
  if (const api::ObjectPtr mesh = sources_.source(api::kNetworkIdentities).get(api::mesh::identity_name(ns)))
    view.own.push_back(mesh);
  if (const api::ObjectPtr space = sources_.source(api::kNetworkIdentities).get(namespace_identity_name(ns)))
    view.namespace_labels = party_of_identity(json::find(space->json(), "spec")).labels;
  return view;
}

void View::include_unreported(const std::string& ns) {
  note_change(kIdentityCollection, namespace_identity_name(ns));
  if (is_in_mesh(ns)) {
    mesh_.lock()->insert(ns);
    note_change(kIdentityCollection, api::mesh::identity_name(ns));
  }
  wants_unreported_ = true;
}

std::vector<IpRange> View::own_ranges() const {
  const api::ObjectPtr node = sources_.source(api::kNodes).get(node_);
  return ranges_of_node(node ? node->json() : Json());
}

std::vector<IpAddress> View::own_addresses() const {
  const api::ObjectPtr node = sources_.source(api::kNodes).get(node_);
  return party_of_node(node ? node->json() : Json(), pod_ranges_).addresses;
}

bool View::note_change(size_t collection, const std::string& key) {
  auto changes = changes_.lock();
  if (*changes) (**changes)[collection].insert(key);
  return changes->has_value();
}

void View::read_object(size_t collection, const std::string& key, const api::ObjectPtr& object) {
  if (collection < kIdentityCollection) {
    const Tier tier = kTiers[collection];
    if (object) revisions_[collection][key] = object->meta().revision;
    else revisions_[collection].erase(key);
    return planner_->set_policy(tier, key, object ? std::optional(read_policy(tier, object->json())) : std::nullopt);
  }
  if (collection == kNodeCollection)
    return planner_->set_node(key, object ? std::optional(party_of_node(object->json(), pod_ranges_)) : std::nullopt);
  if (const std::string ns = api::mesh::namespace_of_identity(key); !ns.empty())
    return planner_->set_mesh(ns, object ? std::optional(read_mesh_policies(*object)) : std::nullopt);
  planner_->set_identity(key,
                         object ? std::optional(party_of_identity(json::find(object->json(), "spec"))) : std::nullopt);
}

void View::add_unreported_policies(Changes& changes) const {
  for (size_t i = 0; i < kIdentityCollection; i++) {
    const client::ObjectSource& source = sources_.source(gvr_of_collection(i));
    for (const api::ObjectPtr& policy : source.all())
      if (const auto read = revisions_[i].find(policy->key());
          read == revisions_[i].end() || read->second != policy->meta().revision)
        changes[i].insert(policy->key());
    for (const auto& [key, revision] : revisions_[i])
      if (!source.get(key)) changes[i].insert(key);
  }
}

void View::read_changes() {
  std::optional<Changes> changes = std::exchange(*changes_.lock(), Changes());
  if (wants_unreported_.exchange(false) && changes) add_unreported_policies(*changes);
  if (!changes) planner_.emplace(node_, pod_ranges_, dns_);
  for (size_t i = 0; i <= kNodeCollection; i++) {
    const client::ObjectSource& source = sources_.source(gvr_of_collection(i));
    if (changes)
      for (const std::string& key : (*changes)[i]) read_object(i, key, source.get(key));
    else
      for (const api::ObjectPtr& object : source.all()) read_object(i, object->key(), object);
  }
}

std::vector<PodPlan> View::plan(const std::vector<const Party*>& pods) {
  read_changes();
  return planner_->plan(pods);
}

bool View::is_plan_current() {
  if (!planner_) return false;
  read_changes();
  return planner_->is_current();
}

MeshState View::mesh_state(const std::vector<PodPlan>& plan) const {
  MeshState state{.namespaces = planner_->mesh_namespaces(), .own_ranges = own_ranges(), .pod_ranges = pod_ranges_};
  state.add_local_pods(plan);
  state.remote_pods = planner_->remote_mesh_pods();
  state.vacant = planner_->vacant_addresses();
  std::multimap<std::string, MeshState::Peer> by_age;
  for (const api::ObjectPtr& object : sources_.source(api::kNodes).all()) {
    if (object->meta().name == node_) continue;
    const Json node = object->json();
    for (const IpRange& range : ranges_of_node(node))
      by_age.insert({json::str(node, {"metadata", "creationTimestamp"}), {range, api::mesh::key_of(node)}});
  }
  for (auto& entry : by_age) state.peers.push_back(std::move(entry.second));
  return state;
}

void View::forget() {
  changes_.lock()->reset();
  planner_.reset();
  revisions_ = {};
}

}  // namespace skerry::policy
