#include "ops/backup/schedules/stored.h"

#include <doctest/doctest.h>

namespace skerry::backup {
namespace {

WallTime backup_day(int day) { return *parse_rfc3339("2030-01-01T02:00:00Z") + std::chrono::days(day); }

// Backup `number` is taken on day `number`.
StoredBackup nightly_backup(int number, char origin = 'a', char volumes = '1') {
  return {.ns = "shop",
          .schedule = "nightly",
          .number = number,
          .taken = backup_day(number),
          .origin = std::string(8, origin),
          .volumes = std::string(8, volumes)};
}

std::string expired_numbers(const StoredBackups& backups, Retention keep, int today) {
  std::string numbers;
  for (const StoredBackup& backup : expired_backups(backups, "nightly", keep, backup_day(today)))
    numbers += std::to_string(backup.number) + " ";
  return numbers;
}

TEST_CASE("stored backups: only a name in its exact form is accepted") {
  const std::string name = "shop_nightly_000003_20300104T020000Z_aaaaaaaa-11111111";
  CHECK(nightly_backup(3).name() == name);
  CHECK(StoredBackup::parse(name).value().taken == backup_day(3));
  CHECK(StoredBackup::parse(name + "_replaced").value().is_replaced);
  for (const std::string& other : {std::string(), name + "_other", name + "0", "../" + name,
                                   std::string("shop_nightly_3_20300104T020000Z_aaaaaaaa-11111111"),
                                   std::string("shop_nightly_000000_20300104T020000Z_aaaaaaaa-11111111"),
                                   std::string("shop_nightly_000003_20301304T020000Z_aaaaaaaa-11111111")})
    CHECK_MESSAGE(!StoredBackup::parse(other), other);
}

TEST_CASE("stored backups: they expire by count and by age, except the newest") {
  StoredBackups backups = {nightly_backup(1), nightly_backup(2), nightly_backup(3), nightly_backup(4)};
  CHECK(expired_numbers(backups, {4, seconds(0)}, 1000) == "");
  CHECK(expired_numbers(backups, {2, seconds(0)}, 4) == "2 1 ");
  CHECK(expired_numbers(backups, {4, std::chrono::days(2)}, 4) == "1 ");
  CHECK(expired_numbers(backups, {4, std::chrono::days(2)}, 1000) == "2 1 ");  // The clock may be wrong.
  backups[0].schedule = "weekly";
  CHECK(expired_numbers(backups, {1, seconds(0)}, 4) == "3 2 ");
}

TEST_CASE("stored backups: a clock that was set back does not change their order") {
  StoredBackups backups = {nightly_backup(2), nightly_backup(1)};
  backups[0].taken = WallTime();
  sort_oldest_first(backups);
  CHECK(newest_backup(backups)->number == 2);
  CHECK(expired_numbers(backups, {1, std::chrono::days(1)}, 2) == "1 ");
}

TEST_CASE("stored backups: the last one of a former machine or of former volumes outlasts the retention") {
  const StoredBackups backups = {nightly_backup(1), nightly_backup(2), nightly_backup(3, 'b'),
                                 nightly_backup(4, 'b', '2'), nightly_backup(5, 'b', '2')};
  CHECK(expired_numbers(backups, {1, seconds(1)}, 1000) == "4 1 ");
  StoredBackups many;
  for (int number = 1; number <= 8; ++number) many.push_back(nightly_backup(number, 'a', '0' + number));
  CHECK(expired_numbers(many, {1, seconds(0)}, 8) == "2 1 ");
}

TEST_CASE("stored backups: a copy of replaced data neither displaces a backup nor counts as the newest") {
  StoredBackups backups = {nightly_backup(1), nightly_backup(2, 'b')};
  backups[1].is_replaced = true;
  CHECK(newest_backup(backups)->number == 1);
  CHECK(expired_numbers(backups, {1, seconds(1)}, 1000) == "");
  CHECK(lineage_of(backups, "bbbbbbbb", "") == Lineage::kBlank);
}

TEST_CASE("stored backups: an installation is current only if it made or restored the newest") {
  CHECK(lineage_of({}, "bbbbbbbb", "") == Lineage::kCurrent);
  StoredBackups backups = {nightly_backup(1)};
  const std::string restored = backups[0].name();
  CHECK(lineage_of(backups, "aaaaaaaa", "") == Lineage::kCurrent);
  CHECK(lineage_of(backups, "bbbbbbbb", "") == Lineage::kBlank);
  CHECK(lineage_of(backups, "bbbbbbbb", restored) == Lineage::kCurrent);
  backups.push_back(nightly_backup(2, 'b'));
  CHECK(lineage_of(backups, "aaaaaaaa", "") == Lineage::kContested);
  backups.back() = nightly_backup(2, 'a');
  CHECK(lineage_of(backups, "bbbbbbbb", restored) == Lineage::kContested);
}

}  // namespace
}  // namespace skerry::backup
