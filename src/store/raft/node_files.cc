// The thread "raft-files", which truncates the log, reads old entries and sends snapshots.
#include <algorithm>

#include "store/raft/running_node.h"

namespace skerry::raft {
namespace {

constexpr uint64_t kFetchBytes = 256 << 10;
constexpr uint64_t kTrailingForNeedy = 8;  // times as much is kept for a member that is catching up

}  // namespace

// Up to where the log should be cut now; 0: not yet.
uint64_t RunningNode::cut_target() {
  const uint64_t base = log_.base(), limit = std::min({applied_, log_.stored(), consensus_.committed()});
  if (limit <= base) return 0;
  if (purges_ > 0) return limit;
  if (unreadable_ > base) return std::min(limit, unreadable_);
  const uint64_t bytes = log_.bytes(base, limit);
  if (bytes <= options_.trailing_bytes + options_.segment_bytes) return 0;
  uint64_t target = log_.fitting(base + 1, limit, bytes - options_.trailing_bytes);
  if (bytes > kTrailingForNeedy * options_.trailing_bytes + options_.segment_bytes) return target;
  target = std::min(target, transfers_.lowest_index());
  for (const auto& [member, follower] : consensus_.followers())
    if (consensus_.answers(member, now_) && !follower.unfit && consensus_.match(member) >= base)
      target = std::min(target, consensus_.match(member));
  return log_.bytes(base, target) >= options_.segment_bytes / 2 && target > base ? target : 0;
}

uint64_t RunningNode::files_due() {
  if (transfers_.arrived()) return kNever;  // the state machine is being replaced
  bool wanted = files_->untidy() || cut_target() > 0 || ends_founding();
  for (const auto& [member, follower] : consensus_.followers()) {
    if (follower.wanted && files_trouble_.empty()) return 0;
    wanted |= follower.wanted != 0;
  }
  return std::min(transfers_.due(), wanted ? files_again_at_ : kNever);
}

void RunningNode::tend_files() {
  if (transfers_.due() <= now_) transfers_.work(now_);
  if (transfers_.asks_to_yield()) consensus_.yield(now_);
  if (transfers_.arrived() || (now_ < files_again_at_ && !files_trouble_.empty())) return;
  Status outcome = fetch();
  if (now_ >= files_again_at_) {
    if (const uint64_t target = cut_target(); target > 0 || ends_founding())
      if (Status done = cut(target); !done) outcome = done;
    if (files_->untidy()) {
      unlocked([&] {
        if (Status tidied = files_->tidy(); !tidied) outcome = tidied;
      });
    }
  }
  note_trouble(files_trouble_, outcome, "keeping the log's files");
  if (!outcome) files_again_at_ = now_ + 2 * kRetryMs;
}

// For a follower that is too far behind for what is in memory.
Status RunningNode::fetch() {
  std::vector<MemberId> needy;
  for (const auto& [member, follower] : consensus_.followers())
    if (follower.wanted) needy.push_back(member);
  const uint64_t term = consensus_.term();
  for (const MemberId member : needy) {
    const auto found = consensus_.followers().find(member);
    if (term != consensus_.term() || found == consensus_.followers().end()) break;
    const uint64_t first = std::exchange(found->second.wanted, 0);
    if (first <= log_.base()) continue;
    const uint64_t last = log_.fitting(first, log_.last(), kFetchBytes);
    auto entries = load(first, last);
    if (!entries) {
      unreadable_ = last;
      return entries.error();
    }
    if (term == consensus_.term()) consensus_.fetched(now_, member, first, std::move(*entries));
  }
  return {};
}

Status RunningNode::cut(uint64_t target) {
  if (durable_ < target || log_.head().founding) {
    Result<uint64_t> durable = 0;
    unlocked([&] { durable = machine_.make_durable(); });
    durable_ = TRY(durable);
    if (durable_ >= log_.base()) log_.end_founding();
    if (durable_ < target || log_.head().founding) files_again_at_ = now_ + kRetryMs;
  }
  target = std::min({target, durable_, log_.stored()});
  if (target > log_.base()) consensus_.cut(now_, target);
  return {};
}

Status RunningNode::cut_log() {
  MonoTime hopeful = SystemClock().mono();
  const MonoTime due = hopeful + seconds(60);
  Lock lock(mutex_);
  const auto wait_for = [&](const std::function<bool()>& done) {
    for (unlocked([] {}); !done(); unlocked([] {})) {
      const MonoTime time = SystemClock().mono();
      // Only a leader tells what is committed, and a server that is told to stop waits for this call.
      if (leadership_.leader != 0 || log_.stored() <= consensus_.committed()) hopeful = time;
      if (stopping_ || time >= due || time - hopeful > seconds(3)) return false;
      pause(lock, due);
    }
    return true;
  };
  const uint64_t applied = applied_;
  bool done = wait_for([&] { return log_.stored() >= applied; });
  const uint32_t segment = files_->end_segment();
  done = done && wait_for([&] { return files_->present_segment() > segment || (log_.touch(), false); });
  ++purges_;
  done = done && wait_for([&] { return files_->oldest_segment() > segment; });
  --purges_;
  if (!done)
    return Error(Reason::kTimeout,
                 "cannot truncate the Raft log: its last entries are not applied, or the disk is failing");
  return {};
}

}  // namespace skerry::raft
