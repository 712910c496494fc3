#include "ops/replace/snapshot_cache.h"

#include <fcntl.h>

#include "lib/base/disk_info.h"
#include "lib/base/random.h"
#include "lib/os/files.h"
#include "ops/backup/volumes/tree_copy.h"

namespace skerry::estate {
namespace {

// Below 15%, the node deletes unused images by default.
constexpr uint64_t kFreeBesideSnapshotsPercent = 17;

bool directory_has_reflinks(const std::string& directory) {
  const auto create = [&] { return os::Fd(::open(directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600)); };
  return backup::reflink_file(create().get(), create().get());
}

}  // namespace

bool SnapshotCache::has_space_for(int64_t bytes) const {
  if (!os::make_dirs(parent_, 0700)) return false;
  const auto disk = disk_info(parent_);
  const uint64_t needed = bytes == 0 || directory_has_reflinks(parent_) ? 0 : static_cast<uint64_t>(bytes);
  return disk && disk->available >= disk->total / 100 * kFreeBesideSnapshotsPercent + needed;
}

std::string SnapshotCache::use(const std::string& key, MonoTime now) {
  Entry& entry = entries_[key];
  if (entry.directory.empty()) entry.directory = parent_ + "/node-backup-" + SystemRandom().uuid() + ".new";
  entry.used = now;
  return entry.directory;
}

void SnapshotCache::remove(const std::string& key) {
  if (const auto entry = entries_.extract(key)) (void)os::remove_tree(entry.mapped().directory);
}

void SnapshotCache::trim(const Json& volumes, MonoTime unused_since) {
  for (const auto& [key, entry] : std::map(entries_))
    if (!volumes.contains(key) || entry.used < unused_since || !has_space_for(0)) remove(key);
}

}  // namespace skerry::estate
