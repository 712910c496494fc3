// RestorePoints: the last generation before each restart of a node of release 7a9bd3d9 or earlier.
//
// A peer cannot notice every such node that returns with older data: an archive that is unpacked over the data
// directory leaves the receipt in place. Most restarts are harmless, so unlike a generation that is set aside
// (peer_guard.h), a restore point is no fault, expires, and gives up its space to new backups.
//
// In the shelf's directory, restore-points/<number>/ has hard links to the objects, and entry.json (lineage.h).
// One call at a time.
#pragma once

#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "ops/replace/deed.h"

namespace skerry::estate {

class RestorePoints {
 public:
  explicit RestorePoints(std::string shelf_directory) : shelf_(std::move(shelf_directory)) {}

  // Call it before a commit replaces the generation `head`.
  Status add(const Statement& head, WallTime now) const;
  // The oldest comes first. Each has the field `expires`.
  std::vector<Json> entries() const;
  Result<std::string> object(const std::string& id) const;

  void discard(int64_t number) const;
  // Also removes those that were never completed.
  void remove_expired(WallTime now) const;
  // Keeps the newest ones that need at most that many bytes in addition to the shelf's.
  void shrink_to(uint64_t bytes) const;

 private:
  std::string path_of(const std::string& number) const { return shelf_ + "/restore-points/" + number; }
  std::vector<std::string> numbers() const;

  std::string shelf_;
};

}  // namespace skerry::estate
