#include "node/sync/event_notes.h"

#include <doctest/doctest.h>

#include "node/sync/test_server.h"

using namespace skerry;
using namespace skerry::agent;
using Mood = TestServer::Mood;

namespace {

struct Life : TestLife {
  Life(const TestFolder& folder, TestServer& uplink) : TestLife(folder, uplink) {}
  ~Life() {
    events.stop();
    end();
  }
  void record(const std::string& reason) {
    events.record({"v1", "Pod", "default", "web", "uid-web", "7", ""}, "Normal", reason, "so");
  }
  client::EventRecorder events{server, uplink_work, "kubelet", "node-1", event_notes(state)};
};

std::vector<std::string> reasons(const TestServer& server) {
  std::vector<std::string> all;
  for (auto& r : server.requests()) all.push_back(json::str(r.body, "reason", "(count)"));
  return all;
}

}  // namespace

TEST_CASE("events: those of a life without a server arrive in the next one, once, in order, with their true times") {
  TestFolder folder;
  TestServer server;
  server.be(Mood::kRefuses);
  const SystemClock clock;
  {
    Life life(folder, server);
    life.record("Created");
  }
  std::this_thread::sleep_for(seconds(1));  // times of events have no fractions
  const std::string boot = format_rfc3339(clock.now());
  {
    Life life(folder, server);
    life.record("Started");
    server.be(Mood::kAnswers);
    CHECK(eventually([&] { return reasons(server).size() >= 2; }));
  }
  Life life(folder, server);
  life.record("Killing");
  CHECK(eventually([&] { return reasons(server).size() >= 3; }));
  CHECK(reasons(server) == std::vector<std::string>{"Created", "Started", "Killing"});
  const auto sent = server.requests();
  CHECK(json::str(sent[0].body, "lastTimestamp") < boot);
  CHECK(json::str(sent[1].body, "lastTimestamp") >= boot);
}
