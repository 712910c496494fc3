#include "lib/http/handshake_queue.h"

#include <algorithm>

namespace skerry::http {

void HandshakeQueue::push(Entry& entry, const std::string& group) {
  if (entry.number_ != 0) return;
  if (!entry.begun_) entry.group_ = group;
  entry.number_ = ++pushed_;
  steps_of(entry).waiting.emplace(std::pair(entry.group_, entry.number_), &entry);
}

HandshakeQueue::Entry* HandshakeQueue::pop(MonoTime now) {
  next_opening_ = MonoTime::max();
  if (later_steps_.waiting.empty() || later_steps_in_a_row_ >= kLaterStepsInARow) {
    later_steps_in_a_row_ = 0;
    if (Entry* entry = pop_first_step(now)) return entry;
  }
  return pop_later_step();
}

HandshakeQueue::Entry* HandshakeQueue::pop_later_step() {
  auto& [waiting, served_last] = later_steps_;
  if (waiting.empty()) return nullptr;
  const auto next = waiting.upper_bound({served_last, UINT64_MAX});
  Entry* entry = waiting.extract(next == waiting.end() ? waiting.begin() : next).mapped();
  served_last = entry->group_;
  entry->number_ = 0;
  later_steps_in_a_row_++;
  return entry;
}

HandshakeQueue::Entry* HandshakeQueue::pop_first_step(MonoTime now) {
  auto& [waiting, served_last] = first_steps_;
  if (waiting.empty()) return nullptr;
  const auto after = [&all = waiting](const std::string& group) {
    const auto next = all.upper_bound({group, UINT64_MAX});
    return next == all.end() ? all.begin() : next;
  };
  const auto first = after(served_last);
  auto next = first;
  while (!has_open_window(next->first.first, now)) {
    next = after(next->first.first);
    if (next == first) return nullptr;
  }
  Entry* entry = waiting.extract(next).mapped();
  served_last = entry->group_;
  entry->number_ = 0;
  entry->begun_ = true;
  entry->begun_at_ = now;
  std::vector<Entry*>& begun = unfinished_[entry->group_];
  if (begun.size() == kLongWindow.size) begun.erase(begun.begin());
  begun.push_back(entry);
  return entry;
}

bool HandshakeQueue::has_open_window(const std::string& group, MonoTime now) {
  const auto found = unfinished_.find(group);
  if (found == unfinished_.end()) return true;
  const std::vector<Entry*>& begun = found->second;
  MonoTime opening = now;
  for (const auto& [size, time] : {kShortWindow, kLongWindow})
    if (begun.size() >= size) opening = std::max(opening, begun[begun.size() - size]->begun_at_ + time);
  if (opening > now) next_opening_ = std::min(next_opening_, opening);
  return opening == now;
}

void HandshakeQueue::remove(Entry& entry) {
  if (entry.number_ != 0) steps_of(entry).waiting.erase({entry.group_, std::exchange(entry.number_, 0)});
  const auto found = unfinished_.find(entry.group_);
  if (found == unfinished_.end()) return;
  std::erase(found->second, &entry);
  if (found->second.empty()) unfinished_.erase(found);
}

}  // namespace skerry::http
