#include <doctest/doctest.h>

#include "lib/json/yaml.h"
#include "node/devices/assign.h"
#include "node/devices/cdi.h"
#include "node/devices/slice_sweeper.h"
#include "node/sync/test_server.h"

namespace skerry::agent {

TEST_CASE("devices: who gets which") {
  const struct {
    const char* what;
    std::vector<DeviceNeed> needs;
    std::string gets;
    DeviceAssignment before{};
    DeviceIds advice{};
  } cases[] = {
      {"each its own", {{"a", 2}, {"b", 1}}, "a12 b3 "},
      {"too many", {{"a", 2}, {"b", 2}}, "requested number of devices unavailable for r. Requested: 2, Available: 1"},
      {"those of an init container again", {{"a", 3, true}, {"b", 2}, {"c", 1}}, "a123 b12 c3 "},
      {"and before any advice", {{"a", 1, true}, {"b", 1}}, "a2 b2 ", {{"a", {"2"}}}, {"3"}},
      {"advice, as far as it is free", {{"a", 2}}, "a13 ", {}, {"3", "9"}},
      {"what it had, if that is still there", {{"a", 2}}, "a23 ", {{"a", {"2", "9"}}}, {"3"}},
  };
  for (const auto& c : cases) {
    const auto got =
        assign_devices("r", c.needs, {"1", "2", "3"}, c.before, [&](auto&, auto&, size_t) { return c.advice; });
    std::string text = got ? "" : got.error().message;
    for (const auto& [container, ids] : got ? *got : DeviceAssignment()) {
      text += container;
      for (const std::string& id : ids) text += id;
      text += " ";
    }
    CHECK_MESSAGE(text == c.gets, c.what);
  }
}

TEST_CASE("devices: CDI takes a specification's own edits once, and a device from the last directory") {
  const Json early = *json::parse_yaml(R"({kind: x.io/c, containerEdits: {hooks: [{hookName: poststop, path: /h}]},
      devices: [{name: 0, containerEdits: {env: [A=1=2]}}, {name: b}, {name: c, containerEdits: {env: [C=old]}}]})");
  const Json late =
      *json::parse_yaml("{kind: x.io/c, devices: [{name: c, containerEdits: {additionalGids: [0, 44]}}]}");
  runtime::ContainerConfig config;
  config.env = {{"A", "own"}};
  REQUIRE(inject_cdi_devices({{0, "e", early}, {1, "l", late}}, {"x.io/c=0", "x.io/c=b", "x.io/c=c"}, config));
  CHECK(config.env == decltype(config.env){{"A", "1=2"}});
  CHECK(config.hooks.size() == 1);
  CHECK(config.user.supplemental_groups == std::vector<int64_t>{44});
  CHECK(!inject_cdi_devices({{0, "e", early}, {0, "l", late}}, {"x.io/c=c"}, config));
  CHECK(!inject_cdi_devices({{0, "e", early}}, {"x.io/c=d"}, config));
}

TEST_CASE("devices: edits that cannot be made are refused") {
  for (const std::string edits :
       {"env: [A]", "deviceNodes: [path: dev]", "deviceNodes: [{path: /dev/x, permissions: a}]",
        "mounts: [{hostPath: /no/such, containerPath: /x}]", "mounts: [{hostPath: /, type: tmpfs}]",
        "hooks: [{hookName: never, path: /h}]", "hooks: [{hookName: poststop, path: h}]", "netDevices: [name: eth1]"}) {
    runtime::ContainerConfig config;
    CHECK_MESSAGE(!apply_cdi_edits(*json::parse_yaml(edits), config), edits);
  }
}

TEST_CASE("devices: the slices of a driver go when it stays away, also over a restart") {
  TestFolder folder;
  TestServer server;
  {
    TestLife life(folder, server);
    SliceSweeper sweeper(server, life.state, life.uplink_work, "node-1", std::chrono::hours(1));
    sweeper.came("x.io");
    sweeper.went("x.io");
    CHECK(sweeper.reconcile("x.io")->requeue_after.count() > 0);
    sweeper.came("x.io");
    CHECK(sweeper.reconcile("x.io")->requeue_after.count() == 0);
    CHECK(server.requests().empty());
  }
  TestLife life(folder, server);
  SliceSweeper sweeper(server, life.state, life.uplink_work, "node-1", milliseconds(1));
  sweeper.start();
  REQUIRE(eventually([&] { return !server.requests().empty(); }));
  CHECK(server.requests()[0].options.field_selector == "spec.nodeName=node-1,spec.driver=x.io");
}

}  // namespace skerry::agent
