#include "ops/backup/schedules/stored.h"

#include <algorithm>
#include <set>

#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"

namespace skerry::backup {
namespace {

constexpr size_t kShortDigestLength = 8, kBackupNumberDigits = 6;
constexpr int64_t kLargestBackupNumber = 1'000'000'000'000;

bool is_short_digest(std::string_view text) {
  return text.size() == kShortDigestLength && text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

std::optional<WallTime> parse_compact_time(std::string_view compact) {
  if (compact.size() != std::string_view("20261228T020000Z").size()) return std::nullopt;
  std::string text(compact);
  return parse_rfc3339(text.insert(13, ":").insert(11, ":").insert(6, "-").insert(4, "-"));
}

}  // namespace

std::string StoredBackup::name() const {
  std::string digits = std::to_string(number);
  digits.insert(0, kBackupNumberDigits - std::min(digits.size(), kBackupNumberDigits), '0');
  return join({ns, schedule, digits, compact_time(taken), origin + "-" + volumes}, "_") +
         (is_replaced ? "_replaced" : "");
}

std::optional<StoredBackup> StoredBackup::parse(std::string_view name) {
  const auto parts = split(name, '_');
  if (parts.size() < 5 || !is_dns_label(parts[0]) || !is_dns_subdomain(parts[1])) return std::nullopt;
  const int64_t number = parse_int(parts[2]).value_or(0);
  const auto taken = parse_compact_time(parts[3]);
  const auto digests = split(parts[4], '-');
  if (number < 1 || number > kLargestBackupNumber || !taken || digests.size() != 2 ||
      !std::ranges::all_of(digests, is_short_digest))
    return std::nullopt;
  StoredBackup backup{.ns = std::string(parts[0]),
                      .schedule = std::string(parts[1]),
                      .number = number,
                      .taken = *taken,
                      .origin = std::string(digests[0]),
                      .volumes = std::string(digests[1]),
                      .is_replaced = parts.size() > 5};
  if (backup.name() != name) return std::nullopt;
  return backup;
}

std::string folder_of_backups(const std::string& site, const std::string& cluster) {
  return (site.empty() ? "clusters/" + cluster : "sites/" + site) + "/";
}

std::string short_digest(std::string_view text) { return crypt::sha256_hex(text).substr(0, kShortDigestLength); }

void sort_oldest_first(StoredBackups& backups) {
  std::ranges::sort(backups, {}, [](const StoredBackup& backup) { return std::pair(backup.number, backup.taken); });
}

const StoredBackup* newest_backup(const StoredBackups& backups, std::string_view schedule) {
  const auto found = std::find_if(backups.rbegin(), backups.rend(), [&](const StoredBackup& backup) {
    return !backup.is_replaced && (schedule.empty() || backup.schedule == schedule);
  });
  return found == backups.rend() ? nullptr : &*found;
}

StoredBackups expired_backups(const StoredBackups& backups, std::string_view schedule, Retention keep, WallTime now) {
  StoredBackups expired;
  std::set<std::string> volume_sets;
  size_t regular = 0, replaced = 0;
  StoredBackups too_old;
  for (auto backup = backups.rbegin(); backup != backups.rend(); ++backup) {
    if (backup->schedule != schedule) continue;
    bool is_kept = false;
    if (backup->is_replaced) {
      is_kept = ++replaced <= kExtraBackups;
    } else {
      const bool is_last_of_its_volumes =
          volume_sets.insert(backup->origin + backup->volumes).second && volume_sets.size() <= 1 + kExtraBackups;
      const bool is_too_old = keep.age.count() > 0 && backup->taken < now - keep.age;
      is_kept = ++regular <= keep.count || is_last_of_its_volumes;
      if (is_kept && is_too_old && !is_last_of_its_volumes) too_old.push_back(*backup);
    }
    if (!is_kept) expired.push_back(*backup);
  }
  // A clock that is far ahead makes all backups look too old, so only the oldest few expire at a time.
  constexpr std::ptrdiff_t kMostExpiredByAge = 2;
  expired.insert(expired.begin(), too_old.end() - std::min(std::ssize(too_old), kMostExpiredByAge), too_old.end());
  return expired;
}

Lineage lineage_of(const StoredBackups& backups, std::string_view origin, std::string_view superseded) {
  const StoredBackup* newest = newest_backup(backups);
  if (newest == nullptr || newest->origin == origin || newest->name() == superseded) return Lineage::kCurrent;
  const auto is_own = [&](const StoredBackup& backup) { return backup.origin == origin && !backup.is_replaced; };
  return superseded.empty() && std::ranges::none_of(backups, is_own) ? Lineage::kBlank : Lineage::kContested;
}

}  // namespace skerry::backup
