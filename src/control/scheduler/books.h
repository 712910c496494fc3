// Books: which pod is on which node, kept so that no decision has to go through all pods. Not thread-safe.
#pragma once

#include <functional>
#include <unordered_map>

#include "control/scheduler/framework.h"

namespace skerry::scheduler {

// The values of one label of nodes, numbered.
struct Topology {
  static constexpr int kNone = -1;
  size_t domains = 0;
  std::vector<int> by_node;  // empty where no node has the label

  int domain_of(const NodeInfo& node) const { return node.index < by_node.size() ? by_node[node.index] : kNone; }
};

// Where the pods of a cohort are: pods that no selector can tell apart, and that want the same company.
struct Presence {
  const NodeInfo* node;
  int64_t pods;
};
using Presences = std::vector<Presence>;

class Books {
 public:
  Books() = default;
  Books(const Books&) = delete;
  Books(Books&&) = default;

  // Null: it is gone. Its pods stay in the books, but count for nothing.
  void set_node(const std::string& name, std::shared_ptr<const NodeView> node);
  void set_namespace(const std::string& name, const api::Labels* labels);
  // Instead of whatever had its key.
  void place(const PodPtr& pod, const std::string& node);
  void remove(const std::string& pod_key);
  // Either node may be "".
  void move_nomination(const PodPtr& pod, const std::string& from, const std::string& to);

  const Snapshot& snapshot() const { return snapshot_; }
  const NodeInfo* find_node(const std::string& name) const;  // null unless it is in the snapshot
  PodPtr find_pod(const std::string& key) const;
  // Holds until a node changes.
  std::shared_ptr<const Topology> topology(const std::string& label) const;
  bool selects(const AffinityTerm& term, const PodView& pod) const;

  using Visitor = std::function<void(const PodView& sample, const Presences& where)>;
  // `controller` "": of any, and of none.
  void cohorts_in(const std::string& ns, const std::string& controller, const Visitor& visit) const;
  void cohorts_selected_by(const AffinityTerm& term, const Visitor& visit) const;
  void cohorts_minding_company(const Visitor& visit) const;

 private:
  struct ByLikeness {
    bool operator()(const PodPtr& a, const PodPtr& b) const;
  };
  using Cohorts = std::map<PodPtr, Presences, ByLikeness>;
  using Infos = std::map<std::string, NodeInfo>;
  void count(const PodPtr& pod, const NodeInfo& node, int change);
  void drop_if_unused(Infos::iterator info);

  Infos infos_;
  Snapshot snapshot_;
  std::unordered_map<std::string_view, Infos::iterator> places_;  // by the placed pods' own keys
  Cohorts cohorts_, minding_;                                     // all; those with terms of affinity
  std::map<std::string, api::Labels> namespaces_;
  mutable std::map<std::string, std::shared_ptr<const Topology>> topologies_;
};

// A number for each domain of a topology. Nodes without its label have none.
class Tally {
 public:
  Tally(const Books& books, const std::string& label) : topology_(books.topology(label)), sums_(topology_->domains) {}

  const Topology& topology() const { return *topology_; }
  bool covers(const NodeInfo& node) const { return topology_->domain_of(node) != Topology::kNone; }
  int64_t at(const NodeInfo& node) const {
    const int domain = topology_->domain_of(node);
    return domain == Topology::kNone ? 0 : sums_[domain];
  }
  int64_t total() const { return total_; }
  void add(const Presences& where, int64_t for_each_pod = 1);

 private:
  std::shared_ptr<const Topology> topology_;
  std::vector<int64_t> sums_;
  int64_t total_ = 0;
};

}  // namespace skerry::scheduler
