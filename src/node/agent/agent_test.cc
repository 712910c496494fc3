#include "node/agent/agent.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "node/common/test_runtime.h"
#include "node/sync/test_server.h"

namespace skerry::agent {
namespace {

struct AbsentNetwork final : NetworkProvider {
  Result<network::PodNetwork*> create_pod_network(const std::string&) override { return UnusedRuntime::none(); }
  void start_services(network::PodNetwork&) override {}
  Result<bool> admit_pod(const Json&, const std::vector<std::string>&) override { return true; }
  void restart_for_new_pod_cidr() override {}
  std::vector<std::string> rule_faults() const override { return {}; }
  void release_pod(const std::string&) override {}
};

struct AgentRun {
  AgentRun(const TestFolder& folder, TestServer& server) {
    AgentOptions options;
    options.node_name = "node-1";
    options.data_dir = folder.path + "/agent";
    options.log_dir = folder.path + "/log";
    auto opened = NodeCore::open(options, runtime, server, clock, components);
    REQUIRE(opened);
    core = std::move(*opened);
    agent = std::make_unique<Agent>(*core, network);
  }
  SystemClock clock;
  UnusedRuntime runtime;
  std::unique_ptr<NodeCore> core;
  AbsentNetwork network;
  std::unique_ptr<Agent> agent;
  ComponentList components;
};

Status fail_to_start() { return internal_error("the port is in use"); }

TEST_CASE("agent: a node does not register if a component before the agent fails to start") {
  const TestFolder folder;
  TestServer server;
  {
    AgentRun run(folder, server);
    run.components.add_start("port", fail_to_start);
    run.agent->add_to(run.components);
    CHECK_FALSE(run.components.start());
  }
  CHECK(server.heard().empty());

  AgentRun run(folder, server);
  run.agent->add_to(run.components);
  REQUIRE(run.components.start());
  CHECK(eventually([&] { return run.core->status().registered(); }));
}

TEST_CASE("agent: an event that a component records while a failed start is undone is sent after the next start") {
  const TestFolder folder;
  TestServer server;
  server.be(TestServer::Mood::kRefuses);
  {
    AgentRun run(folder, server);
    run.agent->add_to(run.components);
    run.components.add_stop("feature", [&events = run.core->events()] {
      events.record("feature", {"v1", "Service", "default", "web", "uid-web", "", ""}, "Normal", "Stopped", "message");
    });
    run.components.add_start("port", fail_to_start);
    CHECK_FALSE(run.components.start());
  }
  server.be(TestServer::Mood::kAnswers);
  AgentRun run(folder, server);
  run.agent->add_to(run.components);
  REQUIRE(run.components.start());
  const auto is_from_feature = [](const api::Request& request) {
    return json::str(request.body, {"source", "component"}) == "feature";
  };
  CHECK(eventually([&] { return std::ranges::any_of(server.requests(), is_from_feature); }));
}

}  // namespace
}  // namespace skerry::agent
