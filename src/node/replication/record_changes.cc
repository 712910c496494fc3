#include "node/replication/record_changes.h"

#include <algorithm>

namespace skerry::replication {
namespace {

// Describes the copy itself. Returns whether it may act on the volume.
bool describe_own_copy(Record& record, Copy& own, const CopyFacts& facts) {
  const bool is_new = own.id != facts.id;
  const bool is_last = own.in_sync && record.formatted && record.count_in_sync() == 1;
  own.problem = facts.problem;
  if (is_new && is_last) {
    // The ID stays, so that the data counts again if its disk is mounted later.
    own.problem = "its data is missing from the node's disk";
  } else {
    own.id = facts.id;
    own.address = facts.address;
  }
  if (!is_new && own.problem.empty()) return true;
  own.syncing = false;
  own.in_sync = is_last;
  if (record.primary == own.node) record.revoke_primary();
  return false;
}

void claim_primary(Record& record, Copy& own, const CopyFacts& facts) {
  if (!record.formatted && record.count_in_sync() == 0 && facts.wants_attachment) {
    own.in_sync = true;
    ++record.lineage;
  }
  const bool is_free = record.primary.empty() || (facts.wants_attachment && !record.attached);
  if (!own.in_sync || record.primary == own.node || !(is_free || facts.primary_is_silent)) return;
  if (Copy* old = record.find(record.primary); old != nullptr && facts.primary_is_silent) old->in_sync = false;
  record.revoke_primary();
  record.primary = own.node;
}

void describe_peers(Record& record, const PeerChanges& peers) {
  for (Copy& copy : record.copies) {
    if (peers.to_drop.contains(copy.node)) copy.in_sync = false;
    if (peers.to_add.contains(copy.node)) copy.in_sync = true;
    copy.syncing = !copy.in_sync && peers.syncing.contains(copy.node);
  }
}

}  // namespace

std::optional<Record> next_record(const Record& record, const CopyFacts& facts) {
  Record next = record;
  Copy* own = next.find(facts.node);
  if (own == nullptr || own->removing) return std::nullopt;
  const bool is_usable = describe_own_copy(next, *own, facts);
  if (facts.term > static_cast<uint64_t>(record.term)) {
    // Either the record of that term is on its way, or the server has been rolled back. This copy may then be stale, so
    // it leaves the repair to a copy that has that record. Only if there is none does it end the wait itself.
    if (facts.all_are_silent) {
      next.term = static_cast<int64_t>(facts.term);
      next.revoke_primary();
      ++next.lineage;
    }
  } else if (is_usable) {
    claim_primary(next, *own, facts);
    if (next.primary == facts.node) next.attached = facts.wants_attachment;
    if (facts.peers) {
      next.formatted = next.formatted || facts.has_formatted;
      describe_peers(next, *facts.peers);
    }
  }
  if (next == record && !(facts.peers && facts.peers->needs_new_version)) return std::nullopt;
  ++next.version;
  return next;
}

std::optional<Record> restored_record(const Record& stored, const Record& known) {
  Record next = stored;
  for (Copy& copy : next.copies) {
    const Copy* later = known.find(copy.node);
    if (later != nullptr && !later->removing && !copy.removing) copy = *later;
    else copy.in_sync = false;
  }
  if (known.formatted && next.count_in_sync() == 0) return std::nullopt;
  // A stale copy may have acted on the old record, so nothing that was derived from it can be trusted.
  next.version = std::max(stored.version, known.version) + 1;
  next.lineage = std::max(stored.lineage, known.lineage) + 1;
  next.term = std::max(stored.term, known.term);
  next.formatted = known.formatted;
  next.revoke_primary();
  return next;
}

}  // namespace skerry::replication
