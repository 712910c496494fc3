// The linked SQLite keeps a commit that restarts the write-ahead log while another connection begins a checkpoint.
// SqliteStore::checkpoint_aside() relies on that; versions before 3.51.3 lose pages.
#include <doctest/doctest.h>

#include <functional>
#include <string>
#include <utility>

#include "lib/base/testing/temp_dir.h"
#include "lib/sqlite/sqlite.h"

using namespace skerry;
using namespace skerry::store;

namespace {

// Runs an action once inside the next checkpoint of a connection, just after that has read the log's header. SQLite
// drops its mapping of the database there, so the file's xUnfetch marks the moment.
class CheckpointInterruption {
 public:
  CheckpointInterruption(Database& db, std::function<void()> action) : action_(std::move(action)) {
    REQUIRE(sqlite3_file_control(db.handle(), "main", SQLITE_FCNTL_FILE_POINTER, &file_) == SQLITE_OK);
    original_ = file_->pMethods;
    methods_ = {*original_, this};
    methods_.xUnfetch = unfetch;
    file_->pMethods = &methods_;
  }
  ~CheckpointInterruption() { file_->pMethods = original_; }
  bool happened() const { return !action_; }

 private:
  struct Methods : sqlite3_io_methods {
    CheckpointInterruption* owner;
  };

  static int unfetch(sqlite3_file* file, sqlite3_int64 offset, void* page) {
    CheckpointInterruption& self = *static_cast<const Methods*>(file->pMethods)->owner;
    if (const auto action = std::exchange(self.action_, nullptr)) action();
    return self.original_->xUnfetch(file, offset, page);
  }

  std::function<void()> action_;
  sqlite3_file* file_ = nullptr;
  const sqlite3_io_methods* original_ = nullptr;
  Methods methods_{};
};

Database open_with_manual_checkpoints(const std::string& path) {
  auto db = Database::open(path, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE);
  REQUIRE(db);
  REQUIRE(db->run("PRAGMA journal_mode=WAL; PRAGMA synchronous=OFF; PRAGMA wal_autocheckpoint=0; PRAGMA mmap_size=0"));
  return std::move(*db);
}

void checkpoint_passively(Database& db) { (void)db.checkpoint(); }

}  // namespace

TEST_CASE("sqlite: a commit that restarts the log during another connection's checkpoint is kept") {
  const test_support::TempDir temporary;
  const std::string path = temporary / "pages.db";
  {
    Database writer = open_with_manual_checkpoints(path);
    REQUIRE(writer.run("CREATE TABLE pages(filling)"));
    Database checkpointer = open_with_manual_checkpoints(path);
    const auto commit = [&](int times) {
      for (int i = 0; i < times; ++i) CHECK(writer.run("INSERT INTO pages VALUES(randomblob(4000))"));
    };
    commit(20);
    checkpoint_passively(checkpointer);  // The whole log is copied, so the next commit restarts it.
    {
      const CheckpointInterruption interruption(checkpointer, [&] { commit(1); });
      checkpoint_passively(checkpointer);
      CHECK(interruption.happened());
    }
    commit(40);
    checkpoint_passively(checkpointer);
  }
  {
    Database reopened = open_with_manual_checkpoints(path);
    CHECK(reopened.number("SELECT count(*) FROM pages").value_or(-1) == 61);
    CHECK(reopened.number("SELECT integrity_check = 'ok' FROM pragma_integrity_check").value_or(-1) == 1);
  }
}
