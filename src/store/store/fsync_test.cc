// A disk that fails in the moment of a commit.
#include <doctest/doctest.h>
#include <sqlite3.h>

#include <atomic>
#include <filesystem>

#include "store/store/sqlite_store.h"

using namespace skerry;
using namespace skerry::store;

namespace {

// SQLite's own files, but for the fsync of its log.
class FailingSync {
 public:
  FailingSync() : original_(sqlite3_vfs_find(nullptr)), vfs_(*original_) {
    s_original = original_;
    vfs_.zName = "failing-sync";
    vfs_.pNext = nullptr;
    vfs_.xOpen = open;
    sqlite3_vfs_register(&vfs_, 1);
  }
  ~FailingSync() {
    sqlite3_vfs_unregister(&vfs_);
    sqlite3_vfs_register(original_, 1);
  }
  // So many from now on.
  static void fail(int times) { s_failures = times; }

 private:
  static int open(sqlite3_vfs*, const char* name, sqlite3_file* file, int flags, int* out) {
    const int code = s_original->xOpen(s_original, name, file, flags, out);
    if (code != SQLITE_OK || (flags & SQLITE_OPEN_WAL) == 0) return code;
    s_sync = file->pMethods->xSync;
    s_methods = *file->pMethods;
    s_methods.xSync = sync;
    file->pMethods = &s_methods;
    return code;
  }
  static int sync(sqlite3_file* file, int flags) {
    if (s_failures > 0) return --s_failures, SQLITE_IOERR_FSYNC;
    return s_sync(file, flags);
  }

  static inline sqlite3_vfs* s_original = nullptr;
  static inline sqlite3_io_methods s_methods;
  static inline int (*s_sync)(sqlite3_file*, int) = nullptr;
  static inline std::atomic<int> s_failures{0};
  sqlite3_vfs* const original_;
  sqlite3_vfs vfs_;
};

Result<int64_t> write(Store& store, const std::string& key, bool is_volatile = false) {
  Transaction t;
  t.operations.push_back({Operation::Kind::kPut, key, make_bytes(key), Operation::kAny});
  t.is_volatile = is_volatile;
  return store.commit(std::move(t));
}

}  // namespace

TEST_CASE("store: after a failed fsync it says what is true, or that nobody knows, and no revision is used twice") {
  FailingSync disk;
  SystemClock clock;
  char name[] = "/tmp/skerry-fsync-XXXXXX";
  const std::string folder = mkdtemp(name);
  auto open = [&](const std::string& file) {
    SqliteOptions options;
    options.path = folder + "/" + file;
    return std::move(*open_sqlite_store(options, clock));
  };
  auto store = open("state.db");
  auto after_crash = [&](const std::string& key) {
    for (const char* suffix : {"", "-wal", "-last"})
      std::filesystem::copy_file(folder + "/state.db" + suffix, folder + "/copy.db" + suffix,
                                 std::filesystem::copy_options::overwrite_existing);
    return open("copy.db")->get(key).has_value();
  };
  int64_t last = *write(*store, "/a");

  disk.fail(1);
  CHECK(write(*store, "/b").error().is(Reason::kServiceUnavailable));
  CHECK_FALSE(store->get("/b"));
  CHECK_FALSE(after_crash("/b"));
  auto beat = write(*store, "/a", true);
  REQUIRE(beat);
  CHECK(*beat > last);
  last = *beat;

  disk.fail(1000);
  CHECK(write(*store, "/c").error().is(Reason::kTimeout));
  CHECK_FALSE(store->get("/c"));
  // It could come back under a number that a heartbeat in memory has by then.
  CHECK(write(*store, "/beat", true).error().is(Reason::kTimeout));

  disk.fail(0);
  beat = write(*store, "/beat", true);
  REQUIRE(beat);
  CHECK(*beat > last + 2);
  CHECK(after_crash("/beat"));
  CHECK_FALSE(after_crash("/c"));
  CHECK(after_crash("/a"));
  store.reset();
  std::filesystem::remove_all(folder);
}
