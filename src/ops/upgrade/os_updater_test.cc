#include "ops/upgrade/os_updater.h"

#include <doctest/doctest.h>

#include <thread>

#include "lib/base/testing/temp_dir.h"
#include "lib/os/files.h"
#include "ops/upgrade/record.h"

namespace skerry::upgrade {
namespace {

// A host whose commands only write files. The file "next" has the version of its next boot.
struct TestOsHost : Clock {
  TestOsHost() {
    write("sync", "#!/bin/sh\n");
    write("next", "1");
    boot();
  }

  WallTime now() const override { return {}; }
  MonoTime mono() const override { return time; }

  void write(const char* name, const std::string& text) const {
    REQUIRE(os::write_file_atomic(dir / name, text, 0755, os::Durability::kProcess));
  }
  std::string read(const char* name) const { return os::read_file(dir / name).value_or(""); }
  std::string state() const { return updater->status().report.state; }

  void restart() {
    updater.emplace(host,
                    OsUpdater::Uplink{[](const Order&) { return Status(); },
                                      [this](const Order&, const OsStatus&) { return claim; }},
                    *this);
  }

  void boot() {
    write("running", read("next"));
    host.boot_id += "x";
    restart();
  }

  // Returns the new state, once the update command has ended.
  std::string step() {
    REQUIRE(updater->step(order));
    while (!lock_upgrades(dir.path())) std::this_thread::sleep_for(milliseconds(2));
    return state();
  }

  void run_to(const std::string& wanted) {
    for (int i = 0; i < 20 && state() != wanted; ++i, time += seconds(60)) {
      if (state() == "Rebooting") boot();
      step();
    }
    REQUIRE(state() == wanted);
  }

  test_support::TempDir dir;
  MonoTime time{};
  Health health{"", true, {{"uid", {"shop/till", true, true}}}};
  Status claim;
  Order order{"2", "id", true, true};
  OsHost host{.machine = {dir.path(), "", "", "", "", "", seconds(300), seconds(30), [] { return 1; },
                          [this](pid_t) { return health; }},
              .update_command = "echo $OS_UPDATE_VERSION >$D/next; printf i >>$D/actions",
              .version_command = "cat $D/running",
              .reboot_command = "printf r >>$D/actions",
              .environment = {"D=" + dir.path(), "PATH=" + dir.path() + ":/usr/bin:/bin"},
              .boot_id = "",
              .run_test_pod = [] { return Status(); }};
  std::optional<OsUpdater> updater;
};

TEST_CASE("os updater: a restart or a power cut in any state repeats no action") {
  for (const std::string state : {"Fetching", "Fetched", "Installing", "Installed", "Rebooting", "Verifying", "Done"})
    for (const bool loses_power : {false, true}) {
      INFO(state, loses_power);
      TestOsHost host;
      host.run_to(state);
      if (loses_power) host.boot();
      else host.restart();
      host.step();
      host.run_to("Done");
      CHECK(host.read("actions") == (loses_power && state.starts_with("Install") ? "i" : "ir"));
      CHECK(host.updater->status().version == "2");
      CHECK(!host.updater->status().is_unverified);
    }
}

TEST_CASE("os updater: an image may change Skerry by one minor version") {
  TestOsHost host;
  host.host.machine.build = "1.2.0 commit";
  host.host.machine.releases = "/updates";
  host.restart();
  REQUIRE(os::make_dirs(host.host.files_directory(), 0700));
  for (const char* refused : {"v1.4.0\n", "1.0.9", "latest"}) {
    host.write("os/files/skerry-version", refused);
    host.order.id = refused;
    CHECK(host.step() == "Fetching");
    CHECK(host.step() == "Failed");
  }
  host.write("os/files/skerry-version", "v1.3.5\r\n");
  host.order.id = "next";
  host.run_to("Done");
  CHECK(host.read("actions") == "ir");
}

TEST_CASE("os updater: a fallback is reported at any time, and causes no further reboot") {
  for (const char* state : {"Rebooting", "Verifying", "Done"}) {
    TestOsHost host;
    host.run_to(state);
    host.write("next", "1");
    host.boot();
    host.run_to("Returned");
    CHECK(host.step() == "Returned");
    CHECK(host.read("actions") == "ir");
  }
}

TEST_CASE_FIXTURE(TestOsHost, "os updater: an interrupted command is repeated in a new turn, three times at most") {
  for (const std::string expected : {"Interrupted", "Interrupted", "Failed"}) {
    order.go = true;
    run_to("Installing");
    write("os/result", "");
    boot();
    CHECK(step() == expected);
    CHECK(step() == expected);
    order.go = false;
    step();
  }
  CHECK(read("actions") == "iii");
}

TEST_CASE_FIXTURE(TestOsHost, "os updater: a pod that the update broke fails it, and a new attempt only checks again") {
  run_to("Installed");
  health.pods["uid"].ready = false;
  run_to("Unhealthy");
  CHECK(updater->status().is_unverified);
  order.id = "second";
  CHECK(step() == "Verifying");
  run_to("Unhealthy");
  health.pods["uid"].ready = true;
  order.id = "third";
  run_to("Done");
  CHECK(read("actions") == "ir");
}

TEST_CASE_FIXTURE(TestOsHost, "os updater: the next version must repair the pod that an update broke") {
  run_to("Installed");
  health.pods["uid"].ready = false;
  run_to("Unhealthy");
  order = {"3", "second", true, true};
  run_to("Fetched");
  restart();
  step();
  CHECK(updater->status().is_unverified);
  run_to("Unhealthy");
  health.pods["uid"].ready = true;
  order.id = "third";
  run_to("Done");

  health.pods["uid"].ready = false;  // No update has caused this.
  order = {"4", "fourth", true, true};
  run_to("Fetched");
  CHECK(!updater->status().is_unverified);
  run_to("Done");
}

TEST_CASE_FIXTURE(TestOsHost, "os updater: a version that boots after the plan has moved on is unverified") {
  order.reboot = false;
  run_to("Installed");
  for (const char* version : {"3", "4"}) {
    order = {version, version};
    CHECK(step() == "Fetching");
  }
  boot();
  step();
  CHECK(updater->status().version == "2");
  CHECK(updater->status().is_unverified);
}

TEST_CASE_FIXTURE(TestOsHost, "os updater: an installed version stays unverified after a later command has failed") {
  order.reboot = false;
  run_to("Installed");
  host.update_command = "false";
  restart();
  order = {"3", "second", true};
  run_to("Failed");
  order = {"4", "third"};
  CHECK(step() == "Fetching");
  boot();
  step();
  CHECK(updater->status().version == "2");
  CHECK(updater->status().is_unverified);
}

TEST_CASE_FIXTURE(TestOsHost, "os updater: an update that breaks the pod network fails") {
  health.has_pod_network = true;
  run_to("Installed");
  health.has_pod_network = false;
  health.network_fault = "no bridge";
  run_to("Unhealthy");
  CHECK(updater->status().report.message == "the pod network has a fault: no bridge");
}

TEST_CASE_FIXTURE(TestOsHost, "os updater: a download is repeated if its source or its signers change") {
  order.go = false;
  run_to("Fetched");
  host.machine.releases = "/updates";
  host.machine.signers_file = dir / "signers";
  for (const char* signers : {"one key", "another key"}) {
    write("signers", signers);
    restart();
    CHECK(step() == "Fetching");
    CHECK(step() == "Fetched");
    restart();
    CHECK(step() == "Fetched");
  }
}

TEST_CASE_FIXTURE(TestOsHost, "os updater: an update without a network fails, and the fallback names that cause") {
  health.has_default_route = true;
  run_to("Installed");
  health.has_default_route = false;
  run_to("Unhealthy");
  write("next", "1");
  boot();
  run_to("Returned");
  CHECK(updater->status().report.message.ends_with("no default route any more"));
}

TEST_CASE_FIXTURE(TestOsHost, "os updater: a test pod that has never run on this host does not count") {
  host.run_test_pod = [] { return Status(internal_error("no sleep")); };
  restart();
  run_to("Done");
}

TEST_CASE_FIXTURE(TestOsHost, "os updater: a host that does not reboot fails") {
  run_to("Rebooting");
  restart();
  CHECK(step() == "Rebooting");
  time += std::chrono::minutes(15);
  CHECK(step() == "Failed");
  host.reboot_command = "echo inhibited; exit 1";
  order.id = "second";
  restart();
  step();
  run_to("Failed");
  CHECK(updater->status().report.message == "os-reboot-command ended with 1: inhibited");
}

TEST_CASE_FIXTURE(TestOsHost,
                  "os updater: nothing runs for an earlier version, a withdrawn order or during an upgrade") {
  for (const char* version : {"0.9", "1", "_2"}) {
    order.version = version;
    CHECK(step().empty());
  }
  order.version = "2";
  run_to("Fetched");
  claim = Error(Reason::kConflict, "withdrawn");
  CHECK(!updater->step(order));
  claim = {};
  REQUIRE(write_record(dir.path(), {.phase = Phase::kTrying}));
  CHECK(!updater->step(order));
  CHECK(state() == "Fetched");
}

TEST_CASE_FIXTURE(TestOsHost, "os updater: a host without a version command keeps the label in its record") {
  host.version_command.clear();
  restart();
  run_to("Rebooting");
  CHECK(updater->status().version.empty());
  run_to("Done");
  restart();
  CHECK(updater->status().version == "2");
  REQUIRE(os::remove_file(dir / "os/record.json"));
  restart();
  order.version = "1";
  CHECK(step() == "Fetching");
}

}  // namespace
}  // namespace skerry::upgrade
