// View: what a node's mirror has of policies and parties. Each version of an object is parsed once.
#pragma once

#include <array>
#include <atomic>
#include <map>
#include <set>
#include <string>

#include "kube/api/network_policy.h"
#include "kube/client/node_sources.h"
#include "lib/base/guarded.h"
#include "net/policy/mesh_state.h"
#include "net/policy/planner.h"

namespace skerry::policy {

class View {
 public:
  // Adds its collections to the mirror. The two functions must only note the change: the second is for identities,
  // the first for all else.
  View(client::NodeSources& sources, std::string node, std::vector<IpRange> pod_ranges,
       const std::vector<IpAddress>& dns, const std::function<void()>& changed,
       const std::function<void()>& identity_changed);

  // Any thread.
  bool has_policies() const;       // A mesh counts as one.
  int64_t count_policies() const;  // Each namespace in the mesh counts as one.
  bool has_mesh() const;
  bool is_in_mesh(const std::string& ns) const;
  bool has_charter(const char* name) const;
  bool is_fresh() const;  // the server has listed all of its collections
  api::PoliciesInView policies_for(const std::string& ns) const;
  // The mirror has a change a moment before it reports it. After this call, the next plan is at least as new as what
  // policies_for(ns) has returned.
  void include_unreported(const std::string& ns);
  std::vector<IpRange> own_ranges() const;
  std::vector<IpAddress> own_addresses() const;

  // For one thread at a time. The node knows its own `pods` better than the server does.
  std::vector<PodPlan> plan(const std::vector<const Party*>& pods);
  bool is_plan_current();  // nothing that has changed in the mirror since affects the last plan
  // For the result of the last plan(). It has no Service ranges.
  MeshState mesh_state(const std::vector<PodPlan>& plan) const;
  std::set<IpAddress> remote_authorizing_pods() const { return planner_->remote_authorizing_pods(); }  // the same
  void forget();

 private:
  // The keys that have changed in each collection: the policies by Tier, the identities, and the nodes.
  using Changes = std::array<std::set<std::string>, 5>;

  bool note_change(size_t collection, const std::string& key);  // false: there is no planner
  void add_unreported_policies(Changes& changes) const;
  void read_changes();
  void read_object(size_t collection, const std::string& key, const api::ObjectPtr& object);

  client::NodeSources& sources_;
  const std::string node_;
  const std::vector<IpRange> pod_ranges_;
  const Party dns_;
  std::atomic<int64_t> policy_count_{0};     // as the handlers have heard
  Guarded<std::optional<Changes>> changes_;  // only while there is a planner
  Guarded<std::set<std::string>> mesh_;      // namespaces that may be in it
  std::atomic<bool> wants_unreported_{false};
  std::optional<Planner> planner_;
  std::array<std::map<std::string, int64_t>, 3> revisions_;  // of the planner's policies, by Tier and key
};

}  // namespace skerry::policy
