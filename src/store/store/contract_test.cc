// The contract of store.h, on SQLite.
#include "store/store/contract.h"

#include <filesystem>

#include "store/store/sqlite_store.h"

namespace skerry::store::contract {
namespace {

class SqliteSubject final : public Subject {
 public:
  SqliteSubject() {
    char name[] = "/tmp/skerry-contract-XXXXXX";
    folder_ = mkdtemp(name);
    open();
  }
  ~SqliteSubject() override {
    store_.reset();
    std::filesystem::remove_all(folder_);
  }
  Store& store() override { return *store_; }
  void restart() override {
    store_.reset();
    open();
  }
  void crash() override {
    // The files as they are while it runs are what kill -9 leaves.
    const std::string before = path();
    ++lives_;
    for (const char* suffix : {"", "-wal", "-last"})
      if (std::filesystem::exists(before + suffix)) std::filesystem::copy_file(before + suffix, path() + suffix);
    restart();
  }

 private:
  std::string path() const { return folder_ + "/" + std::to_string(lives_) + ".db"; }
  void open() {
    SqliteOptions options;
    options.path = path();
    options.volatile_room = kSmallRoom;
    auto opened = open_sqlite_store(options, clock_);
    REQUIRE_MESSAGE(opened, (opened ? "" : opened.error().message));
    store_ = std::move(*opened);
  }

  SystemClock clock_;
  std::string folder_;
  int lives_ = 0;
  std::unique_ptr<Store> store_;
};

}  // namespace

std::vector<Implementation> implementations() {
  return {{"sqlite", []() -> std::unique_ptr<Subject> { return std::make_unique<SqliteSubject>(); }}};
}

}  // namespace skerry::store::contract
