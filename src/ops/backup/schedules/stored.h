// The names of scheduled backups in the bucket, and which of them expire. Pure.
//
// A name holds all that is needed to order, restore and prune backups, so nothing has to be downloaded to decide that,
// and nothing is lost with the cluster. Backups are ordered by their numbers, because a machine's clock may be wrong.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "store/snapshots/plan.h"

namespace skerry::backup {

inline constexpr std::string_view kSealedTar = ".tar.sealed";
// Beyond its retention, a schedule keeps this many backups that are the last of a former set of volumes, and as many
// of data that a restore has replaced.
inline constexpr size_t kExtraBackups = 5;

struct StoredBackup {
  std::string ns{}, schedule{};
  int64_t number = 0;  // It increases with each backup of the namespace, whichever schedule makes it.
  WallTime taken{};
  std::string origin{};      // A digest of the namespace's UID, which is another one on a reinstalled machine.
  std::string volumes{};     // A digest of the UIDs of the claims.
  bool is_replaced = false;  // It was taken before a restore replaced the data.
  // These two are not part of the name.
  bool is_damaged = false;  // It has failed verification.
  uint64_t bytes = 0;       // Of its index, or of all of it if it is not incremental.

  // "shop_nightly_000042_20261228T020000Z_1a2b3c4d-5e6f7a8b", and "_replaced" where that applies.
  std::string name() const;
  // Accepts only what name() returns.
  static std::optional<StoredBackup> parse(std::string_view name);
};
using StoredBackups = std::vector<StoredBackup>;

// "sites/<site>/", or "clusters/<cluster>/" if `site` is empty.
std::string folder_of_backups(const std::string& site, const std::string& cluster);
// For StoredBackup::origin and StoredBackup::volumes.
std::string short_digest(std::string_view text);

// In the functions below, `backups` are those of one namespace, oldest first.
void sort_oldest_first(StoredBackups& backups);
// The newest that is not of replaced data, or null. An empty `schedule` stands for any.
const StoredBackup* newest_backup(const StoredBackups& backups, std::string_view schedule = "");
// Those of `schedule` that `keep` does not cover. The newest never expires.
StoredBackups expired_backups(const StoredBackups& backups, std::string_view schedule, Retention keep, WallTime now);

enum class Lineage {
  kCurrent,    // The namespace's data is at least as new as its backups.
  kBlank,      // All backups are of an earlier installation, and none has been restored.
  kContested,  // Another installation has made a backup since this one took over.
};
// `superseded` is the name of the newest backup at the last restore, or empty.
Lineage lineage_of(const StoredBackups& backups, std::string_view origin, std::string_view superseded);

}  // namespace skerry::backup
