#include "node/volumes/data_guard.h"

#include <doctest/doctest.h>

#include "lib/base/testing/unreadable.h"
#include "node/common/files.h"
#include "node/sync/test_read_fault.h"
#include "node/sync/test_server.h"

namespace skerry::agent::data_guard_test {
namespace {

struct GuardedLife : TestLife {
  GuardedLife(const TestFolder& folder, TestServer& uplink) : TestLife(folder, uplink) {}
  ~GuardedLife() { end(); }
  client::EventRecorder events{server, uplink_work, "test"};
  DataGuard guard{"node-1", *mirror, state, events, server, uplink_work};
};

}  // namespace

TEST_CASE("data guard: a note that cannot be read makes no lost volume a new one") {
  const TestFolder folder;
  TestServer server;
  GuardedLife life(folder, server);
  const std::string path = folder.path + "/volume", key = state_keys::kVolumesMade + path;
  VolumeUse use;
  use.claim = test_object("PersistentVolumeClaim", "default", "data")->json();
  use.volume = test_object("PersistentVolume", "", "pvc-1")->json();
  REQUIRE(life.guard.check_creation(use, path));
  life.state.put(key, "written");
  REQUIRE(life.state.sync());
  {
    const MirrorReadFault fault(folder.path + "/mirror.db");
    CHECK(life.guard.check_creation(use, path).error().is(Reason::kInternalError));
    CHECK_FALSE(life.guard.was_created_here(path));
    REQUIRE(make_directories(path, 0700));
    CHECK(life.guard.check_files(use, path, path, false).error().is(Reason::kInternalError));
  }
  CHECK(life.state.get(key) == "written");
  CHECK(life.guard.check_files(use, path, path, false).error().is(Reason::kGone));
  {
    REQUIRE(write_file_atomic(path + "/rows", "1", 0600));
    life.state.flush();
    const MirrorReadFault fault(folder.path + "/mirror.db");
    CHECK(life.guard.check_files(use, path, path, false));  // With its files, it does not need the note.
  }
}

TEST_CASE("data guard: a restore whose marker cannot be examined has not finished") {
  const TestFolder folder;
  TestServer server;
  GuardedLife life(folder, server);
  const std::string storage = folder.path + "/storage", path = storage + "/volume";
  VolumeUse use;
  use.claim = test_object("PersistentVolumeClaim", "default", "data")->json();
  REQUIRE(make_directories(storage, 0700));
  REQUIRE(life.guard.check_restore(use, path));
  REQUIRE(set_restore_stage(path, RestoreStage::kFilling));
  const test_support::Unreadable fault(storage);
  CHECK_FALSE(life.guard.check_restore(use, path));
}

}  // namespace skerry::agent::data_guard_test
