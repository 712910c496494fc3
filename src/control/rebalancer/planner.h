// Planner: the moves that would spread pods more evenly, the most useful first. Pure.
#pragma once

#include <optional>
#include <set>

#include "control/rebalancer/workload.h"
#include "control/scheduler/books.h"
#include "control/scheduler/profile.h"

namespace skerry::rebalancer {

struct Cluster {
  std::vector<api::ObjectPtr> nodes{}, namespaces{}, pods{};
  Workloads workloads{};                    // those whose pods may be moved
  std::set<std::string> locally_changed{};  // Nodes whose pods may have local changes that a replacement would lack.
};

struct Move {
  api::ObjectPtr pod, owner;
  std::string to;  // where the scheduler is expected to put the replacement
};

class Planner {
 public:
  // `destinations`: the nodes that are to get pods. The arguments outlive it.
  Planner(const Cluster& cluster, const std::set<std::string>& destinations,
          const std::vector<scheduler::Profile>& profiles);

  // Each is an alternative to the others, so plan anew after carrying one out.
  std::optional<Move> next();
  // Whether next() has passed over a workload that may become movable by itself, as at the end of a rollout.
  bool has_deferred() const { return has_deferred_; }

 private:
  struct Candidate {
    const Workload* workload;
    api::ObjectPtr pod;
    scheduler::PodPtr view;
    int64_t replicas_here;
    double load_here;
  };
  void add_candidates(const Workload& workload);
  bool improves(const Candidate& candidate, const std::string& destination) const;
  std::string predict_node(const Candidate& candidate);

  const std::set<std::string>& destinations_;
  const std::vector<scheduler::Profile>& profiles_;
  scheduler::Books books_;
  std::vector<Candidate> candidates_;  // the most useful last
  bool has_deferred_ = false;
};

}  // namespace skerry::rebalancer
