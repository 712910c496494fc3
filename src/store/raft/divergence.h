// Detects a leader whose history lacks committed entries. Pure.
//
// Raft rules that out only while no member forgets anything. Members that start from an old disk image can elect such
// a leader, even in a term that has been used before. Following it would destroy the last copy of those entries.
#pragma once

#include <cstdint>

#include "store/raft/log.h"
#include "store/raft/message.h"

namespace skerry::raft {

struct EntryId {
  uint64_t index = 0, term = 0;  // The term is 0 if it is unknown.
  bool operator==(const EntryId&) const = default;
};

// Identifies the content of the entry at `index`. It is 0 only if the log does not have that entry.
uint64_t fingerprint_at(const Log& log, uint64_t index);

// Whether `append` proves that its sender has another history than `log`, or than a state machine at `applied`.
bool proves_divergence(const Message& append, const Log& log, EntryId applied);

// The first entry of `log` that `append` would replace, or 0 if there is none.
uint64_t first_replaced(const Message& append, const Log& log);

}  // namespace skerry::raft
