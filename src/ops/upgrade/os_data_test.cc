#include "ops/upgrade/os_data.h"

#include <doctest/doctest.h>

#include "lib/base/testing/temp_dir.h"
#include "lib/base/testing/unreadable.h"
#include "lib/os/files.h"
#include "ops/upgrade/os_record.h"
#include "ops/upgrade/os_status.h"
#include "ops/upgrade/record.h"
#include "ops/upgrade/trial.h"

namespace skerry::upgrade {
namespace {

TEST_CASE("upgrade: an unreadable record stops the start only while a rollback may be unfinished") {
  const test_support::TempDir dir;
  Machine machine;
  machine.dir = dir.path();
  REQUIRE(write_record(dir.path(), {.phase = Phase::kRestoring}));
  const test_support::Unreadable fault(dir / "record.json");
  CHECK(carry_on(machine, {}).value() == Sequel::kServe);
  REQUIRE(os::make_dirs(dir / "saved"));
  CHECK_FALSE(carry_on(machine, {}));
}

TEST_CASE("os data: the old Skerry finds the copy after a fallback") {
  const test_support::TempDir dir;
  const WallTime booted = WallTime() + std::chrono::hours(1000);
  OsHost host;
  host.boot_id = "second";
  host.machine.dir = dir.path();
  host.machine.build = "1.1.0 new";
  host.machine.running = [] { return 0; };
  host.machine.save_data = [](const std::string& to) { return os::make_dirs(to, 0700); };
  host.machine.examine_data = [](const std::string&) { return ServerData::kUnusable; };
  REQUIRE(write_os_record(
      host.directory(),
      {.report = {"id", os_state::kRebooting}, .to = "2", .boot_id = "first", .skerry_build = "1.0.0 old"}));
  REQUIRE(guard_data_in_os_update(host, booted));
  host.boot_id = "third";
  host.machine.build = "1.0.0 old";

  SUBCASE("although a later plan has replaced the record") {
    REQUIRE(write_os_record(host.directory(), {.report = {"next", kFetching}, .to = "3"}));
    REQUIRE(guard_data_in_os_update(host, booted));
    CHECK(read_record(dir.path()).value().message == os_fallback_message("2"));
    CHECK(os::exists(dir / "saved"));
  }
  SUBCASE("although the new one could not read its note at a second start") {
    OsHost updated = host;
    updated.machine.build = "1.1.0 new";
    REQUIRE(os::write_file_atomic(dir / "os/saved/state.db", "before the update"));
    const test_support::Unreadable fault(dir / "os/saved.json");
    CHECK_FALSE(guard_data_in_os_update(updated, booted));
    CHECK(os::exists(dir / "os/saved/state.db"));
  }
  SUBCASE("and keeps one that is too old to be restored") {
    CHECK(!guard_data_in_os_update(host, booted + std::chrono::hours(3)));
    CHECK(!read_record(dir.path()));
    CHECK(os::exists(dir / "os/saved"));
  }
}

}  // namespace
}  // namespace skerry::upgrade
