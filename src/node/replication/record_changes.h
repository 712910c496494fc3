// The changes that a copy makes to its volume's record. Pure.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "node/replication/messages.h"

namespace skerry::replication {

// What the primary knows about the other copies, by node.
struct PeerChanges {
  std::set<std::string> to_add{}, to_drop{}, syncing{};
  // The record must get a new version even if nothing else changes, so that an earlier proposal can no longer succeed.
  bool needs_new_version = false;
};

struct CopyFacts {
  std::string node, id, address;
  std::string problem{};
  uint64_t term = 0;  // The highest that the copy has seen.
  bool wants_attachment = false;
  bool has_formatted = false;
  bool primary_is_silent = false;
  bool all_are_silent = false;         // For kLostTermTimeout.
  std::optional<PeerChanges> peers{};  // Set while the copy acts as the primary.
};

// The record that should follow `record`, or nothing if it is up to date.
std::optional<Record> next_record(const Record& record, const CopyFacts& facts);

// The record to write when the server has `stored` although a copy has seen the later `known`, as happens after a
// restore from a snapshot. Nothing if none of the nodes of `stored` has a copy that is in sync according to `known`.
std::optional<Record> restored_record(const Record& stored, const Record& known);

}  // namespace skerry::replication
