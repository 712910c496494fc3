#include "lib/sqlite/page_caches.h"

#include <doctest/doctest.h>

#include <thread>

#include "lib/base/testing/temp_dir.h"
#include "lib/sqlite/sqlite.h"

namespace skerry::store {
namespace {

// Before any test opens a connection, so that all tests of this module use the tracked caches.
const bool kPageCachesAreTracked = track_page_caches();

// Each row fills a page.
struct CachedDatabase {
  explicit CachedDatabase(const std::string& path = "") {
    REQUIRE(kPageCachesAreTracked);
    db = *Database::open(path.empty() ? directory / "test.db" : path, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE);
    REQUIRE(db.run("PRAGMA synchronous=OFF; PRAGMA journal_mode=WAL; CREATE TABLE t(k INTEGER PRIMARY KEY, v)"));
  }
  Status add_rows(int count) {
    return db.run("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < " + std::to_string(count) +
                  ") INSERT INTO t(v) SELECT printf('%.3000c', 'x') FROM n");
  }
  int64_t intact_rows() { return *db.number("SELECT count(*) FROM t WHERE v = printf('%.3000c', 'x')"); }
  int cached_pages() const {
    int bytes = 0, most = 0;
    REQUIRE(sqlite3_db_status(db.handle(), SQLITE_DBSTATUS_CACHE_USED, &bytes, &most, 0) == SQLITE_OK);
    return bytes / 4096;
  }

  test_support::TempDir directory;
  Database db;
};

TEST_CASE("page caches: shrinking frees the pages of every connection, which then reads them again") {
  CachedDatabase databases[2];
  for (CachedDatabase& one : databases) {
    REQUIRE(one.add_rows(200));
    CHECK(one.cached_pages() >= 200);
  }
  shrink_page_caches();
  for (CachedDatabase& one : databases) {
    CHECK(one.cached_pages() <= 2);
    CHECK(one.intact_rows() == 200);
  }
}

TEST_CASE("page caches: small caches keep few pages, and grow again afterwards") {
  CachedDatabase before;
  keep_page_caches_small(true);
  CachedDatabase during;
  for (CachedDatabase* one : {&before, &during}) {
    CHECK(one->add_rows(200));
    CHECK(one->cached_pages() < 40);
  }
  keep_page_caches_small(false);
  for (CachedDatabase* one : {&before, &during}) {
    CHECK(one->intact_rows() == 200);
    CHECK(one->cached_pages() >= 200);
  }
}

TEST_CASE("page caches: another thread that shrinks them takes nothing from transactions or from memory databases") {
  for (const char* path : {"", ":memory:"}) {
    CachedDatabase one(path);
    const std::jthread shrinker([](const std::stop_token& stop) {
      for (bool small = true; !stop.stop_requested() || !small; small = !small) {
        keep_page_caches_small(small);
        shrink_page_caches();
        std::this_thread::yield();
      }
    });
    for (int round = 1; round <= 40; ++round) {
      REQUIRE(one.db.run("BEGIN"));
      REQUIRE(one.add_rows(10));
      shrink_page_caches();
      REQUIRE(one.db.run(round % 2 == 0 ? "COMMIT" : "ROLLBACK"));
      REQUIRE(one.intact_rows() == round / 2 * 10);
    }
  }
}

}  // namespace
}  // namespace skerry::store
