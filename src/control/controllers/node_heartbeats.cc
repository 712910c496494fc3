#include "control/controllers/node_heartbeats.h"

#include <algorithm>
#include <utility>

#include "kube/api/heartbeat.h"

namespace skerry::controllers {

void NodeHeartbeats::expect(const std::string& name, MonoTime now, std::chrono::nanoseconds more) {
  nodes_.try_emplace(name, Node{now, more});
}

void NodeHeartbeats::set_beside_server(const std::string& name, bool is) {
  if (is && name != own_node_) beside_servers_.insert(name);
  else beside_servers_.erase(name);
}

void NodeHeartbeats::set_pace(const std::string& name, milliseconds every) {
  if (every.count() > 0) paces_[name] = std::min(every, api::kSlowestBeat);
  else paces_.erase(name);
}

std::chrono::nanoseconds NodeHeartbeats::silence_allowed(const std::string& name) const {
  const auto pace = paces_.find(name);
  return pace == paces_.end() ? grace_ : api::silence_allowed(pace->second, std::chrono::ceil<milliseconds>(grace_));
}

std::chrono::nanoseconds NodeHeartbeats::overdue_after(const std::string& name) const {
  const auto pace = paces_.find(name);
  return std::max<std::chrono::nanoseconds>(grace_ / 2, pace == paces_.end() ? milliseconds(0) : pace->second * 7 / 6);
}

std::vector<std::string> NodeHeartbeats::heard(const std::string& name, MonoTime now) {
  auto found = nodes_.find(name);
  if (found == nodes_.end()) return {};
  const Verdict before = found->second.verdict;
  const bool on_time = now <= found->second.heard + overdue_after(name);
  found->second = {now};
  if (before == Verdict::kPresumedWell) {
    // Where heartbeats are seldom, a node may be judged before any other was due. This one was not cut off after all.
    std::vector<std::string> alone;
    if (!on_time || !is_remote(name) || !std::exchange(some_cut_off_, false)) return alone;
    for (auto& [other, state] : nodes_) {
      if (state.verdict != Verdict::kCutOff) continue;
      state.verdict = Verdict::kSilent;
      alone.push_back(other);
    }
    return alone;
  }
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
  const MonoTime last = nodes_.at(name).heard, overdue = last + overdue_after(name);
  bool some = false;
  for (auto& [other, state] : nodes_) {
    if (other == name || !is_remote(other)) continue;
    if (state.heard > overdue) return false;
    some |= state.heard > last - overdue_after(other);  // those that were silent long before tell nothing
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
    const MonoTime deadline = node.heard + silence_allowed(name) + node.more;
    if (now < deadline) {
      look.again_after = std::min(look.again_after, deadline - now);
    } else {
      node.verdict = others_fell_silent_too(name) ? Verdict::kCutOff : Verdict::kSilent;
      some_cut_off_ |= node.verdict == Verdict::kCutOff;
      look.lost.push_back(name);
    }
  }
  next_look_ = now + look.again_after;
  return look;
}

}  // namespace skerry::controllers
