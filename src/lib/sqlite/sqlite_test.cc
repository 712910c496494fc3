#include "lib/sqlite/sqlite.h"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>

#include "lib/base/testing/temp_dir.h"

namespace skerry::store {
namespace {

struct TestDatabase {
  TestDatabase() {
    db = *open();
    REQUIRE(db.run("PRAGMA synchronous=OFF; PRAGMA journal_mode=WAL; CREATE TABLE t(k PRIMARY KEY, v)"));
  }
  Result<Database> open(int flags = SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE) const {
    return Database::open(path, flags, {.name = "cache", .busy_timeout_ms = 0});
  }
  int64_t rows() { return *db.number("SELECT count(*) FROM t"); }

  test_support::TempDir directory;
  std::string path = directory / "test.db";
  Database db;
};

TEST_CASE_FIXTURE(TestDatabase, "sqlite: values keep their bytes and types, and a run clears the parameters") {
  const std::string bytes("a\0\xff", 3);
  Statement insert = *Statement::prepare(db, "INSERT INTO t VALUES(?,?)");
  REQUIRE(insert.bind(1, "key").bind_blob(2, bytes).run());
  REQUIRE(insert.bind(1, INT64_MIN).run());

  Statement select = *Statement::prepare(db, "SELECT k, v FROM t ORDER BY rowid");
  REQUIRE(*select.step());
  CHECK(select.is_text(0));
  CHECK_FALSE(select.is_text(1));
  CHECK(select.text(0) == "key");
  CHECK(select.blob(1) == bytes);
  REQUIRE(*select.step());
  CHECK(select.integer(0) == INT64_MIN);
  CHECK_FALSE(select.integer_or_null(1));
  CHECK_FALSE(*select.step());
}

TEST_CASE_FIXTURE(TestDatabase, "sqlite: a failed transaction rolls back and keeps the cause") {
  CHECK_FALSE(db.transaction([&] { return db.run("INSERT INTO t VALUES(1,1); INSERT INTO t VALUES(1,2)"); }));
  CHECK(db.last_code() == SQLITE_CONSTRAINT);
  CHECK(db.last_extended_code() == SQLITE_CONSTRAINT_PRIMARYKEY);
  CHECK(rows() == 0);
  CHECK(db.transaction([&] { return db.run("INSERT INTO t VALUES(1,1)"); }));
  CHECK_FALSE(db.in_transaction());
  CHECK(rows() == 1);
}

TEST_CASE_FIXTURE(TestDatabase, "sqlite: a full, locked or read-only database is unavailable") {
  int expected = SQLITE_OK;
  Database other = *open();
  SUBCASE("full") {
    REQUIRE(db.run("PRAGMA max_page_count=4"));
    expected = SQLITE_FULL;
  }
  SUBCASE("locked") {
    REQUIRE(other.run("BEGIN IMMEDIATE"));
    expected = SQLITE_BUSY;
  }
  SUBCASE("read-only") {
    db = *open(SQLITE_OPEN_READONLY);
    expected = SQLITE_READONLY;
  }
  const Status written = db.transaction([&] { return db.run("INSERT INTO t VALUES(1, zeroblob(100000))"); });
  REQUIRE_FALSE(written);
  CHECK(written.error().is(Reason::kServiceUnavailable));
  CHECK(written.error().message.starts_with("the cache"));
  CHECK(written.error().message.find(path) != std::string::npos);
  CHECK(db.last_code() == expected);
  CHECK(db.read_only() == (expected == SQLITE_READONLY));
}

TEST_CASE_FIXTURE(TestDatabase, "sqlite: a closed connection, a corrupt file and a missing file give errors") {
  db.close();
  CHECK_FALSE(db.number("SELECT 1"));
  CHECK_FALSE(db.transaction([] { return Status(); }));
  std::ofstream(path) << std::string(4096, 'x');
  db = *open();
  CHECK_FALSE(db.run("SELECT * FROM t"));
  CHECK(db.last_code() == SQLITE_NOTADB);
  CHECK_FALSE(Database::open(directory / "missing", SQLITE_OPEN_READWRITE));
}

TEST_CASE_FIXTURE(TestDatabase, "sqlite: the WAL hook survives a move, and a checkpoint restarts the log") {
  int frames = 0;
  db.set_wal_hook([&](int count) { frames = count; });
  Database moved = std::exchange(db, {});
  REQUIRE(moved.run("INSERT INTO t VALUES(1, zeroblob(100000))"));
  CHECK(frames > 20);
  REQUIRE(moved.checkpoint());
  REQUIRE(moved.run("INSERT INTO t VALUES(2, 2)"));
  CHECK(frames < 10);
}

}  // namespace
}  // namespace skerry::store
