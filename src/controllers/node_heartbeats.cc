#include "controllers/node_heartbeats.h"

#include <algorithm>

namespace skerry::controllers {

void NodeHeartbeats::expect(const std::string& name, MonoTime now, std::chrono::nanoseconds more) {
  nodes_.try_emplace(name, Node{now, more});
}

void NodeHeartbeats::set_beside_server(const std::string& name, bool is) {
  if (is && name != own_node_) beside_servers_.insert(name);
  else beside_servers_.erase(name);
}

std::vector<std::string> NodeHeartbeats::heard(const std::string& name, MonoTime now) {
  auto found = nodes_.find(name);
  if (found == nodes_.end()) return {};
  const Verdict before = found->second.verdict;
  found->second = {now};
  if (before == Verdict::kPresumedWell) return {};
  std::vector<std::string> again{name};
  if (before != Verdict::kCutOff) return again;
  for (auto& [other, state] : nodes_) {
    if (state.verdict != Verdict::kCutOff) continue;
    state = {now};
    again.push_back(other);
  }
  return again;
}

NodeHeartbeats::Verdict NodeHeartbeats::verdict(const std::string& name) const {
  auto found = nodes_.find(name);
  return found == nodes_.end() ? Verdict::kPresumedWell : found->second.verdict;
}

bool NodeHeartbeats::others_fell_silent_too(const std::string& name) const {
  if (beside_servers_.contains(name)) return false;
  const MonoTime last = nodes_.at(name).heard;
  bool some = false;
  for (auto& [other, state] : nodes_) {
    if (other == name || other == own_node_ || beside_servers_.contains(other)) continue;
    if (state.heard > last + grace_ / 2) return false;
    some |= state.heard > last - grace_ / 2;  // those that were silent long before tell nothing
  }
  return some;
}

NodeHeartbeats::Look NodeHeartbeats::look(MonoTime now) {
  if (next_look_ && now > *next_look_)
    for (auto& [name, node] : nodes_) node.heard = std::min(now, node.heard + (now - *next_look_));
  // Often enough to notice most of the time that it stood still, also where no node is due.
  Look look{{}, grace_ / 5};
  for (auto& [name, node] : nodes_) {
    if (node.verdict != Verdict::kPresumedWell) continue;
    const MonoTime deadline = node.heard + grace_ + node.more;
    if (now < deadline) {
      look.again_after = std::min(look.again_after, deadline - now);
    } else {
      node.verdict = others_fell_silent_too(name) ? Verdict::kCutOff : Verdict::kSilent;
      look.lost.push_back(name);
    }
  }
  next_look_ = now + look.again_after;
  return look;
}

}  // namespace skerry::controllers
