#include <doctest/doctest.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <filesystem>
#include <map>
#include <random>
#include <thread>

#include "lib/sqlite/sqlite.h"
#include "store/store/free_pages.h"
#include "store/store/revision_mark.h"
#include "store/store/snapshots.h"
#include "store/store/sqlite_store.h"

using namespace skerry;
using namespace skerry::store;

namespace {

struct Folder {
  std::string path;
  Folder() {
    char name[] = "/tmp/skerry-store-XXXXXX";
    path = mkdtemp(name);
  }
  ~Folder() { std::filesystem::remove_all(path); }
  std::string file() const { return path + "/state.db"; }
};

SystemClock g_clock;

struct LaterClock final : Clock {
  std::atomic<std::chrono::minutes> later{std::chrono::minutes(0)};
  WallTime now() const override { return g_clock.now() + later.load(); }
  MonoTime mono() const override { return g_clock.mono() + later.load(); }
};

std::unique_ptr<Store> open_at(const std::string& path, int64_t volatile_room = kVolatileRoom) {
  SqliteOptions options;
  options.path = path;
  options.volatile_room = volatile_room;
  auto opened = open_sqlite_store(options, g_clock);
  REQUIRE_MESSAGE(opened, (opened ? "" : opened.error().message));
  return std::move(*opened);
}

Transaction put(std::string key, std::string value, int64_t expected = Operation::kAny, bool is_volatile = false) {
  Transaction t;
  t.operations.push_back({Operation::Kind::kPut, std::move(key), make_bytes(std::move(value)), expected});
  t.is_volatile = is_volatile;
  return t;
}
Transaction del(std::string key, int64_t expected = Operation::kAny) {
  Transaction t;
  t.operations.push_back({Operation::Kind::kDelete, std::move(key), nullptr, expected});
  return t;
}

using Model = std::map<std::string, std::pair<int64_t, std::string>>;
Model contents(Store& store, int64_t at = 0, size_t limit = 0) {
  Model m;
  std::string after;
  while (true) {
    auto page = store.read("/", after, limit, at);
    REQUIRE(page);
    for (auto& v : page->values) m[v.key] = {v.revision, *v.value};
    if (!page->more) return m;
    after = page->values.back().key;
  }
}

}  // namespace

TEST_CASE("store: a second process is kept out") {
  Folder folder;
  auto store = open_at(folder.file());
  SqliteOptions options;
  options.path = folder.file();
  CHECK(open_sqlite_store(options, g_clock).error().is(Reason::kServiceUnavailable));
}

TEST_CASE("store: kill -9 loses nothing acknowledged and never reuses a revision") {
  Folder folder;
  int pipe_fds[2];
  REQUIRE(pipe(pipe_fds) == 0);
  pid_t child = fork();
  if (child == 0) {
    close(pipe_fds[0]);
    SqliteOptions options;
    options.path = folder.file();
    auto opened = open_sqlite_store(options, g_clock);
    if (!opened) _exit(1);
    std::vector<std::thread> threads;
    for (int t = 0; t < 8; ++t)
      threads.emplace_back([&, t] {
        for (int i = 0;; ++i) {
          bool is_volatile = i % 10 == 9;
          auto r = (*opened)->commit(put("/w" + std::to_string(t) + "/" + std::to_string(i), "v", 0, is_volatile));
          if (!r) _exit(2);
          int64_t line[4] = {t, i, *r, is_volatile};
          if (write(pipe_fds[1], line, sizeof line) != sizeof line) _exit(3);
        }
      });
    for (auto& t : threads) t.join();
    _exit(0);
  }
  close(pipe_fds[1]);
  std::vector<std::array<int64_t, 4>> acknowledged;
  std::array<int64_t, 4> line;
  while (acknowledged.size() < 3000 && read(pipe_fds[0], line.data(), sizeof line) == sizeof line)
    acknowledged.push_back(line);
  kill(child, SIGKILL);
  while (read(pipe_fds[0], line.data(), sizeof line) == sizeof line) acknowledged.push_back(line);
  waitpid(child, nullptr, 0);
  close(pipe_fds[0]);
  auto store = open_at(folder.file());
  auto found = contents(*store);
  int64_t highest = 0;
  for (auto& a : acknowledged) {
    highest = std::max(highest, a[2]);
    if (a[3] != 0) continue;
    auto it = found.find("/w" + std::to_string(a[0]) + "/" + std::to_string(a[1]));
    REQUIRE(it != found.end());
    CHECK(it->second.first == a[2]);
  }
  CHECK(store->revision() >= highest);
  CHECK(*store->commit(put("/x", "y")) > highest);
}

TEST_CASE("store: snapshot and restore; a damaged snapshot changes nothing") {
  Folder folder;
  auto store = open_at(folder.file());
  for (int i = 0; i < 100; ++i) REQUIRE(store->commit(put("/" + std::to_string(i), "v" + std::to_string(i))));
  REQUIRE(store->commit(put("/5", "volatile", Operation::kAny, true)));
  REQUIRE(store->snapshot(folder.path + "/snap"));
  auto before = contents(*store);
  REQUIRE(store->commit(put("/later", "x")));
  int64_t last = store->revision();
  CHECK(restore_snapshot(folder.path + "/snap", folder.file()).error().is(Reason::kServiceUnavailable));
  store.reset();
  std::filesystem::copy_file(folder.path + "/snap", folder.path + "/bad");
  std::filesystem::resize_file(folder.path + "/bad", 5000);
  CHECK(!restore_snapshot(folder.path + "/bad", folder.file()));
  CHECK(!restore_snapshot(folder.path + "/missing", folder.file()));
  store = open_at(folder.file());
  CHECK(contents(*store).count("/later") == 1);
  store.reset();
  REQUIRE(restore_snapshot(folder.path + "/snap", folder.file()));
  store = open_at(folder.file());
  CHECK(contents(*store) == before);
  CHECK(store->revision() > last);
  CHECK(store->changes_since(last, "/", 10).error().is(Reason::kExpired));
}

TEST_CASE("store: a full disk is ServiceUnavailable, loses nothing and recovers") {
  Folder folder;
  // A file size limit stands for the full disk.
  pid_t child = fork();
  if (child == 0) {
    SqliteOptions options;
    options.path = folder.file();
    auto opened = open_sqlite_store(options, g_clock);
    if (!opened) _exit(1);
    Store& store = **opened;
    signal(SIGXFSZ, SIG_IGN);
    struct rlimit limit;
    getrlimit(RLIMIT_FSIZE, &limit);
    struct rlimit small = limit;
    small.rlim_cur = 300'000;
    setrlimit(RLIMIT_FSIZE, &small);
    int written = 0;
    Error error;
    for (; written < 1000; ++written) {
      auto r = store.commit(put("/" + std::to_string(written), std::string(2000, 'x')));
      if (!r) {
        error = r.error();
        break;
      }
    }
    if (!error.is(Reason::kServiceUnavailable)) _exit(2);
    if (store.commit(put("/again", std::string(2000, 'x')))) _exit(3);
    setrlimit(RLIMIT_FSIZE, &limit);
    if (!store.commit(put("/after", std::string(2000, 'x')))) _exit(4);
    auto page = store.read("/", "", 0, 0);
    if (!page || page->values.size() != static_cast<size_t>(written) + 1) _exit(5);
    _exit(0);
  }
  int status = 0;
  waitpid(child, &status, 0);
  CHECK(WIFEXITED(status));
  CHECK(WEXITSTATUS(status) == 0);
}

TEST_CASE("store: whoever writes without end fills no disk; who is behind reads anew; free space is given back") {
  Folder folder;
  LaterClock clock;
  SqliteOptions options;
  options.path = folder.file();
  options.history_bytes = 4 << 20;
  auto store = std::move(*open_sqlite_store(options, clock));
  const int64_t begin = *store->commit(put("/small", "x"));
  for (int i = 0; i < 200; ++i)
    REQUIRE(store->commit(put("/large", std::string(500'000, static_cast<char>('a' + i % 26)))));
  // 100 MB were written: a value, the history, what was freed of it, and SQLite's log.
  CHECK(store->stats().bytes_on_disk < 20 << 20);
  CHECK(store->changes_since(begin, "/", 10).error().is(Reason::kExpired));
  CHECK(store->read("/", "", 0, begin).error().is(Reason::kExpired));
  CHECK(store->changes_since(store->revision() - 2, "/", 10)->size() == 2);

  for (int i = 0; i < 100; ++i) REQUIRE(store->commit(put("/" + std::to_string(i), std::string(500'000, 'x'))));
  CHECK(store->stats().bytes_on_disk > 50 << 20);
  for (int i = 0; i < 100; ++i) REQUIRE(store->commit(del("/" + std::to_string(i))));
  // Looked at once a minute, and not again for an hour.
  clock.later = std::chrono::minutes(2);
  REQUIRE(store->commit(put("/small", "y")));
  REQUIRE(store->flush());
  CHECK(store->stats().bytes_on_disk < 20 << 20);
  CHECK(contents(*store).size() == 2);

  // What was given back is used again.
  CHECK(check_snapshot(folder.file()));
  for (int i = 0; i < 100; ++i) REQUIRE(store->commit(put("/" + std::to_string(i), std::string(500'000, 'y'))));
  store.reset();
  CHECK(check_snapshot(folder.file()));
  store = std::move(*open_sqlite_store(options, clock));
  CHECK(contents(*store).size() == 102);
  CHECK(*store->get("/99")->value == std::string(500'000, 'y'));
}

TEST_CASE("store: no hole is made where the list of free pages is not what SQLite says") {
  Folder folder;
  {
    auto store = open_at(folder.file());
    for (int i = 0; i < 20; ++i) REQUIRE(store->commit(put("/" + std::to_string(i), std::string(100'000, 'x'))));
    int64_t last = 0;
    for (int i = 0; i < 20; ++i) last = *store->commit(del("/" + std::to_string(i)));
    REQUIRE(store->compact(last));
  }
  int64_t free = 0;
  {
    auto db = Database::open(folder.file(), SQLITE_OPEN_READONLY);
    free = *db->number("PRAGMA freelist_count");
  }
  REQUIRE(free > 100);
  FreePages file;
  REQUIRE(file.open(folder.file()));
  const int64_t before = file.bytes_taken();
  CHECK(!file.give_back(free - 1));
  CHECK(file.bytes_taken() == before);
  CHECK(file.give_back(free));
  CHECK(file.bytes_taken() < before - 100 * 4096);
  CHECK(check_snapshot(folder.file()));
}
