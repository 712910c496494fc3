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

// The backup after such a restore point lacks a part, so it may have the only copy of a volume. Only a person discards
// it, and it does not count against the limit of their number.
inline bool is_before_failed_upload(const Json& entry) { return entry.contains("beforeFailedUpload"); }

class RestorePoints {
 public:
  explicit RestorePoints(std::string shelf_directory) : shelf_(std::move(shelf_directory)) {}

  void note_failed_upload();
  bool has_failed_upload() const;  // since the last commit
  void note_commit();
  // The node has reported a failure that the peer could not see, so the newest one counts as before a failed upload.
  void pin_newest() const;
  bool is_full() const;  // of those that only a person discards
  // Call it before a commit replaces the generation `head`.
  Status add(const Statement& head) const;
  // The oldest comes first.
  std::vector<Json> entries() const;
  Result<std::string> object(const std::string& id) const;

  void discard(int64_t number) const;
  // Removes those that expire, and those that were never completed. The age is the peer's running time, because its
  // clock may jump by decades.
  void age_by(std::chrono::hours elapsed) const;
  // These two spare the newest one.
  bool discard_oldest() const;
  // `bytes`: how many they may need in addition to the shelf's.
  void shrink_to(uint64_t bytes) const;

 private:
  std::string path_of(const std::string& number) const { return shelf_ + "/restore-points/" + number; }
  std::vector<std::string> numbers() const;
  std::vector<Json> evictable() const;
  std::string failure_path() const { return shelf_ + "/failed-upload"; }

  std::string shelf_;
  bool has_failed_upload_ = false;  // The disk may be too full for the file that says so.
};

}  // namespace skerry::estate
