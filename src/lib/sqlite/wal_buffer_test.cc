#include "lib/sqlite/wal_buffer.h"

#include <doctest/doctest.h>

#include <filesystem>
#include <random>

#include "lib/base/testing/temp_dir.h"
#include "lib/base/testing/thread_io.h"

namespace skerry::store {
namespace {

constexpr const char* kRowDigest = "SELECT ifnull(sum(id * 31 + version * 7 + length(filling)), 0) FROM rows";

Database open_wal_database(const std::string& path, const std::string& pragmas = "") {
  auto db = Database::open(path, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE);
  REQUIRE(db);
  REQUIRE(db->run("PRAGMA journal_mode=WAL; PRAGMA synchronous=OFF;" + pragmas +
                  "CREATE TABLE IF NOT EXISTS rows(id INTEGER PRIMARY KEY, version, filling)"));
  return std::move(*db);
}

std::string insert_rows_sql(unsigned count) {
  return "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < " + std::to_string(count) +
         ") INSERT INTO rows SELECT NULL, 0, zeroblob(1500 + i) FROM n;";
}

// The digest that recovery finds if the process is killed now.
int64_t digest_after_kill(const std::string& path) {
  for (const char* suffix : {"", "-wal"})
    std::filesystem::copy_file(path + suffix, path + ".copy" + suffix,
                               std::filesystem::copy_options::overwrite_existing);
  Database copy = open_wal_database(path + ".copy");
  CHECK(copy.number("SELECT integrity_check = 'ok' FROM pragma_integrity_check").value() == 1);
  return copy.number(kRowDigest).value();
}

// Fails one write to the log of `db`, below a buffer that is added afterwards. It must outlive `db`.
class FailingWalWrite : sqlite3_io_methods {
 public:
  void attach(Database& db) {
    sqlite3_file* wal = nullptr;
    REQUIRE(sqlite3_file_control(db.handle(), "main", SQLITE_FCNTL_JOURNAL_POINTER, &wal) == SQLITE_OK);
    static_cast<sqlite3_io_methods&>(*this) = *wal->pMethods;
    real_write = std::exchange(xWrite, write);
    wal->pMethods = this;
  }
  static inline int countdown = 0;

 private:
  static int write(sqlite3_file* file, const void* data, int size, sqlite3_int64 offset) {
    return --countdown == 0 ? SQLITE_FULL : real_write(file, data, size, offset);
  }
  static inline decltype(sqlite3_io_methods::xWrite) real_write = nullptr;
};

TEST_CASE("wal buffer: a commit of ten pages takes one system call") {
  const test_support::TempDir folder;
  Database db = open_wal_database(folder / "db");
  const auto calls_for_commit = [&] {
    const int64_t before = test_support::thread_writes().calls;
    REQUIRE(db.run(insert_rows_sql(16)));
    return test_support::thread_writes().calls - before;
  };
  CHECK(calls_for_commit() >= 20);
  REQUIRE(buffer_wal_writes(db));
  CHECK(calls_for_commit() == 1);
}

TEST_CASE("wal buffer: other connections and recovery see each commit, and nothing that was rolled back") {
  const test_support::TempDir folder;
  const std::string path = folder / "db";
  // With so small a cache, SQLite writes pages before the commit, reads them back and overwrites them.
  Database db = open_wal_database(path, "PRAGMA cache_size=5; PRAGMA wal_autocheckpoint=200;");
  REQUIRE(buffer_wal_writes(db));
  Database other = open_wal_database(path), model = open_wal_database(":memory:");
  std::mt19937 random(37);
  for (int step = 0; step < 300; ++step) {
    CAPTURE(step);
    std::string sql = "BEGIN;";
    for (unsigned statements = 1 + random() % 3; statements > 0; --statements) {
      const unsigned kind = random() % 3;
      const std::string some = " WHERE id % 4 = " + std::to_string(random() % 4) + ";";
      sql += kind == 0   ? insert_rows_sql(1 + random() % 50)
             : kind == 1 ? "UPDATE rows SET version = version + 1" + some
                         : "DELETE FROM rows" + some;
    }
    sql += random() % 3 == 0 ? "ROLLBACK" : "COMMIT";
    REQUIRE((random() % 4 == 0 ? other : db).run(sql));
    REQUIRE(model.run(sql));
    const int64_t expected = model.number(kRowDigest).value();
    REQUIRE(other.number(kRowDigest).value() == expected);
    REQUIRE(db.number(kRowDigest).value() == expected);
    REQUIRE(digest_after_kill(path) == expected);
  }
}

TEST_CASE("wal buffer: whichever write fails, the transaction fails and does not come back") {
  const test_support::TempDir folder;
  const std::string path = folder / "db";
  FailingWalWrite disk{};
  Database db = open_wal_database(path, "PRAGMA cache_size=5;");
  disk.attach(db);
  REQUIRE(buffer_wal_writes(db));
  for (const unsigned rows : {1, 80}) {
    const int64_t before = db.number(kRowDigest).value();
    const auto change = [&] { return db.run(insert_rows_sql(rows) + "UPDATE rows SET version = version + 1"); };
    int failing = 1;
    for (; FailingWalWrite::countdown = failing, !db.transaction(change); ++failing) {
      CAPTURE(failing);
      REQUIRE(db.last_code() == SQLITE_FULL);
      REQUIRE(db.number(kRowDigest).value() == before);
      REQUIRE(digest_after_kill(path) == before);
    }
    CHECK(failing > 1);
    CHECK(std::exchange(FailingWalWrite::countdown, 0) > 0);
    CHECK(digest_after_kill(path) == db.number(kRowDigest).value());
  }
}

TEST_CASE("wal buffer: a database in another journal mode works as before") {
  Database db = open_wal_database(":memory:");
  REQUIRE(buffer_wal_writes(db));
  CHECK(db.run(insert_rows_sql(1)));
}

}  // namespace
}  // namespace skerry::store
