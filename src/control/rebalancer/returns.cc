#include "control/rebalancer/returns.h"

#include <algorithm>

namespace skerry::rebalancer {
namespace {

constexpr milliseconds kSteadyAfter = std::chrono::days(1);

}  // namespace

void Returns::set_available(const std::string& name, bool available, MonoTime now) {
  Node& node = nodes_[name];
  if (std::exchange(node.available, available) == available) return;
  if (!available) {
    node.recent_losses = now - node.returned < kSteadyAfter ? node.recent_losses + 1 : 1;
    node.due.reset();
    return;
  }
  const milliseconds doubled =
      std::min(delay_, kSteadyAfter) * (int64_t{1} << std::clamp(node.recent_losses - 1, 0, 20));
  node.returned = now;
  node.due = now + std::max(delay_, std::min(doubled, kSteadyAfter));
}

std::set<std::string> Returns::take_steady(MonoTime now) {
  std::set<std::string> steady;
  for (auto& [name, node] : nodes_) {
    if (!node.due || now < *node.due) continue;
    node.due.reset();
    steady.insert(name);
  }
  return steady;
}

bool Returns::is_steady(const std::string& name) const {
  const auto node = nodes_.find(name);
  return node != nodes_.end() && node->second.available && !node->second.due;
}

std::optional<MonoTime> Returns::next_due() const {
  std::optional<MonoTime> next;
  for (const auto& [name, node] : nodes_)
    if (node.due && (!next || *node.due < *next)) next = node.due;
  return next;
}

}  // namespace skerry::rebalancer
