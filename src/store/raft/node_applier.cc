// The thread "raft-apply", which gives entries and snapshots to the state machine.
#include <algorithm>

#include "lib/base/log.h"
#include "lib/os/files.h"
#include "store/raft/running_node.h"

namespace skerry::raft {
namespace {

constexpr uint64_t kApplyBytes = 1 << 20;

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
  if (transfers_.arrived() || consensus_.pending_discard() != 0) return 0;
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
  applied_more_.notify_all();
}

bool RunningNode::prepare_discard(Discard discard) {
  const EntryId last{log_.last(), log_.term_at(log_.last())};
  discard.led_term = log_.led_term();
  for (uint64_t index = applied_ + 1; index > log_.base() && index <= std::min(last.index, log_.last()); ++index) {
    if (auto loaded = load(index, index)) discard.unapplied.push_back(for_machine(index, std::move(*loaded))[0]);
    else
      LOG_WARN("raft", "cannot keep entry " << index << ", which the leader may replace: " << loaded.error().message);
  }
  bool allowed = false;
  unlocked([&] { allowed = machine_.prepare_discard(discard); });
  if (!allowed) consensus_.set_diverged();
  consensus_.allow_discard(last);
  return allowed;
}

void RunningNode::install(const Transfers::Arrived& snapshot) {
  // Else the state machine has it, or the log will bring it.
  const bool needed = snapshot.index > std::max(applied_, consensus_.committed());
  Status outcome;
  const bool refused =
      needed && !prepare_discard({{}, 0, snapshot.path, std::min(log_.known_committed(), snapshot.index)});
  unlocked([&] {
    if (refused) outcome = Error(Reason::kConflict, "it lacks writes that this member has committed");
    else if (needed) outcome = machine_.install_snapshot(snapshot.path, snapshot.index);
    else if (const auto durable = machine_.make_durable(); !durable) outcome = durable.error();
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
