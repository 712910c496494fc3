// When a schedule verifies its backups, and what it may prune as a result. Pure.
#pragma once

#include "ops/backup/schedules/stored.h"

namespace skerry::backup {

// The default of spec.verifyInterval on a server with a metered uplink.
inline constexpr std::chrono::days kMeteredVerifyInterval{30};

// The schedule's newest backup that has passed verification, and when it did.
struct LastVerified {
  std::string name{};
  WallTime time{};
};

// The backups of one schedule, the oldest first, just after it has made one.
struct VerificationPlan {
  StoredBackups backups{};
  Retention keep{};
  WallTime now{};
  LastVerified verified{};

  // Without an interval, it is due weekly, daily if retention waits for it, and always if there is little to download.
  bool is_due(std::optional<seconds> interval, uint64_t pack_bytes) const;
  // What retention does not cover. A damaged backup never displaces an intact one.
  StoredBackups expired() const;
  // The expired backups that are older than the verified one.
  StoredBackups prunable() const;
};

}  // namespace skerry::backup
