// The thread "raft-apply", which gives entries and snapshots to the state machine.
#include <algorithm>

#include "lib/os/files.h"
#include "store/raft/running_node.h"

namespace skerry::raft {
namespace {

constexpr uint64_t kApplyBytes = 1 << 20;
constexpr int kDiscardRetryElections = 10;  // An attempt may copy the whole state.

std::vector<Entry> for_machine(uint64_t first, std::vector<LogEntry> loaded) {
  std::vector<Entry> entries;
  entries.reserve(loaded.size());
  for (LogEntry& entry : loaded) {
    if (entry.type != LogEntry::Type::kCommand) entry.data = nullptr;
    entries.push_back({first + entries.size(), entry.term, std::move(entry.data)});
  }
  return entries;
}

}  // namespace

// What others have committed need not wait for this disk, as long as that holds nothing else in its place.
uint64_t RunningNode::appliable() const {
  // After a crash, the stored term must not be older than the one in which the applied entries were committed.
  if (log_.owes_promise()) return applied_;
  return std::min(consensus_.committed(), log_.diverges() ? log_.stored() : log_.last());
}

uint64_t RunningNode::apply_due() {
  if (transfers_.arrived()) return 0;
  if (consensus_.pending_discard() != 0) return discard_again_at_;
  return applied_ < appliable() ? apply_again_at_ : kNever;
}

void RunningNode::apply() {
  if (const Transfers::Arrived* snapshot = transfers_.arrived()) return install(*snapshot);
  if (const uint64_t replaced = consensus_.pending_discard()) {
    (void)prepare_discard({{}, replaced, ""});
    return;
  }
  const uint64_t first = applied_ + 1, last = log_.fitting(first, appliable(), kApplyBytes);
  applying_since_ = now_;
  auto loaded = load(first, last);
  Status outcome = loaded ? Status() : loaded.error();
  if (loaded) {
    const std::vector<Entry> entries = for_machine(first, std::move(*loaded));
    unlocked([&] { outcome = machine_.apply(entries); });
  }
  applying_since_ = kNever;
  note_trouble(machine_trouble_, outcome, "applying the log");
  apply_again_at_ = outcome ? 0 : now_ + kRetryMs;
  if (!outcome) return;
  applied_ = last;
  if (log_.term_at(last) == consensus_.term()) discard_trouble_.clear();  // This leader replaces nothing.
  applied_more_.notify_all();
}

Result<std::vector<Entry>> RunningNode::load_unapplied() {
  if (applied_ < log_.base() || applied_ >= log_.last()) return std::vector<Entry>();
  const uint64_t first = applied_ + 1;
  std::vector<LogEntry> loaded = TRY(load(first, log_.last()));
  return for_machine(first, std::move(loaded));
}

Status RunningNode::prepare_discard(Discard discard) {
  const EntryId last{log_.last(), log_.term_at(log_.last())};
  Result<bool> allowed = false;
  if (auto unapplied = load_unapplied()) {
    discard.unapplied = std::move(*unapplied);
    unlocked([&] { allowed = machine_.prepare_discard(discard); });
  } else {
    allowed = unapplied.error();
  }
  note_trouble(discard_trouble_, allowed ? Status() : allowed.error(), "saving the writes that the leader replaces");
  consensus_.allow_discard(allowed ? last : EntryId());
  if (!allowed) {
    discard_again_at_ = now_ + static_cast<uint64_t>(kDiscardRetryElections * options_.election.count());
    return allowed.error();
  }
  if (*allowed) return {};
  consensus_.set_diverged();
  return Error(Reason::kConflict, "it lacks writes that this member has committed");
}

void RunningNode::install(const Transfers::Arrived& snapshot) {
  // Else the state machine has it, or the log will bring it.
  const bool needed = snapshot.index > std::max(applied_, consensus_.committed());
  Status outcome;
  if (needed) outcome = prepare_discard({{}, 0, snapshot.path, std::min(log_.known_committed(), snapshot.index)});
  unlocked([&] {
    if (!needed) {
      if (const auto durable = machine_.make_durable(); !durable) outcome = durable.error();
    } else if (outcome) {
      outcome = machine_.install_snapshot(snapshot.path, snapshot.index);
    }
    (void)os::remove_file(snapshot.path);
  });
  if (outcome) {
    if (needed) applied_ = durable_ = snapshot.index;
    consensus_.installed(now_, snapshot.index, snapshot.term, snapshot.members);
    applied_more_.notify_all();
  }
  transfers_.installed(outcome);
}

}  // namespace skerry::raft
