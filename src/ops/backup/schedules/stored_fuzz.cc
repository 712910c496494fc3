// The names in a bucket's listing, one on each line.
#include <cstdlib>

#include "lib/base/strings.h"
#include "ops/backup/schedules/stored.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  using namespace skerry::backup;
  StoredBackups backups;
  for (const std::string_view name : split(std::string_view(reinterpret_cast<const char*>(data), size), '\n')) {
    const auto backup = StoredBackup::parse(name);
    if (backup && name.find('/') != std::string_view::npos) std::abort();
    if (backup) backups.push_back(*backup);
  }
  sort_oldest_first(backups);
  (void)lineage_of(backups, "00000000", "");
  const StoredBackup* newest = newest_backup(backups);
  if (newest == nullptr) return 0;
  const auto expired = expired_backups(backups, newest->schedule, {1, seconds(1)}, WallTime() + std::chrono::years(60));
  if (expired.size() >= backups.size()) std::abort();
  return 0;
}
