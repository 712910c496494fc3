#include "control/scheduler/preemption.h"
#include "kube/api/policyv1.h"

#include <algorithm>
#include <tuple>

namespace skerry::scheduler {
namespace {

constexpr size_t kEnoughSacrifices = 100;  // to choose from, if one of them breaks no budget

bool more_important(const PodPtr& a, const PodPtr& b) {
  return std::tie(b->shape->priority, a->started, a->key) < std::tie(a->shape->priority, b->started, b->key);
}

struct Sacrifice {
  const NodeInfo* node;
  std::vector<PodPtr> victims{};  // the most important first
  size_t against_budgets = 0;

  auto harm() const {
    int64_t priorities = 0;  // each above zero, so that one more victim is never better
    for (const PodPtr& victim : victims) priorities += victim->shape->priority - INT32_MIN;
    const std::chrono::duration<double> start = victims[0]->started.time_since_epoch();
    return std::tuple(against_budgets, victims[0]->shape->priority, priorities, victims.size(), -start.count());
  }
};

// Puts first the pods that would be too many for a budget if all left, and tells how many these are.
size_t protected_first(std::vector<PodPtr>& pods, const Budgets& budgets) {
  std::map<const Budget*, int64_t> spent;
  std::vector<PodPtr> guarded, rest;
  for (const PodPtr& pod : pods) {
    bool too_many = false;
    for (auto it = budgets.lower_bound(pod->shape->ns + "/"); it != budgets.end() && it->second.ns == pod->shape->ns;
         ++it) {
      const Budget& budget = it->second;
      if (!pod->deleting && budget.selector.matches(pod->shape->labels) && !budget.disrupted.contains(pod->name()))
        too_many |= ++spent[&budget] > budget.allowed;
    }
    (too_many ? guarded : rest).push_back(pod);
  }
  std::copy(rest.begin(), rest.end(), std::copy(guarded.begin(), guarded.end(), pods.begin()));
  return guarded.size();
}

// No victims: none would help. Leaves the sieve as it was.
Sacrifice sacrifice_on(const NodeInfo& info, Sieve& sieve, const Budgets& budgets, Objections& why) {
  Sacrifice sacrifice{&info};
  std::vector<PodPtr> lower;
  for (auto& [key, pod] : info.pods)
    if (pod->shape->priority < sieve.attempt().pod.shape->priority) lower.push_back(pod);
  if (lower.empty()) {
    ++why["No preemption victims found for incoming pod"];
    return sacrifice;
  }
  NodeInfo trial = info;
  const auto take = [&](const PodPtr& pod) {
    trial.remove(pod->key);
    sieve.suppose(*pod, info, -1);
  };
  const auto put_back = [&](const PodPtr& pod) {
    trial.add(pod);
    sieve.suppose(*pod, info, 1);
  };
  for (const PodPtr& pod : lower) take(pod);
  if (sieve.check(trial, &why) != Fit::kYes) {
    for (const PodPtr& pod : lower) put_back(pod);
    return sacrifice;
  }
  std::sort(lower.begin(), lower.end(), more_important);
  const size_t guarded = protected_first(lower, budgets);
  for (size_t i = 0; i < lower.size(); ++i) {
    put_back(lower[i]);
    if (sieve.check(trial, nullptr) == Fit::kYes) continue;
    take(lower[i]);
    sacrifice.victims.push_back(lower[i]);
    if (i < guarded) ++sacrifice.against_budgets;
  }
  for (const PodPtr& pod : sacrifice.victims) put_back(pod);
  std::sort(sacrifice.victims.begin(), sacrifice.victims.end(), more_important);
  return sacrifice;
}

}  // namespace

Budget parse_budget(const api::Object& object) {
  const api::policyv1::PodDisruptionBudget value(object);
  Budget budget;
  budget.ns = object.meta().ns;
  budget.selector = selector_or_nothing(value.spec().selector().to_json());
  budget.allowed = value.status().disruptions_allowed();
  for (const auto& [name, since] : value.status().disrupted_pods()) budget.disrupted.insert(name);
  return budget;
}

Preemption plan_preemption(Sieve& sieve, const Nodes& crowded, const Budgets& budgets) {
  Objections why;
  Sacrifice least{nullptr};
  size_t found = 0;
  for (const NodeInfo* info : crowded) {
    Sacrifice here = sacrifice_on(*info, sieve, budgets, why);
    if (here.victims.empty()) continue;
    if (found == 0 || here.harm() < least.harm()) least = std::move(here);
    if (++found >= kEnoughSacrifices && least.against_budgets == 0) break;
  }
  if (found > 0) return {.node = least.node->node->name, .victims = std::move(least.victims)};
  const size_t all = sieve.attempt().books.snapshot().nodes.size();
  if (all > crowded.size()) why["Preemption is not helpful for scheduling"] = static_cast<int>(all - crowded.size());
  return {.message = none_available(all, why)};
}

}  // namespace skerry::scheduler
