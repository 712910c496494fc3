#include "node/volumes/storage.h"

#include <doctest/doctest.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include "lib/base/strings.h"
#include "lib/base/testing/unreadable.h"
#include "lib/os/tools.h"
#include "node/common/files.h"
#include "node/sync/test_server.h"
#include "node/volumes/disk_file.h"
#include "node/volumes/formatting.h"
#include "node/volumes/fs_group.h"
#include "node/volumes/mounting.h"
#include "node/volumes/synchronous.h"
#include "node/volumes/uses.h"

using namespace skerry;
using namespace skerry::agent;

namespace {

struct NotingDriver final : VolumeDriver {
  Result<ReadyVolume> set_up(const VolumeUse& use) override {
    eventually([&] { return !hangs; });
    *calls.lock() += "+" + use.pod_uid;
    return ReadyVolume{"/there"};
  }
  Status expand(const VolumeUse&, int64_t) override { return {}; }
  Status tear_down(const VolumeUse& use, bool last) override {
    *calls.lock() += "-" + use.pod_uid + (last ? "!" : "");
    return {};
  }
  std::atomic<bool> hangs = false;
  Guarded<std::string> calls;
};

struct DrivingLife : TestLife {
  DrivingLife(const TestFolder& folder, TestServer& s)
      : TestLife(folder, s), volumes({folder.path, state, events, disk_work, [](auto&) {}, [](auto&) {}}) {
    volumes.add_driver("near", near);
    volumes.add_driver("far", far, 1);
  }
  ~DrivingLife() { end(); }
  bool has(const char* pod, const char* kind) {
    Json record = {{"name", "v"}, {"kind", kind}};
    record["pod"]["metadata"]["uid"] = pod;
    record["volume"]["metadata"]["uid"] = kind;
    return volumes.want(use_from(record)).has_value();
  }
  client::EventRecorder events{server, uplink_work, "test"};
  NotingDriver near, far;
  DrivenVolumes volumes;
};

}  // namespace

TEST_CASE("volumes: a driver that hangs holds up nobody, and the next life tears down what this one set up") {
  TestFolder folder;
  TestServer server;
  {
    DrivingLife life(folder, server);
    life.far.hangs = true;
    CHECK(!life.has("x", "far"));
    CHECK(eventually([&] { return life.has("a", "near") && life.has("b", "near"); }));
    CHECK(!life.has("x", "far"));
    CHECK(*life.near.calls.lock() == "+a+b");
    life.far.hangs = false;
  }
  DrivingLife life(folder, server);
  life.volumes.retain({"b", "x"});
  CHECK(eventually([&] { return life.volumes.uses("near").size() == 1; }));
  CHECK(eventually([&] { return life.volumes.release("b"); }));
  CHECK(*life.near.calls.lock() == "-a-b!");
}

TEST_CASE("volumes: a pod gets no volume that is another claim's, and no ephemeral claim that is not its own") {
  Json claim = test_object("PersistentVolumeClaim", "ns", "p-v", {{"volumeName", "pv"}})->json();
  claim["status"]["phase"] = "Bound";
  Json spec = Json::parse(R"({"capacity":{},"claimRef":{"name":"p-v","uid":"uid-p-v"},"nfs":{"readOnly":true}})");
  const auto use = [&](const char* volume) {
    return use_of(test_object("Pod", "ns", "p")->json(), Json::parse(volume), [&](const Reference& r) {
      return r.name == "pv" ? test_object("PersistentVolume", "", "pv", spec) : api::Object::from_json(claim);
    });
  };
  const char* by_claim = R"({"name":"v","persistentVolumeClaim":{"claimName":"p-v"}})";
  CHECK(use(by_claim)->kind == "nfs");
  CHECK(use(by_claim)->read_only);
  CHECK(!use(R"({"name":"v","ephemeral":{}})"));
  spec["claimRef"]["uid"] = "earlier";
  CHECK(!use(by_claim));
}

TEST_CASE("volumes: a device whose superblock blkid rejects is not formatted") {
  TestFolder folder;
  TestServer server;
  TestLife life(folder, server);
  const std::string device = folder.path + "/device", content = "XFSB" + std::string(4 << 20, '\0');
  REQUIRE(write_file_atomic(device, content, 0600));
  VolumeUse use;
  use.directory = folder.path + "/mounted";
  const Result<ReadyVolume> refused = use_device(device, use, life.state);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message.contains("it has the signature of XFS"));
  CHECK((os::read_file(device, 8 << 20).value() == content));

  use.read_only = true;  // So a blank device is reported, and not formatted.
  const std::string zeros(4 << 20, '\0'), wiped_lvm = std::string(512, '\0') + "LABELONE" + zeros;
  for (const std::string& blank : {zeros, wiped_lvm}) {
    REQUIRE(write_file_atomic(device, blank, 0600));
    CHECK(use_device(device, use, life.state).error().message.starts_with("cannot mount unformatted disk"));
  }
}

TEST_CASE("volumes: the LUN of an inline volume is formatted only once") {
  TestFolder folder;
  TestServer server;
  TestLife life(folder, server);
  const std::string device = folder.path + "/device";
  REQUIRE(write_file_atomic(device, std::string(4 << 20, '\0'), 0600));
  VolumeUse use{.pod_uid = "first", .source = json::object_of("iqn", "iqn.2027-01.example:disk", "lun", 1)};
  record_device(use, life.state);
  use.pod_uid = "second";
  const Status refused = format_device(device, "ext4", use, life.state);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message.starts_with("will not format LUN 1 of iqn.2027-01.example:disk"));
  CHECK(content_of_device(device, use).value().empty());

  use.source["lun"] = 2;
  CHECK(format_device(device, "ext4", use, life.state));
  CHECK(content_of_device(device, use).value() == "ext4");
}

TEST_CASE("volumes: a synchronous volume whose file cannot be examined does not count as dead") {
  TestFolder folder;
  const std::string file = folder.path + "/volume.device";
  CHECK_FALSE(refresh_device_file(file).value());
  REQUIRE(write_file_atomic(file, "", 0600));
  CHECK(refresh_device_file(file).value());
  const test_support::Unreadable fault(file);
  CHECK_FALSE(refresh_device_file(file).has_value());
}

TEST_CASE("volumes: a disk file without its superblock is not resized, and its own tool repairs it") {
  TestFolder folder;
  const std::string file = folder.path + "/pvc-1.img";
  for (const std::string type : {"xfs", "ext4"}) {
    CAPTURE(type);
    REQUIRE(write_file_atomic(file, "", 0600));
    std::filesystem::resize_file(file, 320 << 20);
    REQUIRE(os::run_tool({"mkfs." + type, "-q", "-b", type == "xfs" ? "size=4096" : "4096", file}));
    REQUIRE(os::run_tool({"dd", "if=/dev/zero", "of=" + file, "bs=4096", "count=1", "conv=notrunc"}));
    CHECK_FALSE(grows_offline(file, 320 << 20));
    CHECK(repair_disk_file(file, Repair::kForced));
    CHECK(os::ask_tool({"blkid", "-p", "-o", "value", "-s", "TYPE", file}).value().output.starts_with(type));
  }
}

TEST_CASE("volumes: fsGroup follows no link, and OnRootMismatch trusts the root") {
  TestFolder folder;
  const std::string root = folder.path + "/v", inside = root + "/d/f", outside = folder.path + "/f";
  const auto mode = [](const std::string& path) {
    return static_cast<int>(std::filesystem::status(path).permissions());
  };
  REQUIRE(make_directories(root + "/d", 0700));
  for (const std::string& file : {inside, outside}) REQUIRE(write_file_atomic(file, "", 0600));
  std::filesystem::create_symlink(outside, root + "/file");
  std::filesystem::create_symlink(folder.path, root + "/folder");
  CHECK(give_to_group(root, getgid(), "OnRootMismatch"));
  CHECK(std::tuple(mode(root + "/d"), mode(inside), mode(outside)) == std::tuple(02770, 0660, 0600));
  ::chmod(inside.c_str(), 0600);
  CHECK((give_to_group(root, getgid(), "OnRootMismatch") && mode(inside) == 0600));
  CHECK((give_to_group(root, getgid(), "Always") && mode(inside) == 0660));
}

TEST_CASE("volumes: a disk file is large enough for ext4, and no larger than its disk") {
  const std::pair<int64_t, int64_t> cases[] = {
      {1, 16}, {100'000'000, 96}, {128 << 20, 128}, {129 << 20, 136}, {INT64_MAX, 1024}};
  for (const auto& c : cases) CHECK(disk_file_size(c.first, 1 << 30) == c.second << 20);
}

TEST_CASE("volumes: a claim waits until its volume has all that it was given") {
  const Json claim = Json::parse(R"({"status":{"capacity":{"storage":"2"},"allocatedResources":{"storage":"4"},
      "conditions":[{"type":"FileSystemResizePending"}]}})");
  CHECK(grown_claim(claim, api::Quantity::units(1)) == claim);
  CHECK(grown_claim(claim, api::Quantity::units(3))["status"].contains("conditions"));
  CHECK(!grown_claim(claim, api::Quantity::units(4))["status"].contains("conditions"));
}

TEST_CASE("volumes: of mount options the last one counts") {
  const MountOptions options = parse_mount_options({"ro,noexec", "commit=9", "", "rw,defaults,discard"});
  CHECK(options.flags == MS_NOEXEC);
  CHECK(options.data == "commit=9,discard");
  CHECK(parse_mount_options({"X-mount.subdir=db", "X-note", "X-mount.mkdir"}).data == "X-mount.subdir=db");
  CHECK(use_directory("/data", {.mount_options = {"X-mount.subdir=db"}}).error().is(Reason::kInvalid));
  CHECK(parse_mount_options({"nofail,noauto", "x-systemd.device-timeout=5", "nouser,_netdev,user_xattr"}).data ==
        "user_xattr");
}

TEST_CASE("volumes: no field of an NFS or iSCSI volume becomes an option or a path") {
  const auto nfs = [](const char* server) {
    return nfs_mount_command({.source = {{"server", server}, {"path", "/e"}, {"readOnly", true}}, .directory = "/d"});
  };
  const auto iscsi = [](const char* field, const char* value) {
    Json source = {{"iqn", "iqn.2001-04.example:a"}, {"targetPortal", "nas"}};
    source[field] = value;
    return iscsi_disk_of(source);
  };
  CHECK(join(*nfs("fd00::1"), " ") == "mount.nfs [fd00::1]:/e /d -o ro,fg,retry=0");
  CHECK(iscsi("targetPortal", "[fd00::1]")->portals[0] == "[fd00::1]:3260");
  for (const char* bad : {"-o", "a,b", "a/../b", "a\nb", "a b"}) {
    CHECK(!nfs(bad));
    for (const char* field : {"iqn", "targetPortal", "iscsiInterface", "initiatorName"}) CHECK(!iscsi(field, bad));
  }
}
