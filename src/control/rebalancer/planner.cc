#include "control/rebalancer/planner.h"

#include <algorithm>

#include "control/scheduler/algorithm.h"
#include "kube/api/pod.h"

namespace skerry::rebalancer {
namespace {

// A move that only evens out the load must leave its destination this far below the load that its source had.
constexpr double kLoadMargin = 0.8;

// The mean share of the node's CPU and memory. Containers without requests count as they do for the scheduler's scores.
double share_of(int64_t cpu, int64_t memory, const scheduler::NodeInfo& node) {
  const auto part = [](int64_t used, int64_t all) {
    return static_cast<double>(used) / static_cast<double>(std::max<int64_t>(all, 1));
  };
  return (part(cpu, node.node->allocatable.cpu) + part(memory, node.node->allocatable.memory)) / 2;
}

double load_of(const scheduler::NodeInfo& node) { return share_of(node.scoring_cpu, node.scoring_memory, node); }

int64_t replicas_on(const Workload& workload, const std::string& node) {
  return std::ranges::count_if(workload.pods,
                               [&](const api::ObjectPtr& pod) { return api::node_of_pod(*pod) == node; });
}

}  // namespace

Planner::Planner(const Cluster& cluster, const std::set<std::string>& destinations,
                 const std::vector<scheduler::Profile>& profiles)
    : destinations_(destinations), profiles_(profiles) {
  for (const api::ObjectPtr& node : cluster.nodes) books_.set_node(node->meta().name, scheduler::parse_node(*node));
  for (const api::ObjectPtr& ns : cluster.namespaces) books_.set_namespace(ns->meta().name, &ns->meta().labels.items());
  for (const api::ObjectPtr& pod : cluster.pods)
    if (const scheduler::PodPtr view = scheduler::parse_pod(*pod); !view->node.empty() && !view->ended)
      books_.place(view, view->node);
  for (const auto& entry : cluster.workloads) add_candidates(entry.second);
  std::erase_if(candidates_, [&](const Candidate& one) { return cluster.locally_changed.contains(one.view->node); });
  std::ranges::stable_sort(candidates_, {},
                           [](const Candidate& one) { return std::pair(one.replicas_here, one.load_here); });
}

// One pod on each node: the youngest that is movable.
void Planner::add_candidates(const Workload& workload) {
  std::map<std::string, Candidate> by_node;
  for (const api::ObjectPtr& pod : workload.pods) {
    const scheduler::PodPtr view = books_.find_pod(pod->key());
    const scheduler::NodeInfo* node = view ? books_.find_node(view->node) : nullptr;
    if (node == nullptr || node->node->unschedulable) continue;
    Candidate& candidate =
        by_node.try_emplace(view->node, Candidate{&workload, nullptr, nullptr, 0, load_of(*node)}).first->second;
    ++candidate.replicas_here;
    if ((candidate.view && candidate.view->started >= view->started) || !is_movable(pod->json())) continue;
    candidate.pod = pod;
    candidate.view = view;
  }
  for (auto& entry : by_node)
    if (entry.second.pod) candidates_.push_back(std::move(entry.second));
}

bool Planner::improves(const Candidate& candidate, const std::string& destination) const {
  const scheduler::NodeInfo* node = books_.find_node(destination);
  if (node == nullptr || !destinations_.contains(destination)) return false;
  const int64_t difference = candidate.replicas_here - replicas_on(*candidate.workload, destination);
  const scheduler::PodShape& shape = *candidate.view->shape;
  const double load_there = load_of(*node) + share_of(shape.scoring_cpu, shape.scoring_memory, *node);
  return difference > 1 || (difference == 1 && load_there <= kLoadMargin * candidate.load_here);
}

// The pod is taken off its node first, so a node that is only as good as that one is unlikely to win.
std::string Planner::predict_node(const Candidate& candidate) {
  Json unbound = candidate.pod->json();
  unbound["spec"].erase("nodeName");
  unbound.erase("status");
  const scheduler::PodPtr replacement = scheduler::parse_pod(*api::Object::from_json(unbound));
  const auto profile = std::ranges::find(profiles_, replacement->wishes->scheduler, &scheduler::Profile::name);
  if (profile == profiles_.end()) return "";
  books_.remove(candidate.view->key);
  SeededRandom random(1);
  std::string node;
  {
    scheduler::Sieve sieve({*replacement, books_, *profile});
    node = scheduler::Algorithm(random).decide(sieve).node;
  }
  books_.place(candidate.view, candidate.view->node);
  return node;
}

std::optional<Move> Planner::next() {
  while (!candidates_.empty()) {
    const Candidate candidate = std::move(candidates_.back());
    candidates_.pop_back();
    const Workload& workload = *candidate.workload;
    if (std::ranges::none_of(destinations_, [&](const std::string& node) { return improves(candidate, node); }))
      continue;
    const std::string node = predict_node(candidate);
    if (!improves(candidate, node)) continue;
    if (!workload.is_in_rollout && workload.is_complete() && workload.replaces_in_kind())
      return Move{candidate.pod, workload.owner, node};
    has_deferred_ = true;
  }
  return std::nullopt;
}

}  // namespace skerry::rebalancer
