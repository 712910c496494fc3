// What is noticed and what is saved when a store's files were lost, cut or damaged; and a store that is full.
#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <random>

#include "lib/base/testing/unreadable.h"
#include "lib/sqlite/sqlite.h"
#include "store/store/revision_mark.h"
#include "store/store/snapshots.h"
#include "store/store/sqlite_store.h"

using namespace skerry;
using namespace skerry::store;

namespace {

namespace fs = std::filesystem;
SystemClock g_damage_clock;

struct Place {
  std::string path;
  Place() {
    char name[] = "/tmp/skerry-damage-XXXXXX";
    path = mkdtemp(name);
  }
  ~Place() { fs::remove_all(path); }
  std::string db() const { return path + "/state.db"; }
};

Result<std::unique_ptr<Store>> try_open(const std::string& path, bool accept_loss = false, int64_t limit = 0) {
  SqliteOptions options;
  options.path = path;
  options.accept_loss = accept_loss;
  options.limit_bytes = limit;
  return open_sqlite_store(options, g_damage_clock);
}

Result<int64_t> write(Store& store, const std::string& key, size_t size, bool deletes = false) {
  Transaction t;
  t.operations.push_back({deletes ? Operation::Kind::kDelete : Operation::Kind::kPut, key,
                          deletes ? nullptr : make_bytes(std::string(size, 'x')), Operation::kAny});
  t.deletes = deletes;
  return store.commit(std::move(t));
}

size_t count(Store& store) {
  auto all = store.read("/");
  REQUIRE_MESSAGE(all, (all ? "" : all.error().message));
  return all->values.size();
}

// A copy of a running store's files, as a power cut or kill -9 leaves them.
void copy_files(const std::string& from, const std::string& to) {
  for (const char* suffix : {"", "-wal", "-last"})
    if (fs::exists(from + suffix)) fs::copy_file(from + suffix, to + suffix, fs::copy_options::overwrite_existing);
}

void damage_page(const std::string& path, int page) {
  std::fstream f(path, std::ios::in | std::ios::out | std::ios::binary);
  f.seekp(int64_t{page} * 4096);
  std::mt19937 rng(1);
  for (int i = 0; i < 4096; ++i) f.put(static_cast<char>(rng()));
}

}  // namespace

TEST_CASE("store: a lost or cut log, and an empty file, are noticed and not opened unless told to") {
  Place place, after;
  auto store = try_open(place.db());
  REQUIRE(store);
  int64_t last = 0;
  for (int i = 0; i < 60; ++i) last = *write(**store, "/" + std::to_string(i), 2000);
  auto opens = [&](auto damage) {
    copy_files(place.db(), after.db());
    damage();
    auto opened = try_open(after.db());
    if (!opened) CHECK(opened.error().is(Reason::kGone));
    return opened.has_value();
  };
  CHECK(opens([] {}));
  CHECK_FALSE(opens([&] { fs::remove(after.db() + "-wal"); }));
  CHECK_FALSE(opens([&] { fs::resize_file(after.db() + "-wal", fs::file_size(after.db() + "-wal") / 2); }));
  CHECK_FALSE(opens([&] { damage_page(after.db() + "-wal", 100); }));
  CHECK_FALSE(opens([&] {
    fs::resize_file(after.db(), 0);
    fs::remove(after.db() + "-wal");
  }));
  CHECK_FALSE(opens([&] { fs::remove(after.db()); }));

  copy_files(place.db(), after.db());
  {
    const test_support::Unreadable fault(after.db() + "-last");
    const auto refused = try_open(after.db());
    REQUIRE_FALSE(refused);
    CHECK(refused.error().message.ends_with("delete that file"));
    fs::remove(after.db() + "-last");
    CHECK(try_open(after.db()));
  }

  copy_files(place.db(), after.db());
  fs::resize_file(after.db() + "-wal", fs::file_size(after.db() + "-wal") / 2);
  {
    auto accepted = try_open(after.db(), true);
    REQUIRE(accepted);
    CHECK(count(**accepted) < 60);
    CHECK(count(**accepted) > 10);
    CHECK(*write(**accepted, "/new", 10) > last);  // no revision is used twice
    CHECK((*accepted)->changes_since(last, "/", 10).error().is(Reason::kExpired));
  }
  CHECK(try_open(after.db()));  // once is enough
}

TEST_CASE("store: a log whose last entry was a deletion is whole, also when compacted") {
  Place place;
  for (int i = 0; i < 3; ++i) {
    auto store = try_open(place.db());
    REQUIRE(store);
    REQUIRE(write(**store, "/a", 10));
    const int64_t last = *write(**store, "/a", 0, true);
    CHECK((*store)->compact(last));
    CHECK(count(**store) == 0);
  }
  CHECK(try_open(place.db()));
}

TEST_CASE("store: beyond its limit it takes what frees space, and then more again") {
  Place place;
  int made = 0;
  {
    auto store = try_open(place.db(), false, 100'000);
    REQUIRE(store);
    Result<int64_t> done = int64_t{0};
    while ((done = write(**store, "/" + std::to_string(made), 2000))) REQUIRE(++made < 100);
    CHECK(done.error().is(Reason::kServiceUnavailable));
    CHECK(done.error().message.find("store-limit") != std::string::npos);
    CHECK(made == 33);  // of 2000 and what each counts besides
  }
  auto store = try_open(place.db(), false, 100'000);
  REQUIRE(store);
  CHECK((*store)->stats().bytes_stored > 95'000);
  CHECK_FALSE(write(**store, "/new", 2000));
  CHECK(write(**store, "/1", 2000));
  CHECK(write(**store, "/1", 100));
  CHECK(write(**store, "/2", 0, true));
  CHECK(write(**store, "/new", 2000));
}

TEST_CASE("store: what can be read of a damaged store is saved, what was lost is named") {
  Place place;
  {
    auto store = try_open(place.db());
    REQUIRE(store);
    for (int i = 0; i < 400; ++i) REQUIRE(write(**store, "/c" + std::to_string(i), 2000));
  }
  const int pages = static_cast<int>(fs::file_size(place.db()) / 4096);
  for (int seed = 0; seed < 12; ++seed) {
    CAPTURE(seed);
    const std::string copy = place.path + "/copy.db", saved = place.path + "/saved.db";
    fs::copy_file(place.db(), copy, fs::copy_options::overwrite_existing);
    std::mt19937 rng(static_cast<unsigned>(seed));
    // One hole; two holes.
    std::vector<int> holes{10 + static_cast<int>(rng() % static_cast<unsigned>(pages - 10))};
    if (seed % 2 == 1) holes.push_back(10 + static_cast<int>(rng() % static_cast<unsigned>(pages - 10)));
    for (int page : holes) damage_page(copy, page);
    CHECK_FALSE(check_snapshot(copy));
    auto salvaged = salvage_store(copy, saved, {}, [](std::string_view, std::string_view) { return true; });
    REQUIRE_MESSAGE(salvaged, (salvaged ? "" : salvaged.error().message));
    CHECK(salvaged->saved.objects >= 400 - 4 * static_cast<int64_t>(holes.size()));
    CHECK(salvaged->saved.objects + static_cast<int64_t>(salvaged->lost.size()) >=
          400 - (salvaged->incomplete ? 8 : 0));
    REQUIRE(restore_snapshot(saved, copy));
    auto store = try_open(copy);
    REQUIRE(store);
    CHECK(count(**store) == static_cast<size_t>(salvaged->saved.objects));
    store->reset();
    fs::remove(saved);
  }
}

TEST_CASE("store: the rows of a truncated store are salvaged") {
  Place place;
  {
    auto store = try_open(place.db());
    REQUIRE(store);
    for (int i = 0; i < 400; ++i) REQUIRE(write(**store, "/c" + std::to_string(i), 2000));
  }
  fs::resize_file(place.db(), fs::file_size(place.db()) / 4096 * 3 / 4 * 4096);
  const auto salvaged =
      salvage_store(place.db(), place.path + "/saved.db", {}, [](std::string_view, std::string_view) { return true; });
  REQUIRE_MESSAGE(salvaged, (salvaged ? "" : salvaged.error().message));
  CHECK(salvaged->saved.objects >= 200);
  CHECK((salvaged->incomplete || !salvaged->lost.empty()));
}

TEST_CASE("store: a restore keeps the log of a lost store apart from the store that an earlier restore replaced") {
  Place place;
  const std::string saved = place.path + "/saved.db";
  { REQUIRE(write(**try_open(place.db()), "/a", 100)); }
  REQUIRE(save_snapshot(place.db(), saved, {}));
  fs::copy_file(saved, place.db() + "-old");
  fs::remove(place.db());
  std::ofstream(place.db() + "-wal") << "newest writes";
  REQUIRE(restore_snapshot(saved, place.db()));
  CHECK_FALSE(fs::exists(place.db() + "-old-wal"));
  CHECK(fs::file_size(place.db() + "-wal-old") == 13);
}

TEST_CASE("store: a value that is not what was written is noticed, and named when the rest is saved") {
  Place place;
  {
    auto store = try_open(place.db());
    REQUIRE(store);
    for (int i = 0; i < 20; ++i) REQUIRE(write(**store, "/" + std::to_string(i), 1000 + static_cast<size_t>(i)));
    Transaction marked;
    marked.operations.push_back({Operation::Kind::kPut, "/marked", make_bytes("here is the value"), Operation::kAny});
    REQUIRE((*store)->commit(std::move(marked)));
  }
  std::ifstream in(place.db(), std::ios::binary);
  const std::string before((std::istreambuf_iterator<char>(in)), {});
  const size_t at = before.find("here is the value");
  REQUIRE(at != std::string::npos);
  std::fstream f(place.db(), std::ios::in | std::ios::out | std::ios::binary);
  f.seekp(static_cast<std::streamoff>(at));
  f.put('h' ^ 4).flush();  // one bit is put right
  {
    auto store = try_open(place.db());
    REQUIRE(store);
    CHECK(*(*store)->get("/marked")->value == "here is the value");
    CHECK(save_snapshot(place.db(), place.path + "/with-a-bit.db", {}));
  }
  f.seekp(static_cast<std::streamoff>(at));
  f.put('t');  // one letter: SQLite sees nothing
  f.close();
  {
    auto store = try_open(place.db());
    REQUIRE(store);
    auto all = (*store)->read("/");
    REQUIRE(all);
    for (const Value& value : all->values) CHECK((value.value == nullptr) == (value.key == "/marked"));
    CHECK((*store)->get("/marked").error().message.find("/marked") != std::string::npos);
    CHECK((*store)->get("/7"));
  }
  const std::string saved = place.path + "/saved.db";
  CHECK_FALSE(save_snapshot(place.db(), saved, {}));
  auto salvaged = salvage_store(place.db(), saved, {}, [](std::string_view, std::string_view) { return true; });
  REQUIRE(salvaged);
  CHECK(salvaged->lost == std::vector<std::string>{"/marked"});
  CHECK(salvaged->saved.objects == 20);
}

TEST_CASE("store: a page of a large value that was lost, with the checksum on it, is noticed") {
  Place place;
  const std::string end = "this is how it ends";
  {
    auto store = try_open(place.db());
    REQUIRE(store);
    Transaction t;
    t.operations.push_back(
        {Operation::Kind::kPut, "/large", make_bytes(std::string(10'000, 'x') + end), Operation::kAny});
    REQUIRE((*store)->commit(std::move(t)));
  }
  std::ifstream in(place.db(), std::ios::binary);
  const std::string before((std::istreambuf_iterator<char>(in)), {});
  const size_t at = before.find(end);
  REQUIRE(at != std::string::npos);
  std::fstream f(place.db(), std::ios::in | std::ios::out | std::ios::binary);
  f.seekp(static_cast<std::streamoff>(at / 4096 * 4096));
  f << std::string(4096, '\0');
  f.close();
  CHECK_FALSE(check_snapshot(place.db()));
  auto store = try_open(place.db());
  REQUIRE(store);
  CHECK_FALSE((*store)->get("/large"));
}

TEST_CASE("store: one of an earlier version, which has no checksums, goes on") {
  Place place;
  { REQUIRE(write(**try_open(place.db()), "/old", 100)); }
  {
    auto db = Database::open(place.db(), SQLITE_OPEN_READWRITE);
    REQUIRE(db);
    REQUIRE(
        db->run("ALTER TABLE log DROP COLUMN sum; UPDATE meta SET value=1 WHERE name='format';"
                "DELETE FROM meta WHERE name='closed'; INSERT INTO meta VALUES('bound', 1)"));
  }
  CHECK(check_snapshot(place.db()));
  auto unreadable =
      salvage_store(place.db(), place.path + "/saved.db", {}, [](std::string_view, std::string_view) { return false; });
  CHECK_FALSE(unreadable);
  auto store = try_open(place.db());
  REQUIRE(store);
  CHECK(*write(**store, "/new", 100) == 2);  // it had given out nothing else
  CHECK(count(**store) == 2);
}

TEST_CASE("store: what an earlier version had reserved for heartbeats is not given out again") {
  Place place;
  { REQUIRE(write(**try_open(place.db()), "/old", 100)); }
  {
    auto db = Database::open(place.db(), SQLITE_OPEN_READWRITE);
    REQUIRE(db->run("UPDATE meta SET value=1 WHERE name='format'; INSERT INTO meta VALUES('bound', 200000)"));
  }
  for (int i = 0; i < 2; ++i) {
    auto store = try_open(place.db());
    REQUIRE(store);
    CHECK((*store)->revision() == 200'000);
  }
  CHECK(*write(**try_open(place.db()), "/new", 100) == 200'001);
}

TEST_CASE("store: a snapshot of a running store carries files, and is refused when damaged") {
  Place place;
  auto store = try_open(place.db());
  REQUIRE(store);
  for (int i = 0; i < 50; ++i) REQUIRE(write(**store, "/" + std::to_string(i), 3000));
  const std::string snap = place.path + "/snap";
  auto info =
      save_snapshot(place.db(), snap, {{"tls/ca.crt", 0644, "certificate"}, {"token", 0600, std::string("a\0b", 3)}});
  REQUIRE(info);
  CHECK(info->objects == 50);
  CHECK(info->revision == (*store)->revision());
  auto files = attached_files(snap);
  REQUIRE(files);
  REQUIRE(files->size() == 2);
  CHECK((*files)[0].mode == 0644);
  CHECK((*files)[1].content == std::string("a\0b", 3));
  CHECK_FALSE(fs::exists(snap + ".tmp"));
  damage_page(snap, 12);
  CHECK_FALSE(check_snapshot(snap));
  // No room for it: nothing is left behind.
  CHECK_FALSE(save_snapshot(place.db(), "/dev/full/x", {}));
  store->reset();
  CHECK_FALSE(restore_snapshot(snap, place.db()));
  CHECK(count(**try_open(place.db())) == 50);
}
