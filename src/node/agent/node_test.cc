#include "node/agent/node.h"

#include <doctest/doctest.h>

#include <atomic>

#include "node/common/test_runtime.h"
#include "node/sync/test_server.h"

using namespace skerry;
using namespace skerry::agent;

namespace {

Json status(const char* memory, const char* disk, const char* ready, const char* boot = "b1") {
  Json conditions = Json::array();
  conditions.push_back({{"type", "MemoryPressure"}, {"status", memory}});
  conditions.push_back({{"type", "DiskPressure"}, {"status", disk}});
  conditions.push_back({{"type", "Ready"}, {"status", ready}});
  return {{"conditions", std::move(conditions)}, {"nodeInfo", {{"bootID", boot}}}};
}

std::string reasons(const Json& before, const Json& after) {
  std::string all;
  for (auto& e : node_events("n1", before, after)) all += e.reason + " ";
  return all;
}

}  // namespace

TEST_CASE("node: events tell what changed in its status") {
  CHECK(reasons(Json::object(), status("False", "False", "False")) == "NodeHasSufficientMemory NodeHasNoDiskPressure ");
  CHECK(reasons(status("False", "False", "False"), status("False", "False", "True")) == "NodeReady ");
  CHECK(reasons(status("False", "False", "True"), status("False", "False", "True")) == "");
  CHECK(reasons(status("False", "False", "True"), status("True", "True", "False")) ==
        "NodeHasInsufficientMemory NodeHasDiskPressure NodeNotReady ");
  CHECK(reasons(status("Unknown", "Unknown", "Unknown"), status("False", "False", "True")) ==
        "NodeHasSufficientMemory NodeHasNoDiskPressure NodeReady ");
  const auto rebooted = node_events("n1", status("False", "False", "True"), status("False", "False", "True", "b2"));
  REQUIRE(rebooted.size() == 1);
  CHECK(rebooted[0] == NodeEvent{"Warning", "Rebooted", "Node n1 has been rebooted, boot id: b2"});
  CHECK(node_events("n1", status("False", "False", "False"), status("False", "False", "True"))[0] ==
        NodeEvent{"Normal", "NodeReady", "Node n1 status is now: NodeReady"});
}

TEST_CASE("node: a restart does not make a ready node unready for a moment") {
  const Json ready = status("False", "False", "True"), unready = status("False", "False", "False");
  CHECK_FALSE(is_news(false, ready, milliseconds(50)));
  CHECK(is_news(true, ready, milliseconds(50)));
  CHECK(is_news(false, ready, seconds(11)));
  CHECK(is_news(false, unready, milliseconds(50)));
  CHECK_FALSE(
      is_news(false, status("Unknown", "Unknown", "Unknown"), milliseconds(50)));  // rebooted while the link was down
  CHECK(is_news(false, Json::object(), milliseconds(50)));
}

TEST_CASE("node: changes while its server is silent leave threads for the others") {
  TestServer server;
  server.be(TestServer::Mood::kSilent);
  UnusedRuntime runtime;
  const AgentOptions options{};
  SystemClock clock;
  std::atomic<int> others{0};
  Executor uplink(4, clock);
  Node node(server, runtime, uplink, options, {}, [](const NodeEvent&, milliseconds) {});
  node.start();
  for (int change = 1; change <= 8; ++change) {
    node.set_network(change % 2 == 0);
    uplink.post_after(milliseconds(0), [&] { ++others; });
    if (!eventually([&] { return others == change; })) break;
  }
  CHECK(others.load() == 8);
  server.hang_up();
}

TEST_CASE("node: for an hour after a heartbeat has failed they come twice as often") {
  struct Held final : Clock {
    std::atomic<int> at{1};
    WallTime now() const override { return WallTime{} + seconds(at.load()); }
    MonoTime mono() const override { return MonoTime{} + seconds(at.load()); }
  } clock;
  struct GivesUids final : client::Client {
    TestServer plain;
    Result<api::Response> send(api::Request r) override {
      if (r.verb == api::Verb::kCreate) r.body["metadata"]["uid"] = "uid";
      return plain.send(std::move(r));
    }
    Result<std::unique_ptr<api::Watch>> watch(api::Request, api::WatchHandler) override {
      return UnusedRuntime::none();
    }
  } server;
  UnusedRuntime runtime;
  std::atomic<int> beats{0};
  AgentOptions options{};
  options.beat = [&]() -> Result<milliseconds> {
    if (++beats == 2) return Error(Reason::kTimeout, "lost");
    return milliseconds(30'000);
  };
  Executor uplink(1, clock);
  Node node(server, runtime, uplink, options, {}, [](const NodeEvent&, milliseconds) {});
  const auto beats_after = [&](int time) {
    clock.at += time;
    node.address_changed();
    std::atomic<bool> has_looked{false};
    uplink.post([&] { has_looked = true; });
    REQUIRE(eventually([&] { return has_looked.load(); }));
    return beats.load();
  };
  CHECK(beats_after(0) == 1);
  CHECK(beats_after(16) == 1);
  CHECK(beats_after(16) >= 2);
  CHECK(beats_after(0) == 3);
  CHECK(beats_after(16) == 4);
  CHECK(beats_after(3600) == 5);
  CHECK(beats_after(16) == 5);
}
