#include "node/sync/mirror_store.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <random>

#include "lib/base/testing/temp_dir.h"
#include "lib/os/files.h"
#include "lib/sqlite/sqlite.h"
#include "node/sync/test_read_fault.h"

using namespace skerry;
using namespace skerry::agent;

TEST_CASE("mirror store: of a damaged file what can be read is kept") {
  char name[] = "/tmp/skerry-mirror-XXXXXX";
  const std::string folder = mkdtemp(name), path = folder + "/mirror.db";
  SystemClock clock;
  Executor executor(1, clock);
  constexpr int kPods = 200;
  {
    auto store = MirrorStore::open(path, executor);
    REQUIRE(store);
    for (int i = 0; i < kPods; ++i)
      (*store)->put("pods", "ns/p" + std::to_string(i), make_bytes(std::string(900, 'p')));
    (*store)->put("note", "cluster", make_bytes("A 7"));
  }
  {
    std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(4096 * 20);
    std::mt19937 rng(1);
    for (int i = 0; i < 4096; ++i) file.put(static_cast<char>(rng()));
  }
  {  // While it cannot be repaired, the node starts with what is readable.
    REQUIRE(os::make_dirs(path + ".mended/in-the-way"));
    auto store = MirrorStore::open(path, executor);
    REQUIRE(store);
    (*store)->for_each("pods", [](const auto&, const auto&) {});
    CHECK((*store)->read_errors() > 0);
    CHECK((*store)->check_reads());
    REQUIRE(os::remove_tree(path + ".mended"));
  }
  {
    auto store = MirrorStore::open(path, executor);
    REQUIRE(store);
    int found = 0;
    (*store)->for_each("pods", [&](const std::string&, std::string value) { found += value.size() == 900; });
    CHECK(found >= kPods - 5);
    CHECK(found < kPods);
    REQUIRE((*store)->get("note", "cluster"));
    CHECK(std::filesystem::exists(path + ".damaged"));
  }
  executor.stop();
  std::filesystem::remove_all(folder);
}

TEST_CASE("mirror store: a read that fails is counted, and a missing row is not") {
  const test_support::TempDir directory;
  SystemClock clock;
  Executor executor(1, clock);
  {
    const auto store = MirrorStore::open(directory / "mirror.db", executor).value();
    CHECK_FALSE(store->get("note", "a"));
    CHECK(store->check_reads());
    REQUIRE(store::Database::open(directory / "mirror.db", SQLITE_OPEN_READWRITE)->run("DROP TABLE object"));
    CHECK_FALSE(store->get("note", "a"));
    store->for_each("note", [](const auto&, const auto&) {});
    CHECK(store->tables().empty());
    CHECK(store->read_errors() == 3);
    CHECK_FALSE(store->check_reads());
  }
  executor.stop();
}

TEST_CASE("mirror store: a start that has missed a row does not replace it") {
  const test_support::TempDir directory;
  const std::string path = directory / "mirror.db";
  SystemClock clock;
  Executor executor(1, clock);
  MirrorStore::open(path, executor).value()->put("note", "changes", make_bytes("unsent"));
  {
    const auto store = MirrorStore::open(path, executor).value();
    store->begin_loading();
    {
      const MirrorReadFault fault(path);
      CHECK_FALSE(store->read("note", "changes"));
    }
    store->put("note", "changes", make_bytes("none"));
    CHECK_FALSE(store->end_loading());
    CHECK_FALSE(store->sync());
  }
  CHECK(**MirrorStore::open(path, executor).value()->get("note", "changes") == "unsent");
  executor.stop();
}

TEST_CASE("mirror store: whichever bit is flipped, nothing wrong is read; one in a name or a value loses nothing") {
  char name[] = "/dev/shm/skerry-mirror-XXXXXX";
  const std::string folder = mkdtemp(name), path = folder + "/mirror.db";
  SystemClock clock;
  Executor executor(1, clock);
  std::map<std::string, std::string> all;
  {
    auto store = MirrorStore::open(path, executor);
    REQUIRE(store);
    for (int i = 10; i < 40; ++i) {
      const std::string key = "ns/p" + std::to_string(i);
      (*store)->put("pods", key, make_bytes(all[key] = key + std::string(300, 'v')));
    }
  }
  const std::string whole = *os::read_file(path);
  std::vector<size_t> harmless, others;
  for (size_t at = 0; (at = whole.find("podsns/p2", at)) != whole.npos; ++at)
    if (whole.compare(at, 10, "podsns/p25") == 0)
      for (size_t more : {0, 5, 9, 11}) harmless.push_back(at + more);
  REQUIRE(harmless.size() >= 8);  // of the row, and of its sum
  for (size_t at = 0; at < whole.size(); ++at)
    if (whole[at] != 'v' && (whole[at] != 0 || at % 4096 < 12)) others.push_back(at);
  std::mt19937 random(1);
  for (size_t round = 0; round < 400; ++round) {
    const size_t at = round < harmless.size()         ? harmless[round]
                      : round < harmless.size() + 100 ? round - harmless.size()  // the header
                                                      : others[random() % others.size()];
    CAPTURE(at);
    std::string bytes = whole;
    bytes[at] = static_cast<char>(bytes[at] ^ 1 << random() % 8);
    REQUIRE(os::write_file_atomic(path, bytes));
    std::map<std::string, std::string> found;
    auto store = MirrorStore::open(path, executor);
    REQUIRE(store);
    for (const std::string& table : (*store)->tables())
      (*store)->for_each(table, [&](const std::string& key, std::string value) {
        CHECK(table == "pods");
        found[key] = std::move(value);
      });
    CHECK(std::ranges::includes(all, found));
    if (round < harmless.size()) CHECK(found.size() == all.size());
    (*store)->put("note", "new", make_bytes("yes"));
    CHECK((*store)->sync());
  }
  executor.stop();
  std::filesystem::remove_all(folder);
}

TEST_CASE("mirror store: what an earlier version, which knows no sums, has changed is not taken for damage") {
  char name[] = "/tmp/skerry-mirror-XXXXXX";
  const std::string folder = mkdtemp(name), path = folder + "/mirror.db";
  SystemClock clock;
  Executor executor(1, clock);
  for (const char* key : {"a", "b"}) (*MirrorStore::open(path, executor))->put("note", key, make_bytes("1"));
  CHECK(store::Database::open(path, SQLITE_OPEN_READWRITE)
            ->run("INSERT OR REPLACE INTO object VALUES('note','a',x'30'); DELETE FROM object WHERE key='b'"));
  CHECK(**(*MirrorStore::open(path, executor))->get("note", "a") == "0");
  CHECK_FALSE(std::filesystem::exists(path + ".damaged"));
  executor.stop();
  std::filesystem::remove_all(folder);
}
