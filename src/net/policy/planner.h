// Planner: keeps a node's plan up to date. After a change it plans again only the namespaces that depend on what has
// changed, and its result is that of make_plan() for everything. Pure; for one thread at a time.
#pragma once

#include <list>
#include <map>
#include <optional>

#include "net/policy/plan.h"

namespace skerry::policy {

class Planner {
 public:
  Planner(std::string node, std::vector<IpRange> pod_ranges, Party dns)
      : node_(std::move(node)), pod_ranges_(std::move(pod_ranges)), dns_(std::move(dns)) {}
  Planner(const Planner&) = delete;
  Planner& operator=(const Planner&) = delete;

  // By the keys of their objects. No value: it was deleted.
  void set_policy(Tier tier, const std::string& key, std::optional<Policy> policy);
  void set_identity(const std::string& key, std::optional<Party> identity);  // of a pod or a namespace
  void set_node(const std::string& key, std::optional<Party> node);
  // No value: the namespace is not in the mesh.
  void set_mesh(const std::string& ns, std::optional<std::vector<Policy>> policies);

  // For the pods of this node, which the result refers to. They take the place of this node's identities.
  std::vector<PodPlan> plan(const std::vector<const Party*>& pods);
  // Whether plan() would return the same as last time for the same pods.
  bool is_current() const;

  std::set<std::string> mesh_namespaces() const;
  // The workload identities of the mesh's pods on other nodes.
  std::map<IpAddress, std::string> remote_mesh_pods() const;

  // The pods on other nodes whose namespace has AuthorizationPolicies.
  std::set<IpAddress> remote_authorizing_pods() const;
  const Addresses& vacant_addresses() const { return directory_->strangers(); }  // after plan()

  uint64_t namespaces_planned() const { return namespaces_planned_; }  // so far

 private:
  // A namespace with pods on this node.
  struct Local {
    std::list<Party> pods;
    std::optional<Subjects> subjects;
    std::optional<NamespacePlan> plan;
    void invalidate() { subjects.reset(), plan.reset(); }
  };
  using PolicyMap = std::map<std::pair<Tier, std::string>, Policy>;

  bool is_listed(const Party& identity) const;
  void add_party(const Party& party);
  void remove_party(const Party& party);
  void invalidate_dependents(const Party& party);
  void make_directory();
  void set_local_pods(Local& local, const std::vector<const Party*>& pods);
  void update(const std::string& ns, Local& local);

  const std::string node_;
  const std::vector<IpRange> pod_ranges_;
  const Party dns_;
  std::map<std::string, PolicyMap> policies_;  // by namespace; "": the administrator's
  std::map<std::string, Party> identities_, nodes_;
  std::map<std::string, Local> locals_;
  std::map<std::string, std::vector<Policy>> mesh_;  // by namespace
  bool mesh_pods_changed_ = false;                   // since the last plan

  std::optional<Directory> directory_;  // none: it and all plans have to be made again
  std::set<std::string> namespaces_;    // those that have an identity
  Party ingress_;
  uint64_t namespaces_planned_ = 0;
};

}  // namespace skerry::policy
