#include "node/replication/divergence.h"

#include <algorithm>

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
  if (!may_have_file_system(own)) return false;
  // A snapshot with memory continues alone with the numbers of the steps that it has lost, so these prove nothing.
  if (own.was_alone || ancestry == Ancestry::kDiverged) return true;
  if (ancestry == Ancestry::kContained) return false;
  const bool is_confirmed = static_cast<uint64_t>(own.record.lineage) == hello.lineage && own.record.is_in_sync(node);
  // A rollback of Skerry drops the primary's history, but not its checkpoint, which may have been on its way here.
  const bool is_rollback = is_confirmed && history_in(hello).acknowledged == 0 &&
                           (hello.era == own.checkpoint || hello.era == own.checkpoint + 1);
  if (own.is_history_shared && own.history.acknowledged != 0) return !is_rollback;
  return follows_forced_promotion(hello.lineage, own) && !is_confirmed;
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
  // No primary greets a copy that is being removed, so the records have to show that its data lives on.
  const bool has_successor = std::ranges::any_of(
      next.copies, [&](const Copy& copy) { return copy.in_sync && own.record.is_in_sync(copy.node); });
  return follows_forced_promotion(static_cast<uint64_t>(next.lineage), own) ||
         (own.record.is_in_sync(node) && !has_successor);
}

}  // namespace skerry::replication
