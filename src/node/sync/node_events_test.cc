#include "node/sync/node_events.h"

#include <doctest/doctest.h>

#include <set>
#include <string>

#include "node/sync/event_notes.h"
#include "node/sync/test_server.h"

namespace skerry::agent {
namespace {

struct NodeEventsRun : TestLife {
  using TestLife::TestLife;
  ~NodeEventsRun() {
    events.stop();
    end();
  }
  void warn(const char* component, const std::string& reason) {
    events.record(component, {"v1", "Pod", "default", "web", "uid-web", "7", ""}, "Warning", reason, "message");
  }
  NodeEvents events{server, uplink_work, "node-1", event_notes(state)};
};

std::multiset<std::string> received_node_events(const TestServer& server) {
  std::multiset<std::string> all;
  for (const api::Request& request : server.requests())
    all.insert(json::str(request.body, {"source", "host"}) + " " + json::str(request.body, {"source", "component"}) +
               " " + json::str(request.body, "reason"));
  return all;
}

TEST_CASE("node events: the events of every component survive a restart, and arrive once with source and reason") {
  const TestFolder folder;
  TestServer server;
  server.be(TestServer::Mood::kRefuses);
  {
    NodeEventsRun run(folder, server);
    run.warn("skerry-ingress", "BadSecret");
    run.warn("service-proxy", "PortInUse");
    run.events.record_for_node("Normal", "Shutdown", "message");
  }
  NodeEventsRun run(folder, server);
  run.warn("skerry-ingress", "BadBackend");
  server.be(TestServer::Mood::kAnswers);
  CHECK(eventually([&] { return server.requests().size() >= 4 && event_notes(run.state).load().empty(); }));
  run.events.stop();
  CHECK(received_node_events(server) ==
        std::multiset<std::string>{"node-1 skerry-ingress BadSecret", "node-1 service-proxy PortInUse",
                                   "node-1 kubelet Shutdown", "node-1 skerry-ingress BadBackend"});
}

TEST_CASE("node events: a flood from one component does not suppress another's event about the same object") {
  const TestFolder folder;
  TestServer server;
  NodeEventsRun run(folder, server);
  for (int i = 0; i < 100; ++i) run.warn("kubelet", "BackOff");
  run.warn("skerry-policy", "TooLarge");
  CHECK(eventually([&] { return received_node_events(server).contains("node-1 skerry-policy TooLarge"); }));
}

}  // namespace
}  // namespace skerry::agent
