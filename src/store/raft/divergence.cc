#include "store/raft/divergence.h"

#include <algorithm>

#include "store/raft/packing.h"

namespace skerry::raft {
namespace {

constexpr uint64_t kHasFingerprint = uint64_t{1} << 32;

// Terms never decrease along a log.
bool cannot_share_log(EntryId a, EntryId b) {
  if (a.term == 0 || b.term == 0) return false;
  return (a.index <= b.index && a.term > b.term) || (a.index >= b.index && a.term < b.term);
}

}  // namespace

uint64_t fingerprint_at(const Log& log, uint64_t index) {
  if (index <= log.base() || index > log.last()) return 0;
  const Log::Slot& slot = log.at(index);
  return kHasFingerprint | (index <= log.stored() ? slot.place.checksum : checksum_of(*slot.data));
}

bool proves_divergence(const Message& append, const Log& log, EntryId applied) {
  if (append.term < log.head().term) return false;  // A deposed leader may lack committed entries.
  const auto conflicts = [&](EntryId theirs) {
    const uint64_t committed = log.known_committed(), nearest = std::clamp(theirs.index, log.base(), committed);
    return cannot_share_log(theirs, {nearest, log.term_at(nearest)}) || cannot_share_log(theirs, applied);
  };
  const auto has = [&](EntryId entry) {
    return entry.index > log.base() && entry.index <= log.last() && log.term_at(entry.index) == entry.term;
  };
  EntryId theirs{append.index, append.log_term};
  if (conflicts(theirs)) return true;
  if (append.offset != 0 && has(theirs) && append.offset != fingerprint_at(log, theirs.index)) return true;
  for (const LogEntry& entry : append.entries) {
    theirs = {theirs.index + 1, entry.term};
    if (conflicts(theirs)) return true;
    if (has(theirs) && (kHasFingerprint | checksum_of(*entry.data)) != fingerprint_at(log, theirs.index)) return true;
  }
  return false;
}

uint64_t first_replaced(const Message& append, const Log& log) {
  if (append.term < log.head().term || log.term_at(append.index) != append.log_term) return 0;
  uint64_t index = append.index;
  for (const LogEntry& entry : append.entries)
    if (++index <= log.last() && log.term_at(index) != entry.term) return index;
  return 0;
}

}  // namespace skerry::raft
