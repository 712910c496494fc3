#include "control/registry/eviction_plan.h"

#include <doctest/doctest.h>

#include "lib/json/yaml.h"

using namespace skerry;
using namespace skerry::registry;

namespace {

Json running(bool ready) {
  return {{"status",
           {{"phase", "Running"},
            {"conditions", Json::array({{{"type", "Ready"}, {"status", ready ? "True" : "False"}}})}}}};
}

}  // namespace

TEST_CASE("eviction: what a budget says") {
  struct Row {
    const char* what;
    bool ready;
    const char* policy;
    const char* status;
    std::string expected;  // "charged", "free", or the cause of the refusal
  };
  const Row rows[] = {
      {"one is allowed", true, "IfHealthyBudget", "{observedGeneration: 2, disruptionsAllowed: 1}", "charged"},
      {"none is", true, "AlwaysAllow", "{observedGeneration: 2, currentHealthy: 2, desiredHealthy: 2}",
       "The disruption budget b needs 2 healthy pods and has 2 currently"},
      {"the status is of an older budget", true, "AlwaysAllow", "{observedGeneration: 1, disruptionsAllowed: 1}",
       "The disruption budget b is still being processed by the server."},
      {"negative", true, "AlwaysAllow", "{observedGeneration: 2, disruptionsAllowed: -1}",
       "poddisruptionbudget.policy \"b\" is forbidden: pdb disruptions allowed is negative"},
      {"an unhealthy pod of a healthy application", false, "IfHealthyBudget",
       "{observedGeneration: 2, currentHealthy: 2, desiredHealthy: 2}", "free"},
      {"of one that is disrupted", false, "IfHealthyBudget",
       "{observedGeneration: 2, currentHealthy: 1, desiredHealthy: 2}",
       "The disruption budget b needs 2 healthy pods and has 1 currently"},
      {"of one that is disrupted, always allowed", false, "AlwaysAllow",
       "{observedGeneration: 2, currentHealthy: 1, desiredHealthy: 2}", "free"},
  };
  for (const Row& r : rows) {
    CAPTURE(r.what);
    Json budget =
        *json::parse_yaml(std::string("{metadata: {name: b, generation: 2}, spec: {unhealthyPodEvictionPolicy: ") +
                          r.policy + "}, status: " + r.status + "}");
    auto said = ask_budget(budget, running(r.ready));
    if (said) {
      CHECK((*said ? "charged" : "free") == r.expected);
    } else if (said.error().is(Reason::kTooManyRequests)) {
      CHECK(said.error().message == "Cannot evict pod as it would violate the pod's disruption budget.");
      REQUIRE(said.error().details);
      CHECK(said.error().details->causes.at(0).reason == "DisruptionBudget");
      CHECK(said.error().details->causes.at(0).message == r.expected);
    } else {
      CHECK(said.error().message == r.expected);
    }
  }
}

TEST_CASE("eviction: the last disruption that is allowed changes the condition") {
  Json budget = *json::parse_yaml(
      "{status: {disruptionsAllowed: 2, conditions: [{type: DisruptionAllowed, status: 'True', reason: "
      "SufficientPods}]}}");
  charge_budget(budget, "a", "t1");
  CHECK(budget["status"]["conditions"][0]["status"] == "True");
  charge_budget(budget, "b", "t2");
  CHECK(budget["status"]["disruptionsAllowed"] == 0);
  CHECK(budget["status"]["disruptedPods"] == Json{{"a", "t1"}, {"b", "t2"}});
  CHECK(budget["status"]["conditions"][0]["reason"] == "InsufficientPods");
}

TEST_CASE("eviction: pods that no budget protects") {
  CHECK(is_unprotected({{"status", {{"phase", "Pending"}}}}));
  CHECK(is_unprotected({{"status", {{"phase", "Failed"}}}}));
  CHECK_FALSE(is_unprotected(running(false)));
}
