#include "store/raft/log.h"

#include <algorithm>
#include <cassert>

namespace skerry::raft {
namespace {

constexpr uint64_t kEntryOverhead = 64;  // so that a limit of bytes also limits what tiny entries take in memory
constexpr uint64_t kBatchBytes = 2 << 20;
constexpr uint64_t kHeldIfApplied = 512 << 10;  // for followers that are a moment behind
constexpr uint64_t kHeldIfStored = 8 << 20;

}  // namespace

uint64_t Log::term_at(uint64_t index) const {
  if (index == head_.base) return head_.base_term;
  return index > before_ && index <= last() ? at(index).term : 0;
}

uint64_t Log::end_of(uint64_t index) const {
  index = std::min(index, last());
  return index <= before_ ? end_before_ : at(index).end;
}

uint64_t Log::bytes(uint64_t after, uint64_t upto) const { return upto <= after ? 0 : end_of(upto) - end_of(after); }

uint64_t Log::fitting(uint64_t first, uint64_t upto, uint64_t room) const {
  uint64_t low = first;
  while (low < upto) {
    const uint64_t middle = upto - (upto - low) / 2;
    if (bytes(first - 1, middle) <= room) low = middle;
    else upto = middle - 1;
  }
  return low;
}

const Members& Log::members_at(uint64_t index) const {
  for (size_t i = changes_.size(); i-- > 0;)
    if (changes_[i].first <= index) return changes_[i].second;
  return head_.members;
}

void Log::set_vote(uint64_t term, MemberId vote) {
  if (term == head_.term && vote == head_.vote) return;
  head_.term = term;
  head_.vote = vote;
  head_changed_ = true;
  ++promises_;
}

void Log::set_cluster(uint64_t cluster) {
  head_.cluster = cluster;
  head_changed_ = true;
}

void Log::end_founding() {
  head_changed_ |= head_.founding;
  head_.founding = false;
}

void Log::drop_from(uint64_t index) {
  while (last() >= index && !slots_.empty()) slots_.pop_back();
  while (!changes_.empty() && changes_.back().first >= index) changes_.pop_back();
  for (uint64_t* mark : {&stored_, &writing_, &forgotten_}) *mark = std::min(*mark, index - 1);
}

void Log::drop_upto(uint64_t index) {
  end_before_ = end_of(index);
  for (; before_ < index && !slots_.empty(); ++before_) slots_.pop_front();
  before_ = std::max(before_, index);
  std::erase_if(changes_, [&](const auto& change) { return change.first <= index; });
}

void Log::append(uint64_t index, LogEntry entry) {
  assert(index > before_ && index <= last() + 1);
  if (index <= last()) {
    drop_from(index);
    replaced_at_ = index;
  }
  if (entry.type == LogEntry::Type::kMembers) changes_.emplace_back(index, decode_members(*entry.data).value());
  const uint64_t end = end_of(last()) + entry.data->size() + kEntryOverhead;
  slots_.push_back({entry.term, end, std::move(entry.data), {}, entry.type});
}

void Log::cut(uint64_t index) {
  assert(index > head_.base && index <= stored_);
  head_.base_term = term_at(index);
  head_.members = Members(members_at(index));
  head_.base = index;
  head_.founding = false;
  head_changed_ = true;
  drop_upto(index);
}

void Log::reset(uint64_t index, uint64_t term, Members members) {
  slots_.clear();
  changes_.clear();
  head_.base = before_ = stored_ = writing_ = forgotten_ = index;
  head_.base_term = term;
  head_.members = std::move(members);
  head_.founding = false;
  if (term > head_.term) set_vote(term, 0);
  replaced_at_ = 0;
  head_changed_ = discards_ = true;
  ++promises_;
}

void Log::forget_data(uint64_t applied) {
  for (forgotten_ = std::max(forgotten_, before_); forgotten_ < stored_; ++forgotten_) {
    if (bytes(forgotten_, last()) <= (forgotten_ < applied ? kHeldIfApplied : kHeldIfStored)) break;
    slots_[forgotten_ - before_].data = nullptr;
  }
}

uint64_t Log::known_committed() const { return std::max(base(), std::min(committed_, last())); }

void Log::note_committed(uint64_t index) { committed_ = std::max(committed_, index); }

bool Log::has_unstored_notes() const { return std::min(committed_, stored_) > std::max(committed_stored_, base()); }

LogBatch Log::begin_write() {
  LogBatch batch;
  if (std::exchange(head_changed_, false)) batch.head = head_;
  batch.discards = discards_;
  batch.first = stored_ + 1;
  writing_ = stored_ < last() ? fitting(batch.first, last(), kBatchBytes) : stored_;
  for (uint64_t index = batch.first; index <= writing_; ++index)
    batch.entries.push_back({at(index).term, at(index).type, at(index).data});
  batch.committed = std::min(committed_, writing_);
  promises_writing_ = promises_;
  return batch;
}

void Log::written(const LogBatch& batch, const std::vector<LogPlace>& places) {
  // What was replaced meanwhile has moved `writing_` back, a reset both marks to the base.
  for (; stored_ < writing_; ++stored_) slots_[stored_ - before_].place = places[stored_ + 1 - batch.first];
  committed_stored_ = batch.committed;
  promises_stored_ = promises_writing_;
  if (batch.discards && batch.head->base == head_.base) discards_ = false;
}

void Log::write_failed(const LogBatch& batch) { head_changed_ |= batch.head.has_value(); }

bool Log::replay(const LogBatch& batch, const std::vector<LogPlace>& places) {
  note_committed(batch.committed);
  committed_stored_ = committed_;
  if (batch.discards) drop_from(1), before_ = 0;
  if (batch.head) {
    head_ = *batch.head;
    drop_upto(head_.base);
  }
  if (batch.entries.empty()) return true;
  if (batch.first <= head_.base || (batch.first > last() + 1 && !slots_.empty())) return false;
  drop_from(batch.first);
  if (slots_.empty()) before_ = batch.first - 1;
  for (size_t i = 0; i < batch.entries.size(); ++i) {
    append(batch.first + i, batch.entries[i]);
    slots_.back().place = places[i];
    slots_.back().data = nullptr;
  }
  return true;
}

bool Log::end_replay() {
  stored_ = writing_ = forgotten_ = last();
  if (before_ != head_.base || head_.id == 0) return false;
  if (head_.base == 0) return slots_.empty() && head_.members.empty() && (head_.term > 0 || head_.vote == 0);
  uint64_t term = head_.base_term;
  for (const Slot& slot : slots_)
    if (std::exchange(term, slot.term) > slot.term) return false;
  return head_.base_term > 0 && term <= head_.term && !head_.members.empty();
}

}  // namespace skerry::raft
