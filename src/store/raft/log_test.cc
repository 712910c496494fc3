#include "store/raft/log.h"

#include <doctest/doctest.h>

#include "lib/base/random.h"
#include "store/raft/log_files.h"
#include "store/raft/testing.h"

namespace skerry::raft {
namespace {

// A member's log with its files, and what it should hold.
struct LogOnDisk {
  LogOnDisk() {
    bootstrap(dir, testing::Cluster::member(1)).value();
    reopen();
  }
  void reopen() {
    files = std::make_unique<LogFiles>(dir, 4096);
    entries = files->load().value();
  }
  void append(uint64_t index, const std::string& data) {
    entries.append(index, {entries.head().term, LogEntry::Type::kCommand, make_bytes(data)});
  }
  void write() {
    const LogBatch batch = entries.begin_write();
    entries.written(batch, files->write(batch).value());
  }
  std::string read(uint64_t index) const { return *files->read(entries.at(index).place).value(); }
  std::string path(size_t file) const { return dir + "/" + os::list_directory(dir)->at(file); }
  void spoil(size_t file, std::string_view where) const {
    std::string bytes = os::read_file(path(file)).value();
    bytes.at(bytes.find(where)) ^= 1;
    os::write_file_atomic(path(file), bytes).value();
  }

  testing::Folder folder;
  const std::string dir = folder.path + "/raft";
  std::unique_ptr<LogFiles> files;
  Log entries;
};

TEST_CASE("raft log: a torn last write is dropped, damage before another is refused") {
  LogOnDisk disk;
  disk.append(3, "first");
  disk.write();
  disk.append(4, "second, and longer");
  disk.write();
  SUBCASE("torn") {
    disk.spoil(0, "second");
    disk.reopen();
    CHECK(disk.entries.last() == 3);
    disk.append(4, "x");
    disk.write();
    disk.reopen();
    CHECK(disk.read(4) == "x");
  }
  SUBCASE("damaged") {
    disk.spoil(0, "first");
    CHECK(LogFiles(disk.dir, 0).load().error().message.find("damaged at byte") != std::string::npos);
  }
  SUBCASE("damaged at the end of a file that is not the last") {
    REQUIRE(disk.files->tidy());
    disk.entries.set_vote(2, 1);
    disk.write();
    disk.spoil(0, "second");
    CHECK(LogFiles(disk.dir, 0).load().error().is(Reason::kInternalError));
  }
  SUBCASE("a file is gone") {
    REQUIRE(disk.files->tidy());
    disk.append(5, "third");
    disk.write();
    SUBCASE("the first") { REQUIRE(os::remove_file(disk.path(0))); }
    SUBCASE("the last") { REQUIRE(os::remove_file(disk.path(1))); }
    CHECK(LogFiles(disk.dir, 0).load().error().is(Reason::kInternalError));
  }
}

TEST_CASE("raft log: what is replaced while it is being written does not count as stored") {
  LogOnDisk disk;
  for (uint64_t index : {3, 4, 5}) disk.append(index, "old");
  const LogBatch batch = disk.entries.begin_write();
  disk.entries.set_vote(2, 0);
  disk.append(4, "new");
  disk.entries.written(batch, disk.files->write(batch).value());
  CHECK(disk.entries.stored() == 3);
  CHECK(disk.entries.owes_promise());
  CHECK(disk.entries.diverges());
  disk.write();
  CHECK_FALSE(disk.entries.owes_promise());
  CHECK_FALSE(disk.entries.diverges());
  disk.reopen();
  CHECK(disk.entries.last() == 4);
  CHECK(disk.read(4) == "new");
}

TEST_CASE("raft log: after random operations the files hold what a simple model does, and little more") {
  const uint64_t seed = SystemRandom().next();
  CAPTURE(seed);
  SeededRandom random(seed);
  LogOnDisk disk;
  Log& entries = disk.entries;
  std::map<uint64_t, std::string> model;
  for (int step = 0; step < 1500; ++step) {
    const uint64_t what = random.below(100), span = entries.last() - entries.base();
    if (what < 60) {
      uint64_t index = entries.last() + 1;
      if (what < 5) index -= random.below(span + 1), entries.set_vote(entries.head().term + 1, 1);
      model.erase(model.lower_bound(index), model.end());
      disk.append(index, model[index] = random.bytes(random.below(600)));
    } else if (what < 65 && entries.stored() > entries.base()) {
      entries.cut(entries.base() + 1 + random.below(entries.stored() - entries.base()));
      model.erase(model.begin(), model.upper_bound(entries.base()));
    } else if (what == 65) {
      entries.reset(entries.base() + 1 + random.below(span + 5), entries.head().term + 1, entries.members());
      model.clear();
    } else if (what < 70) {  // it seems to fail, but is there
      const LogBatch batch = entries.begin_write();
      REQUIRE(disk.files->write(batch));
      entries.write_failed(batch);
    } else if (what < 85) {
      disk.write();
    } else if (what < 96) {
      REQUIRE(disk.files->tidy());
    } else {
      disk.write();
      const LogHead head = entries.head();
      disk.reopen();
      REQUIRE(entries.base() == head.base);
      REQUIRE(entries.head().term == head.term);
      REQUIRE(entries.last() == head.base + model.size());
      for (const auto& [index, data] : model) REQUIRE(disk.read(index) == data);
    }
  }
  entries.reset(entries.last() + 1, entries.head().term, entries.members());
  disk.write();
  REQUIRE(disk.files->tidy());
  CHECK(os::list_directory(disk.dir)->size() <= 2);
}

}  // namespace
}  // namespace skerry::raft
