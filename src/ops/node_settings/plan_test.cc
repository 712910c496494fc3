#include "ops/node_settings/plan.h"

#include <doctest/doctest.h>

namespace skerry::node_settings {

TEST_CASE("settings plan: nodes take turns, and only while that is safe") {
  PlannedNode agent{.name = "agent", .is_reachable = true}, first{"first", true, true, true},
      second{"second", true, true, true};
  const auto step = [&](bool reaches_hub = true) { return next_step({agent, first, second}, reaches_hub, 2); };
  CHECK(step().node == "first");
  CHECK(step(false).node.empty());

  SUBCASE("no server restarts while another is down") {
    second.is_reachable = false;
    CHECK(step().node == "agent");
    agent.is_current = true;
    CHECK(step().message == "waiting until second is reachable");
  }
  SUBCASE("a trial holds the others back, and is kept only with the hub") {
    first.is_current = true;
    first.progress = {.id = "1", .state = "Passed"};
    CHECK(step().action == Step::Action::kKeep);
    CHECK(step(false).node.empty());
    first.is_reachable = first.is_ready = false;
    CHECK(step().node.empty());
    first.is_lost = true;
    CHECK(step().node == "agent");
  }
  SUBCASE("an upgrade of any node holds all back") {
    agent.other_turn = "agent is upgrading Skerry";
    CHECK(step().node.empty());
  }
  SUBCASE("a failure stops the change until the settings change") {
    first.is_current = true;
    first.progress = {.id = "1", .state = "Failed"};
    CHECK(step().state == "Stopped");
    first.is_current = false;
    CHECK(step().node == "first");
  }
  SUBCASE("a node that went down before it answered is not done") {
    first.is_current = second.is_current = agent.is_current = true;
    agent.progress.id = "1";
    agent.is_reachable = false;
    CHECK(step().state == "Progressing");
    agent.progress.state = "Done";
    CHECK(step().state == "Complete");
    CHECK(next_step({agent, first, second}, true, 3).message.starts_with("a server has no node"));
  }
}

}  // namespace skerry::node_settings
