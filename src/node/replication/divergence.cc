#include "node/replication/divergence.h"

#include <algorithm>

#include "lib/base/strings.h"

namespace skerry::replication {
namespace {

// A volume begins with lineage 1, and a copy that has lost its state has lineage 0.
bool follows_forced_promotion(uint64_t lineage, const CopyState& own) { return lineage > 1 && lineage != own.lineage; }

// A copy that has lost its state has seen no record.
bool may_have_file_system(const CopyState& own) { return own.record.formatted || own.record.version == 0; }

History history_in(const Message& hello) { return History::decode(split_hello(hello).history).value_or(History()); }

}  // namespace

bool would_lose_writes_to(const Message& hello, const CopyState& own, const std::string& node) {
  const Ancestry ancestry = ancestry_of(own.history, history_in(hello));
  if (!may_have_file_system(own) || ancestry == Ancestry::kContained) return false;
  if (ancestry != Ancestry::kUnknown) return true;
  const bool is_confirmed = static_cast<uint64_t>(own.record.lineage) == hello.lineage && own.record.is_in_sync(node);
  // A rollback of Skerry drops the primary's history, but not its checkpoint, which may have been on its way here.
  const bool is_rollback = is_confirmed && history_in(hello).acknowledged == 0 &&
                           (hello.era == own.checkpoint || hello.era == own.checkpoint + 1);
  if (own.is_history_shared && own.history.acknowledged != 0) return !is_rollback;
  return follows_forced_promotion(hello.lineage, own) && !is_confirmed;
}

bool is_older_than(const Message& hello, const CopyState& own) {
  return own.checkpoint < hello.era || ancestry_of(own.history, history_in(hello)) == Ancestry::kRestored;
}

std::string last_write_of(const CopyState& own) {
  if (!may_have_file_system(own) || own.history.acknowledged == 0) return "";
  return base64_encode(own.history.only_acknowledged().encode());
}

bool has_write(const CopyState& own, const std::string& last_write) {
  if (own.scrub.damaged_blocks > 0 || own.has_unproven_blocks) return false;
  const History other = History::decode(base64_decode(last_write).value_or("")).value_or(History());
  return ancestry_of(other, own.history) == Ancestry::kContained;
}

bool lacks_writes_of(const Message& hello, const CopyState& own) {
  return ancestry_of(history_in(hello), own.history) == Ancestry::kDiverged;
}

bool would_lose_writes_by(const Record& next, const CopyState& own, const std::string& node) {
  const Copy* entry = next.find(node);
  const bool is_deleted = std::ranges::all_of(next.copies, &Copy::removing);
  if (entry == nullptr || is_deleted || !may_have_file_system(own)) return false;
  if (!next.formatted) return true;
  if (!entry->removing) return false;
  // No primary greets a copy that is being removed, so the records have to show that its data lives on. Its node
  // also asks the primary about last_write_of(), as the records do not show a restored disk.
  const bool has_successor = std::ranges::any_of(
      next.copies, [&](const Copy& copy) { return copy.in_sync && own.record.is_in_sync(copy.node); });
  return follows_forced_promotion(static_cast<uint64_t>(next.lineage), own) ||
         (own.record.is_in_sync(node) && !has_successor);
}

}  // namespace skerry::replication
