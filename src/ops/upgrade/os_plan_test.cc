#include "ops/upgrade/os_plan.h"

#include <doctest/doctest.h>

#include "ops/upgrade/release.h"
#include "ops/upgrade/turn.h"

namespace skerry::upgrade {
namespace {

const Order kOsFetch{"2", "id"}, kOsGo{"2", "id", true}, kOsReboot{"2", "id", true, true};

OsNode host_in(const std::string& name, const std::string& state = "", const Order& order = {},
               const std::string& version = "1") {
  return {.name = name,
          .server = name == "server",
          .order = order,
          .status = {version, version == "2" && state != "Done", {"id", state}}};
}

OsNode draining(OsNode node) {
  node.drain = {WallTime(), true, true};
  return node;
}

OsNode not_ready(OsNode node, int minutes = 0) {
  node.ready = false;
  node.in_state = std::chrono::minutes(minutes);
  return node;
}

OsNode unrecovered(OsNode node, int minutes) {
  node.worse_workload = "ReplicaSet shop/web";
  node.in_state = std::chrono::minutes(minutes);
  return node;
}

OsNode without_network(OsNode node) {
  node.workloads = Json::object();
  node.network_fault = "pod network: no bridge";
  return node;
}

OsNode excluded(OsNode node) {
  node.selected = false;
  return node;
}

TEST_CASE("os plan: a node that sleeps gets the order that wakes it, and does not count as updated") {
  OsNode spare = not_ready(host_in("spare"));
  spare.asleep = true;
  const OsSteps steps = plan_os_steps({"2", "id"}, {}, {spare}, [](const std::string&) { return std::string(); });
  CHECK(steps.orders == std::map<std::string, Order>{{"spare", kOsFetch}});
  CHECK(steps.upgraded == 0);
  CHECK(steps.message == "spare is asleep");
}

TEST_CASE("os plan: the next step") {
  const OsNode a = host_in("a", "Fetched", kOsFetch), server = host_in("server", "Fetched", kOsFetch);
  const OsNode installed = host_in("x", "Installed", kOsGo), rebooting = host_in("x", "Rebooting", kOsReboot);
  const OsNode done = draining(host_in("x", "Done", kOsReboot, "2"));
  const struct {
    std::string what;
    std::vector<OsNode> nodes;
    std::string state;
    std::map<std::string, Order> orders{};
    std::set<std::string> drained{};
    std::string not_now{}, needed{};
  } cases[] = {
      {"three fetch",
       {host_in("server"), host_in("x"), host_in("y"), host_in("z")},
       "Progressing",
       {{"x", kOsFetch}, {"y", kOsFetch}, {"z", kOsFetch}}},
      {"a server waits for an agent", {server, host_in("x", "Fetching", kOsFetch)}, "Progressing"},
      {"but not for one that is off", {server, not_ready(a)}, "Progressing", {{"server", kOsGo}}},
      {"or is needed", {server, a}, "Progressing", {{"server", kOsGo}}, {}, "", "a"},
      {"an older node gets no order", {{.name = "old", .configured = false}}, "Waiting"},
      {"a turn is kept", {a, host_in("x", "Fetched", kOsGo)}, "Progressing"},
      {"one installs at a time", {a, host_in("x", "Installing", kOsGo)}, "Progressing"},
      {"an interrupted turn ends", {a, host_in("x", "Interrupted", kOsGo)}, "Progressing", {{"x", kOsFetch}}},
      {"the cordon comes first", {a, installed}, "Progressing", {}, {"x"}},
      {"then the reboot", {a, draining(installed)}, "Progressing", {{"x", kOsReboot}}, {"x"}},
      {"a single node is not drained", {installed}, "Progressing", {{"x", kOsReboot}}},
      {"the window closes", {a, draining(installed)}, "Waiting", {{"x", kOsFetch}}, {}, "closed"},
      {"the node becomes needed", {a, draining(installed)}, "Waiting", {{"x", kOsFetch}}, {}, "", "x"},
      {"a rebooting node still looks Ready", {a, draining(rebooting)}, "Progressing", {}, {"x"}},
      {"it does not return", {a, not_ready(rebooting, 30)}, "Stopped"},
      {"and is excluded", {a, excluded(not_ready(rebooting, 30))}, "Progressing", {{"a", kOsGo}, {"x", {}}}},
      {"an excluded node may still return", {a, excluded(not_ready(rebooting, 29))}, "Progressing", {{"x", {}}}},
      {"and stays cordoned until then", {a, excluded(draining(rebooting))}, "Progressing", {{"x", {}}}, {"x"}},
      {"it must become Ready", {a, not_ready(done)}, "Progressing", {}, {"x"}},
      {"then the next one begins", {a, done}, "Progressing", {{"a", kOsGo}, {"x", {}}}},
      {"a fallback", {a, draining(host_in("x", "Returned", kOsReboot))}, "Stopped", {{"x", {}}}},
      {"an unhealthy node", {a, draining(host_in("x", "Unhealthy", kOsReboot, "2"))}, "Stopped", {{"x", {}}}, {"x"}},
      {"an unverified version comes first", {a, host_in("x", "", {}, "2")}, "Progressing", {{"x", kOsFetch}}},
      {"no downgrade", {host_in("x", "", {}, "10")}, "Complete"},
      {"a word sorts before a number", {host_in("x", "", {}, "latest")}, "Progressing", {{"x", kOsFetch}}},
      {"a prerelease", {host_in("x", "", {}, "2~rc1")}, "Progressing", {{"x", kOsFetch}}},
      {"one that sorts after its release", {host_in("x", "", {}, "2-rc1")}, "Stopped"},
      {"another spelling", {host_in("x", "", {}, "02")}, "Stopped"},
      {"a later patch", {host_in("x", "", {}, "2.1")}, "Complete"},
      {"evicted pods must be ready again", {a, unrecovered(done, 29)}, "Progressing", {{"x", kOsGo}}},
      {"also after the last node", {unrecovered(done, 30)}, "Stopped", {{"x", kOsGo}}},
      {"and the pod network must work", {a, without_network(done)}, "Progressing", {{"x", kOsGo}}},
  };
  for (const auto& c : cases) {
    INFO(c.what);
    const OsSteps steps = plan_os_steps({"2", "id", c.not_now}, {}, c.nodes,
                                        [&](const std::string& node) { return node == c.needed ? "needed" : ""; });
    CHECK(steps.state == c.state);
    CHECK(steps.orders == c.orders);
    CHECK(steps.drained == c.drained);
  }
}

TEST_CASE("os plan: an unhealthy node takes the next version first, and stays cordoned") {
  const Order fetch{"3", "id"};
  const OsSteps steps =
      plan_os_steps({"3", "id"}, {}, {host_in("a", "Fetched", fetch), draining(host_in("x", "Fetched", fetch, "2"))},
                    [](const std::string&) { return ""; });
  CHECK(steps.orders == std::map<std::string, Order>{{"x", {"3", "id", true}}});
  CHECK(steps.drained == std::set<std::string>{"x"});
}

TEST_CASE("os plan: an OS order is no order to upgrade Skerry") {
  const Json node = patch_for(kOsReboot, kOsOrderAnnotation);
  CHECK(os_node(node).order == kOsReboot);
  CHECK(order_in(node) == Order{});
}

TEST_CASE("turn: a node has it for an upgrade or an OS update, until it is done or lost") {
  for (const char* annotation : {kOrderAnnotation, kOsOrderAnnotation}) {
    CHECK(upgrade_turn_of(patch_for(kOsFetch, annotation), {}).empty());
    Json node = patch_for(kOsGo, annotation);
    CHECK(!upgrade_turn_of(node, {}).empty());
    CHECK(upgrade_turn_of(node, WallTime() + std::chrono::minutes(11)).empty());
    node["metadata"]["annotations"][std::string(annotation) + "-state"] = "id Done";
    CHECK(upgrade_turn_of(node, {}).empty());
  }
}

TEST_CASE("os plan: versions and lists of files") {
  const std::vector<std::string> rising{"",  "v9",    "1",   "1.a", "1.8", "1.09", "1.10",   "2~rc1",
                                        "2", "2-rc1", "2.1", "2a",  "2+1", "10",   "2027.01"};
  for (size_t i = 0; i < rising.size(); ++i)
    for (size_t j = 0; j < rising.size(); ++j) CHECK(is_later_os_version(rising[i], rising[j]) == (i > j));
  for (const char* text : {"", "--root", "..", "1/2", "1;x"}) CHECK(!is_os_version(text));

  const std::string sum(64, 'a'), line = sum + "  os.raw\n";
  CHECK(sums_in(line + sum + " *os.raw.verity").value().size() == 2);
  const std::string from_windows = sum + "  ./os.raw\r\n\r\n";
  CHECK(sums_in(from_windows).value().at("os.raw") == sum);
  CHECK(sum_in(from_windows, "os.raw") == sum);
  for (const std::string& text : {std::string(), line + line, sum + "  ../x", sum + "  a/b", "/" + line.substr(1)})
    CHECK(!sums_in(text));
}

}  // namespace
}  // namespace skerry::upgrade
