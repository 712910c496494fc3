#include "ops/backup/schedules/verification.h"

#include <algorithm>

namespace skerry::backup {
namespace {

constexpr std::chrono::days kUsualVerifyInterval{7};
// Less than a day, so that a nightly schedule never just misses it.
constexpr std::chrono::hours kRetentionVerifyInterval{20};
// Deriving the key of a backup takes about as long as downloading kCostOfOpening bytes.
constexpr uint64_t kAlwaysVerifiedBytes = 64 << 20, kCostOfOpening = 1 << 20;

// Returns 0 if the verified backup has since been deleted or found damaged.
int64_t verified_number(const VerificationPlan& plan) {
  const auto found = std::ranges::find(plan.backups, plan.verified.name, &StoredBackup::name);
  return found == plan.backups.end() || found->is_damaged ? 0 : found->number;
}

}  // namespace

bool VerificationPlan::is_due(std::optional<seconds> interval, uint64_t pack_bytes) const {
  const int64_t number = verified_number(*this);
  const auto is_new_damage = [&](const StoredBackup& backup) { return backup.is_damaged && backup.number > number; };
  if (number == 0 || std::ranges::any_of(backups, is_new_damage)) return true;
  if (now < verified.time || now - verified.time >= interval.value_or(kUsualVerifyInterval)) return true;
  if (interval) return false;
  uint64_t cost = pack_bytes;
  for (const StoredBackup& backup : backups) cost += backup.bytes + kCostOfOpening;
  return cost <= kAlwaysVerifiedBytes ||
         (now - verified.time >= kRetentionVerifyInterval && prunable().size() < expired().size());
}

StoredBackups VerificationPlan::expired() const {
  if (backups.empty()) return {};
  const std::string& schedule = backups.front().schedule;
  StoredBackups intact = backups;
  std::erase_if(intact, [](const StoredBackup& backup) { return backup.is_damaged; });
  StoredBackups found = expired_backups(intact, schedule, keep, now);
  for (const StoredBackup& backup : expired_backups(backups, schedule, keep, now))
    if (backup.is_damaged) found.push_back(backup);
  return found;
}

StoredBackups VerificationPlan::prunable() const {
  StoredBackups found = expired();
  std::erase_if(found, [limit = verified_number(*this)](const StoredBackup& backup) { return backup.number >= limit; });
  return found;
}

}  // namespace skerry::backup
