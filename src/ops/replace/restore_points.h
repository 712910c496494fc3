// RestorePoints: the last generation before each restart of a node of release 7a9bd3d9 or earlier.
//
// A peer cannot notice every such node that returns with older data: an archive that is unpacked over the data
// directory leaves the receipt in place. Most restarts are harmless, so unlike a generation that is set aside
// (peer_guard.h), a restore point is no fault, expires, and gives up its space to new backups.
//
// In the shelf's directory, restore-points/<number>/ has hard links to the objects, and entry.json (lineage.h).
// One call at a time.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "ops/replace/deed.h"

namespace skerry::estate {

inline constexpr std::chrono::days kRestorePointLifetime{30};

class RestorePoints {
 public:
  explicit RestorePoints(std::string shelf_directory) : shelf_(std::move(shelf_directory)) {}

  // The next generation will lack a part, so a restore point before it may have the only copy of a volume.
  void note_failed_upload() const;
  void note_commit() const;
  // Call it before a commit replaces the generation `head`.
  Status add(const Statement& head) const;
  // The oldest comes first.
  std::vector<Json> entries() const;
  Result<std::string> object(const std::string& id) const;

  void discard(int64_t number) const;
  // Removes those that expire, and those that were never completed. The age is the peer's running time, because its
  // clock may jump by decades.
  void age_by(std::chrono::hours elapsed) const;
  // These two spare the newest one, and the oldest one that a failed upload has followed.
  bool discard_oldest() const;
  // `bytes`: how many they may need in addition to the shelf's.
  void shrink_to(uint64_t bytes) const;

 private:
  std::string path_of(const std::string& number) const { return shelf_ + "/restore-points/" + number; }
  std::vector<std::string> numbers() const;
  std::vector<Json> evictable() const;
  std::string failure_path() const { return shelf_ + "/failed-upload"; }

  std::string shelf_;
};

}  // namespace skerry::estate
