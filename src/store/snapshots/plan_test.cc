#include "store/snapshots/plan.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>

#include "lib/base/strings.h"
#include "store/snapshots/shelves.h"

using namespace skerry;
using namespace skerry::backup;

namespace {
SnapshotFile taken(const std::string& name, int64_t revision, int64_t hour, const std::string& cluster = "one") {
  return {
      .name = name, .cluster = cluster, .revision = revision, .taken = WallTime(std::chrono::hours(hour)), .bytes = 1};
}
WallTime hour(int64_t h) { return WallTime(std::chrono::hours(h)); }
SnapshotFile automatic(const std::string& kind, int64_t revision, int64_t h, const std::string& cluster = "one") {
  return taken(kind + "-" + compact_time(hour(h)) + "-r" + std::to_string(revision), revision, h, cluster);
}
// Each file as KIND@REVISION.
std::string brief(const SnapshotFiles& files) {
  std::vector<std::string> all;
  for (const auto& f : files) all.push_back(f.name.substr(0, f.name.find('-')) + "@" + std::to_string(f.revision));
  return join(all, " ");
}
std::string names(const SnapshotFiles& files) {
  std::vector<std::string> all;
  for (auto& f : files) all.push_back(f.name);
  return join(all, " ");
}
}  // namespace

TEST_CASE("snapshots: a cluster's oldest automatic ones go; what somebody saved stays, and what is another's") {
  // The clock was wrong when revision 30 was saved.
  const std::vector<SnapshotFile> files = {automatic("daily", 10, 100),
                                           taken("manual-b", 5, 90),
                                           automatic("daily", 30, 1),
                                           automatic("upgrade", 20, 120),
                                           automatic("daily", 9000, 50, "another"),
                                           automatic("daily", 1, 50, "another"),
                                           automatic("daily", 1, 50, "")};
  CHECK(names(superfluous(files, "one", {5}, hour(130))) == "");
  CHECK(names(superfluous(files, "one", {2}, hour(130))) == "");
  CHECK(brief(superfluous(files, "one", {1}, hour(130))) == "daily@10");  // the way back stays
  CHECK(names(superfluous(files, "new", {0}, hour(130))) == "");
  const seconds day = std::chrono::hours(24);
  CHECK(brief(superfluous(files, "one", {5, day}, hour(130))) == "daily@10");
  CHECK(brief(superfluous(files, "one", {5, day}, hour(900))) == "upgrade@20 daily@10");  // never the newest
}

TEST_CASE("snapshots: a clock that jumps ahead does not make them too old") {
  constexpr int64_t kDay = 24, kJump = 3650 * kDay;
  const Retention week{.count = 30, .age = std::chrono::days(7)};
  SnapshotFiles files = {automatic("daily", 1, kDay), automatic("daily", 2, 2 * kDay),
                         automatic("upgrade", 3, 3 * kDay)};
  CHECK(brief(superfluous(files, "one", week, hour(kJump))) == "");
  files.push_back(automatic("daily", 4, kJump));
  CHECK(brief(superfluous(files, "one", week, hour(kJump))) == "");
  CHECK(brief(superfluous(files, "one", week, hour(kJump + 6 * kDay + 1))) == "daily@1");  // They still grow older.

  files.push_back(automatic("daily", 5, 4 * kDay));  // The clock has been corrected.
  CHECK(brief(superfluous(files, "one", week, hour(10 * kDay + 1))) == "daily@1");
  files.erase(files.begin(), files.begin() + 3);
  files.push_back(automatic("daily", 6, 5 * kDay));
  CHECK(brief(superfluous(files, "one", week, hour(6 * kDay))) == "");
}

TEST_CASE("snapshots: the last one from before an upgrade expires long after those that followed it") {
  const SnapshotFiles files = {automatic("upgrade", 1, 0), automatic("daily", 2, 2400), automatic("daily", 3, 2424)};
  CHECK(brief(superfluous(files, "one", {.count = 2, .age = std::chrono::days(90)}, hour(2425))) == "upgrade@1");
}

TEST_CASE("snapshots: without the store's revision, those from before an older etcd was put back displace no others") {
  const SnapshotFiles files = {automatic("daily", 900, 1), automatic("daily", 901, 2), automatic("daily", 10, 3),
                               automatic("daily", 11, 4),  automatic("daily", 12, 5),  automatic("daily", 5, 6, "two")};
  const SnapshotFiles counted = up_to_revision(files, revision_of_last_taken(files, "one"));
  CHECK(brief(superfluous(counted, "one", {2}, hour(7))) == "daily@10");
}

TEST_CASE("snapshots: one that a user saves stays, even if its name starts like an automatic one") {
  const SnapshotFiles files = {
      taken("upgrade-to-v2-20260101T000000Z-r10", 10, 1),    taken("daily-export-20260102T000000Z-r20", 20, 2),
      taken("scheduled-outage-20260103T000000Z-r30", 30, 3), taken("daily-20260104T000000Z-r40", 40, 4),
      taken("upgrade-20260105T000000Z-r50", 50, 5),          taken("daily-20260106T000000Z-r60", 60, 6)};
  CHECK(names(superfluous(files, "one", {1}, hour(7))) == "daily-20260104T000000Z-r40");
}

TEST_CASE("snapshots: an automatic one stays once a user has renamed it") {
  SnapshotFiles files = {automatic("daily", 50, 5), automatic("daily", 60, 6)};
  for (const char* name : {"daily-keep", "upgrade-good", "scheduled-before-move", "daily-20260101T000000Z-r10.keep",
                           "daily-20260101T000000Z-r10 (copy)", "daily-keep-r10", "daily-20260101T000000Z"})
    files.push_back(taken(name, 10, 1));
  CHECK(brief(superfluous(files, "one", {1}, hour(7))) == "daily@50");
}

TEST_CASE("snapshots: the retention of saved ones leaves other names and renamed files alone") {
  const SnapshotFiles files = {taken("daily-saved-20260101T000000Z-r10", 10, 1), taken("daily-saved-2026-keep", 20, 2),
                               taken("daily-20260103T000000Z-r30", 30, 3),
                               taken("daily-saved-old-20260104T000000Z-r40", 40, 4),
                               taken("daily-saved-20260105T000000Z-r50", 50, 5)};
  CHECK(names(superfluous(files, "one", {.count = 1, .saved_kind = "daily-saved"}, hour(6))) ==
        "daily-saved-20260101T000000Z-r10");
}

TEST_CASE("snapshots: the upgrade of several servers leaves the days before it") {
  const SnapshotFiles files = {automatic("daily", 10, 1),   automatic("daily", 20, 2),   automatic("daily", 30, 3),
                               automatic("upgrade", 40, 4), automatic("upgrade", 50, 4), automatic("upgrade", 60, 4)};
  CHECK(brief(superfluous(files, "one", {2}, hour(5))) == "upgrade@40 daily@10");
}

TEST_CASE("snapshots: the bucket is sent what it lacks and would keep") {
  const SnapshotFiles here = {automatic("daily", 10, 1), automatic("daily", 20, 2), automatic("daily", 30, 3),
                              taken("manual-d", 40, 4)};
  CHECK(brief(unsent(here, {}, "one", {2}, hour(5))) == "daily@30 daily@20");
  CHECK(brief(unsent(here, {automatic("daily", 30, 3)}, "one", {2}, hour(5))) == "daily@20");
  CHECK(brief(unsent(here, {automatic("daily", 35, 3)}, "one", {2}, hour(5))) == "daily@30");
  CHECK(brief(unsent(here, {automatic("daily", 30, 3, "another")}, "one", {1}, hour(5))) == "daily@30");
}

TEST_CASE("snapshots: a name in the bucket tells all that is listed, and only such names count") {
  const auto file = snapshot_in_bucket("one/my.from-19700101T020000Z-r70.from61.sealed");
  REQUIRE(file);
  CHECK((file->cluster == "one" && file->oldest == 61 && file->revision == 70 && file->taken == hour(2)));
  for (const char* name : {"", "x-r1.from1.sealed", "a/b/x-r1.from1.sealed", "a/x.from1.sealed", "a/x-r1.from1.db",
                           "a.from1/x-r1", "backups/shop-r1.tar.sealed"})
    CHECK_MESSAGE(!snapshot_in_bucket(name), name);
}

TEST_CASE("snapshots: a revision finds one that has it, but not among several clusters") {
  SnapshotFiles files = {taken("a", 20, 1), taken("b", 50, 2)};
  files[0].oldest = 10, files[1].oldest = 40;
  CHECK(choose_snapshot(files, "", 10)->name == "a");
  CHECK(choose_snapshot(files, "", 50)->name == "b");
  CHECK(choose_snapshot(files, "latest", 0)->name == "b");
  CHECK(choose_snapshot(files, "", 30).error().is(Reason::kNotFound));
  CHECK(choose_snapshot(files, "a", 45).error().is(Reason::kNotFound));
  files.push_back(taken("c", 15, 3, "another"));
  CHECK(choose_snapshot(files, "", 12).error().is(Reason::kConflict));
  CHECK(choose_snapshot(files, "latest", 0).error().is(Reason::kConflict));
}

TEST_CASE("snapshots: one is named by what it was saved as, where no other begins so") {
  const std::vector<SnapshotFile> files = {taken("before-the-move-2026-r811", 811, 9), taken("daily-1-r7", 7, 1),
                                           taken("daily-1-r70", 70, 2)};
  CHECK(choose_snapshot(files, "before-the-move", 0)->name == "before-the-move-2026-r811");
  CHECK(choose_snapshot(files, "daily-1-r7", 0)->name == "daily-1-r7");
  CHECK(choose_snapshot(files, "daily", 0).error().is(Reason::kConflict));
  CHECK(choose_snapshot(files, "after", 0).error().is(Reason::kNotFound));
  CHECK(choose_snapshot(files, "", 0).error().is(Reason::kNotFound));
}

TEST_CASE("snapshots: one is due when a day has gone by and something has changed") {
  CHECK(is_due({}, "one", 5, hour(0)));
  CHECK_FALSE(is_due({}, "one", 0, hour(0)));
  CHECK_FALSE(is_due({taken("daily-a", 10, 100)}, "one", 11, hour(123)));
  CHECK(is_due({taken("daily-a", 10, 100)}, "one", 11, hour(124)));
  CHECK_FALSE(is_due({taken("daily-a", 10, 100)}, "one", 10, hour(200)));
  CHECK(is_due({taken("daily-a", 10, 100)}, "one", 11, hour(99)));
  // A new cluster beside the snapshots of an old one.
  CHECK(is_due({taken("daily-a", 9000, 100, "old")}, "one", 11, hour(101)));
}

TEST_CASE("snapshots: who is in the way of one is named, not waited for") {
  const std::string dir = "/tmp/skerry-snapshots-test." + std::to_string(::getpid());
  std::filesystem::create_directories(dir);
  {
    auto first = lock_folder(dir, milliseconds(0));
    REQUIRE(first);
    auto second = lock_folder(dir, milliseconds(0));
    REQUIRE(!second);
    CHECK(second.error().message.find("process " + std::to_string(::getpid()) + " (") != std::string::npos);
  }
  CHECK(lock_folder(dir, milliseconds(0)));
  std::filesystem::remove_all(dir);
}
