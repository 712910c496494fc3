#include "net/policy/planner.h"

namespace skerry::policy {
namespace {

bool is_of_namespace(const Party& identity) { return identity.name.empty(); }

bool has_value_at(const std::map<std::string, Party>& parties, const std::string& key,
                  const std::optional<Party>& party) {
  const auto found = parties.find(key);
  return found == parties.end() ? !party : party == found->second;
}

}  // namespace

void Planner::set_policy(Tier tier, const std::string& key, std::optional<Policy> policy) {
  const std::string ns = tier == Tier::kNamespace ? api::split_key(key).first : "";
  for (auto& [name, local] : locals_)
    if (ns.empty() || name == ns) local.invalidate();
  PolicyMap& policies = policies_[ns];
  if (policy) policies[{tier, key}] = std::move(*policy);
  else policies.erase({tier, key});
  if (policies.empty()) policies_.erase(ns);
}

void Planner::set_identity(const std::string& key, std::optional<Party> identity) {
  if (has_value_at(identities_, key, identity)) return;
  if (const auto before = identities_.find(key); before != identities_.end()) {
    if (is_of_namespace(before->second)) directory_.reset();
    else if (is_listed(before->second)) remove_party(before->second);
    identities_.erase(before);
  }
  if (!identity) return;
  const Party& now = identities_[key] = std::move(*identity);
  if (is_of_namespace(now)) directory_.reset();
  else if (is_listed(now)) add_party(now);
}

void Planner::set_node(const std::string& key, std::optional<Party> node) {
  if (has_value_at(nodes_, key, node)) return;
  directory_.reset();
  if (node) nodes_[key] = std::move(*node);
  else nodes_.erase(key);
}

void Planner::set_mesh(const std::string& ns, std::optional<std::vector<Policy>> policies) {
  if (mesh_.contains(ns) != policies.has_value()) directory_.reset();
  if (const auto local = locals_.find(ns); local != locals_.end()) local->second.invalidate();
  if (policies) mesh_[ns] = std::move(*policies);
  else mesh_.erase(ns);
}

std::set<std::string> Planner::mesh_namespaces() const {
  std::set<std::string> names;
  for (const auto& entry : mesh_) names.insert(entry.first);
  return names;
}

std::map<IpAddress, std::string> Planner::remote_mesh_pods() const {
  std::map<IpAddress, std::string> pods;
  const std::set<std::string> namespaces = mesh_namespaces();
  for (const auto& [key, identity] : identities_)
    if (identity.node != node_ && joins_mesh(identity, namespaces))
      for (const IpAddress& address : identity.addresses) pods[address] = workload_identity(identity);
  return pods;
}

std::set<IpAddress> Planner::remote_authorizing_pods() const {
  std::set<IpAddress> addresses;
  for (const auto& [key, identity] : identities_)
    if (const auto mesh = mesh_.find(identity.ns);
        identity.node != node_ && mesh != mesh_.end() && !mesh->second.empty())
      addresses.insert(identity.addresses.begin(), identity.addresses.end());
  return addresses;
}

// Without the labels of its namespace, a pod could be taken for one that a rule allows.
bool Planner::is_listed(const Party& identity) const {
  return !is_of_namespace(identity) && identity.node != node_ && namespaces_.contains(identity.ns);
}

void Planner::add_party(const Party& party) {
  if (!directory_) return;
  directory_->add(party);
  invalidate_dependents(party);
}

void Planner::remove_party(const Party& party) {
  if (!directory_) return;
  invalidate_dependents(party);
  directory_->remove(party);
}

// While the party is in the directory. A party that no rule chooses still counts towards the limit of work.
void Planner::invalidate_dependents(const Party& party) {
  mesh_pods_changed_ |= mesh_.contains(party.ns);
  const bool affects_others = directory_->has_contested_address(party);
  for (auto& [ns, local] : locals_) {
    if (!local.plan) continue;
    Dependencies& read = local.plan->dependencies;
    read.work_left -= read.work_of_party;
    if (affects_others || read.work_left < 0 || read.include(party, *directory_)) local.plan.reset();
  }
}

void Planner::make_directory() {
  std::vector<const Party*> parties;
  for (const auto& [key, node] : nodes_) parties.push_back(&node);
  ingress_ = ingress_party(parties);
  parties.push_back(&ingress_);
  std::map<std::string, api::Labels> labels;
  namespaces_.clear();
  for (const auto& [key, identity] : identities_) {
    if (!is_of_namespace(identity)) continue;
    labels[identity.ns] = identity.labels;
    namespaces_.insert(identity.ns);
  }
  for (const auto& [key, identity] : identities_)
    if (is_listed(identity)) parties.push_back(&identity);
  for (auto& [ns, local] : locals_) {
    local.invalidate();
    for (const Party& pod : local.pods) parties.push_back(&pod);
  }
  directory_.emplace(std::move(parties), std::move(labels), pod_ranges_);
  directory_->set_mesh(mesh_namespaces());
}

void Planner::set_local_pods(Local& local, const std::vector<const Party*>& pods) {
  if (std::ranges::equal(local.pods, pods, [](const Party& a, const Party* b) { return a == *b; })) return;
  local.invalidate();
  std::list<Party> gone = std::exchange(local.pods, {});
  std::vector<const Party*> added;
  for (const Party* pod : pods) {
    if (const auto kept = std::ranges::find(gone, *pod); kept != gone.end())
      local.pods.splice(local.pods.end(), gone, kept);
    else added.push_back(&local.pods.emplace_back(*pod));
  }
  for (const Party& pod : gone) remove_party(pod);
  for (const Party* pod : added) add_party(*pod);
}

void Planner::update(const std::string& ns, Local& local) {
  if (!local.subjects) {
    Policies policies;
    for (const auto& scope : {policies_.find(""), policies_.find(ns)})
      if (scope != policies_.end())
        for (const auto& [key, policy] : scope->second) policies.push_back(&policy);
    if (const auto mesh = mesh_.find(ns); mesh != mesh_.end())
      for (const Policy& policy : mesh->second) policies.push_back(&policy);
    put_in_order(policies);
    std::vector<const Party*> pods;
    for (const Party& pod : local.pods) pods.push_back(&pod);
    local.subjects = find_subjects(pods, policies, *directory_);
  }
  if (local.plan) return;
  local.plan = plan_namespace(*local.subjects, *directory_, dns_);
  namespaces_planned_++;
}

std::vector<PodPlan> Planner::plan(const std::vector<const Party*>& pods) {
  std::map<std::string, std::vector<const Party*>> members;
  for (const Party* pod : pods) {
    members[pod->ns].push_back(pod);
    locals_[pod->ns];
  }
  for (auto& [ns, local] : locals_) set_local_pods(local, members[ns]);
  std::erase_if(locals_, [](const auto& entry) { return entry.second.pods.empty(); });
  if (!directory_) make_directory();
  mesh_pods_changed_ = false;
  std::vector<PodPlan> plan;
  for (auto& [ns, local] : locals_) {
    update(ns, local);
    for (size_t i = 0; i < local.pods.size(); i++) plan.emplace_back(local.plan->pods[i]).pod = members[ns][i];
  }
  return plan;
}

bool Planner::is_current() const {
  return directory_ && !mesh_pods_changed_ &&
         std::ranges::all_of(locals_, [](const auto& entry) { return entry.second.plan.has_value(); });
}

}  // namespace skerry::policy
