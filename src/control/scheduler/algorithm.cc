#include "control/scheduler/algorithm.h"

#include <algorithm>

namespace skerry::scheduler {
namespace {

class NeedsFilter final : public Filter {
 public:
  explicit NeedsFilter(Needs& needs) : needs_(needs) {}
  Fit check(const NodeInfo& info, Objections* why) override {
    const std::vector<std::string> reasons = needs_.check(info);
    if (reasons.empty()) return Fit::kYes;
    if (why == nullptr) return Fit::kNotNow;
    for (const std::string& reason : reasons) ++(*why)[reason];
    NodeInfo emptied;
    emptied.node = info.node;
    return needs_.check(emptied).empty() ? Fit::kNotNow : Fit::kNever;
  }

 private:
  Needs& needs_;
};

// Kubernetes' numbers: all of 100 nodes, 420 of 1,000, 500 of 5,000.
size_t enough_to_choose_from(int64_t nodes, int64_t percentage) {
  if (percentage == 0) percentage = std::max<int64_t>(5, 50 - nodes / 125);
  return static_cast<size_t>(std::min(nodes, std::max<int64_t>(100, nodes * percentage / 100)));
}

// In a large cluster a node has left the processor's caches by the time that the search returns to it. A NodeInfo is
// fetched well ahead, so that the NodeView to which it points can be fetched in time too.
void prefetch_nodes(const Nodes& all, size_t at) {
  constexpr size_t kAhead = 8, kLine = 64;
  if (at + 2 * kAhead >= all.size()) return;
  const auto* info = reinterpret_cast<const char*>(all[at + 2 * kAhead]);
  const auto* view = reinterpret_cast<const char*>(all[at + kAhead]->node.get());
  for (size_t offset = 0; offset < sizeof(NodeInfo); offset += kLine) {
    __builtin_prefetch(info + offset);
    __builtin_prefetch(view + std::min(offset, sizeof(NodeView) - 1));
  }
}

Attempt with_provided(Attempt attempt, std::span<const std::unique_ptr<Needs>> needs) {
  for (const auto& one : needs)
    for (std::string& resource : one->resources_provided()) attempt.provided.push_back(std::move(resource));
  return attempt;
}

}  // namespace

Sieve::Sieve(const Attempt& attempt, std::span<const std::unique_ptr<Needs>> needs)
    : attempt_(with_provided(attempt, needs)), needs_(needs) {
  for (const Plugin& plugin : plugins())
    if (plugin.filter != nullptr && !attempt.profile.filters_off.contains(plugin.name))
      if (FilterPtr filter = plugin.filter(attempt_)) filters_.push_back(std::move(filter));
  for (const auto& one : needs) filters_.push_back(std::make_unique<NeedsFilter>(*one));
}

Nodes Sieve::preferred_among(Nodes nodes) const {
  const auto is_preferred = [&](const NodeInfo* node) {
    return std::ranges::any_of(needs_, [&](auto& one) { return one->prefers(*node); });
  };
  if (std::ranges::any_of(nodes, is_preferred)) std::erase_if(nodes, [&](auto* node) { return !is_preferred(node); });
  return nodes;
}

void Sieve::suppose(const PodView& pod, const NodeInfo& info, int change) {
  for (const FilterPtr& filter : filters_) filter->suppose(pod, info, change);
}

Fit Sieve::check_as_it_is(const NodeInfo& info, Objections* why) {
  for (const FilterPtr& filter : filters_)
    if (const Fit fit = filter->check(info, why); fit != Fit::kYes) return fit;
  return Fit::kYes;
}

Fit Sieve::check_with_nominated(const NodeInfo& info, Objections* why) {
  NodeInfo later = info;
  std::erase_if(later.nominated, [&](const PodPtr& other) {
    return other->shape->priority < attempt_.pod.shape->priority || other->key == attempt_.pod.key;
  });
  for (const PodPtr& other : later.nominated) {
    later.add(other);
    suppose(*other, info, 1);
  }
  const Fit fit = check_as_it_is(later, why);
  for (const PodPtr& other : later.nominated) suppose(*other, info, -1);
  return fit;
}

// Both without and with the nominated: they may never come, so they are no company to rely on.
Fit Sieve::check(const NodeInfo& info, Objections* why) {
  const Fit fit = check_as_it_is(info, why);
  return fit != Fit::kYes || info.nominated.empty() ? fit : check_with_nominated(info, why);
}

Nodes Algorithm::find_feasible(Sieve& sieve) {
  const Nodes& all = sieve.attempt().books.snapshot().nodes;
  const size_t enough = enough_to_choose_from(std::ssize(all), sieve.attempt().profile.percentage_to_score);
  Nodes feasible;
  feasible.reserve(enough);
  for (size_t seen = 0; seen < all.size() && feasible.size() < enough; ++seen, ++next_node_) {
    if (next_node_ >= all.size()) next_node_ = 0;
    prefetch_nodes(all, next_node_);
    if (sieve.check(*all[next_node_], nullptr) == Fit::kYes) feasible.push_back(all[next_node_]);
  }
  return feasible;
}

const NodeInfo& Algorithm::choose(const Attempt& attempt, const Nodes& feasible) {
  if (feasible.size() == 1) return *feasible[0];
  Scores total(feasible.size());
  for (const Plugin& plugin : plugins()) {
    const auto given = attempt.profile.weights.find(plugin.name);
    const auto weight = static_cast<double>(given == attempt.profile.weights.end() ? plugin.weight : given->second);
    if (plugin.score == nullptr || weight == 0) continue;
    const Scores scores = plugin.score(attempt, feasible);
    for (size_t i = 0; i < scores.size(); ++i) total[i] += scores[i] * weight;
  }
  const double best = *std::max_element(total.begin(), total.end());
  Nodes winners;
  for (size_t i = 0; i < total.size(); ++i)
    if (total[i] >= best - 1e-9) winners.push_back(feasible[i]);
  return *winners[random_.below(winners.size())];
}

Decision Algorithm::decide(Sieve& sieve, const std::string& nominated) {
  const Books& books = sieve.attempt().books;
  const Nodes& all = books.snapshot().nodes;
  if (all.empty()) return {.message = "no nodes available to schedule pods"};
  if (const NodeInfo* info = books.find_node(nominated); info != nullptr && sieve.check(*info, nullptr) == Fit::kYes)
    return {.node = nominated};
  if (const Nodes feasible = sieve.preferred_among(find_feasible(sieve)); !feasible.empty())
    return {.node = choose(sieve.attempt(), feasible).node->name};
  Decision nowhere;
  Objections why;
  for (const NodeInfo* info : all)
    if (sieve.check(*info, &why) == Fit::kNotNow) nowhere.crowded.push_back(info);
  nowhere.message = none_available(all.size(), why);
  return nowhere;
}

}  // namespace skerry::scheduler
