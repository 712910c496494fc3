#include "node/sync/node_state.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string_view>

#include "lib/sqlite/sqlite.h"
#include "node/sync/mirror_store.h"
#include "node/sync/test_server.h"

namespace skerry::agent {
namespace {

struct StateFixture {
  // Counts rows through a second connection, which sees only what is committed.
  int64_t committed(const std::string& where = "1") { return *db.number("SELECT count(*) FROM object WHERE " + where); }

  TestFolder folder;
  const std::string path = folder.path + "/mirror.db";
  SystemClock clock;
  Executor executor{1, clock};
  std::unique_ptr<MirrorStore> file = *MirrorStore::open(path, executor);
  NodeState state{*file};
  store::Database db = *store::Database::open(path, SQLITE_OPEN_READWRITE);
};

TEST_CASE_FIXTURE(StateFixture, "node state: all writes survive a restart and are listed by prefix in key order") {
  state.put("event/2", "");
  state.put_deferred("event/1", "one");
  state.put("token/1", "other");
  state.put("event/3", "three");
  state.flush();
  state.erase("event/3");
  CHECK_FALSE(state.get("event/3"));
  state.put_deferred("event/4", "four");
  file.reset();
  file = *MirrorStore::open(path, executor);
  const NodeState reopened(*file);
  CHECK(reopened.list("event/") == NodeState::Entries{{"event/1", "one"}, {"event/2", ""}, {"event/4", "four"}});
  CHECK(reopened.get("token/1") == "other");
}

TEST_CASE_FIXTURE(StateFixture, "node state: a deferred write is committed with the next ordinary write") {
  state.put_deferred("event/1", "one");
  CHECK(state.get("event/1") == "one");
  CHECK(committed() == 0);
  CHECK(file->changes() == 0);
  SUBCASE("of the state") { state.put("token/1", "two"); }
  SUBCASE("of the mirror") { file->put("pods", "ns/a", make_bytes("{}")); }
  REQUIRE(eventually([&] { return committed() > 0; }));
  CHECK(committed() == 2);
}

TEST_CASE_FIXTURE(StateFixture, "node state: a failed commit writes nothing and loses nothing") {
  executor.stop();
  REQUIRE(
      db.run("CREATE TRIGGER fault BEFORE INSERT ON object WHEN new.key='token/2'"
             " BEGIN SELECT RAISE(ABORT, 'injected fault'); END"));
  state.put("token/1", "one");
  state.put("token/2", "old");
  CHECK_FALSE(state.sync());
  CHECK(committed() == 0);
  CHECK(state.get("token/1") == "one");
  state.put("token/2", "new");
  REQUIRE(db.run("DROP TRIGGER fault"));
  CHECK(state.sync());
  CHECK(committed() == 2);
  CHECK(state.get("token/2") == "new");
}

TEST_CASE_FIXTURE(StateFixture, "node state: rows have the format that earlier releases read and write") {
  state.put(state_keys::kCluster, "A 7");
  state.flush();
  CHECK(committed("collection='note' AND key='cluster' AND value=x'412037'") == 1);
  CHECK(*db.number("SELECT sum FROM sum WHERE collection='note' AND key='cluster'") == 0x3216055106ba581e);
  REQUIRE(db.run("INSERT INTO object VALUES('note', 'status/uid', x'7b7d')"));
  CHECK(state.list(state_keys::kPodStatuses) == NodeState::Entries{{"status/uid", "{}"}});
}

TEST_CASE("node state: no key space is a prefix of another") {
  for (const std::string_view space : state_keys::kAll) {
    CAPTURE(space);
    CHECK(std::ranges::count_if(state_keys::kAll, [&](const char* other) { return space.starts_with(other); }) == 1);
  }
}

}  // namespace
}  // namespace skerry::agent
