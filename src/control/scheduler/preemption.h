// Preemption: which pods of lower priority are to leave which node, so that one that fits nowhere has room. Pure.
#pragma once

#include "control/scheduler/algorithm.h"

namespace skerry::scheduler {

// A PodDisruptionBudget.
struct Budget {
  std::string ns;
  api::LabelSelector selector;
  int64_t allowed = 0;
  std::set<std::string> disrupted;  // names of pods that are taken off `allowed` already
};
Budget parse_budget(const api::Object& object);
using Budgets = std::map<std::string, Budget>;  // by key

struct Preemption {
  std::string node{};  // empty: it helps nowhere
  std::vector<PodPtr> victims{};
  std::string message{};  // why nowhere
};

// On a node, as many pods as can stay do so: first those that a budget protects, then by priority and age. Of the
// nodes, that with the fewest broken budgets is taken; then with the least important, the fewest, the youngest victims.
Preemption plan_preemption(Sieve& sieve, const Nodes& crowded, const Budgets& budgets);

}  // namespace skerry::scheduler
