// PeerGuard: sets generations aside for a node of release 7a9bd3d9 or earlier, which has no OverwriteGuard.
//
// A peer cannot read a backup, so it goes by this evidence that a commit would delete unique data:
//   - the keeper has called suspect(), for example because the node lacks its receipt (receipts.h);
//   - the node has restarted, and its backup shrinks by a quarter and by a megabyte;
//   - the head lists generations that the node had set aside before it was downgraded.
//
// In the shelf's directory, aside/<number>.json is an entry (lineage.h), and aside/<number>.ids lists its objects.
// aside/<number>.links/ has hard links to them, which survive the commits of a peer that was rolled back.
// One call at a time.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "ops/replace/deed.h"

namespace skerry::estate {

inline bool is_unguarded(const Statement& head) { return !head.says.contains("run"); }

class PeerGuard {
 public:
  explicit PeerGuard(std::string shelf_directory) : dir_(std::move(shelf_directory)) {}

  // Records that the node's data may not descend from the generation `head`.
  Status suspect(const Statement& head) const;
  // Call it before an unguarded generation with the objects `ids` replaces `before`. For the first one after
  // a restart, `bytes_at_restart` is the size of all objects at that time.
  Status examine(const Statement& before, std::string_view ids, std::optional<uint64_t> bytes_at_restart) const;
  Result<std::string> linked_object(const std::string& id) const;
  // Those of an entry that was never completed.
  void remove_unlisted_links() const;
  // The objects that each commit has to keep.
  Result<std::string> retained_ids() const;
  uint64_t bytes_of(std::string_view ids) const;
  Json entries() const;
  bool has(const Json& head_or_entry) const;
  void discard(int64_t number) const;

 private:
  Status set_aside(const Json& entry) const;

  std::string dir_;
};

}  // namespace skerry::estate
