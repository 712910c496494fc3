#include "control/controllers/disruption_plan.h"

#include <doctest/doctest.h>

#include "kube/api/pod.h"
#include "lib/base/clock.h"
#include "lib/json/yaml.h"

using namespace skerry;
using namespace skerry::controllers;

namespace {

constexpr const char* kNow = "2026-01-01T00:10:00Z";
const int64_t kNow_s = std::chrono::floor<seconds>(*parse_rfc3339(kNow)).time_since_epoch().count();

int64_t now_beside(const std::string&, const std::string&) { return kNow_s; }

// "+": ready, "-": not ready, "x": being deleted.
std::vector<Json> pods(const std::string& states) {
  std::vector<Json> out;
  for (size_t i = 0; i < states.size(); ++i) {
    Json pod = {
        {"metadata", {{"name", "p" + std::to_string(i)}}},
        {"status",
         {{"phase", "Running"},
          {"conditions", Json::array({{{"type", "Ready"}, {"status", states[i] == '-' ? "False" : "True"}}})}}}};
    if (states[i] == 'x') pod["metadata"]["deletionTimestamp"] = kNow;
    out.push_back(pod);
  }
  return out;
}

Json budget(const std::string& spec, const std::string& status = "{}") {
  return *json::parse_yaml("{metadata: {generation: 3}, spec: {" + spec + "}, status: " + status + "}");
}

}  // namespace

TEST_CASE("disruption: how many may go") {
  struct Row {
    std::string spec, states;
    int64_t scale, expected, desired, healthy, allowed;
  };
  const Row rows[] = {
      {"minAvailable: 2", "+++", 0, 3, 2, 3, 1},
      {"minAvailable: 2", "++-", 0, 3, 2, 2, 0},
      {"minAvailable: 2", "++x", 0, 3, 2, 2, 0},
      {"minAvailable: 0", "++", 0, 2, 0, 2, 2},
      {"minAvailable: 0", "", 0, 0, 0, 0, 0},
      {"minAvailable: 50%", "+++++", 5, 5, 3, 5, 2},  // rounded up
      {"minAvailable: 100%", "+++", 3, 3, 3, 3, 0},
      {"minAvailable: 50%", "++", 4, 4, 2, 2, 0},  // of those there should be
      {"maxUnavailable: 1", "+++", 3, 3, 2, 3, 1},
      {"maxUnavailable: 1", "++-", 3, 3, 2, 2, 0},
      {"maxUnavailable: 0", "+++", 3, 3, 3, 3, 0},
      {"maxUnavailable: 30%", "+++++", 5, 5, 3, 5, 2},  // rounded up as well
      {"maxUnavailable: 5", "+", 1, 1, 0, 1, 1},
      {"maxUnavailable: 1", "+", 0, 0, 0, 1, 0},  // pods without a controller are not expected
  };
  for (const Row& r : rows) {
    CAPTURE(r.spec);
    CAPTURE(r.states);
    CHECK(needs_scale(budget(r.spec)) == (r.spec.starts_with("max") || r.spec.ends_with("%")));
    auto plan = plan_disruptions(budget(r.spec), pods(r.states), r.scale, now_beside, kNow);
    REQUIRE(plan);
    const Json& s = plan->status;
    CHECK(s["expectedPods"] == r.expected);
    CHECK(s["desiredHealthy"] == r.desired);
    CHECK(s["currentHealthy"] == r.healthy);
    CHECK(s["disruptionsAllowed"] == r.allowed);
    CHECK(s["observedGeneration"] == 3);
    const Json written = {{"status", s}};
    const Json& condition = api::find_condition(written, "DisruptionAllowed");
    CHECK(json::str(condition, "status") == (r.allowed > 0 ? "True" : "False"));
    CHECK(json::str(condition, "reason") == (r.allowed > 0 ? "SufficientPods" : "InsufficientPods"));
    CHECK(json::integer(condition, "observedGeneration") == 3);
  }
}

TEST_CASE("disruption: a granted eviction counts as gone for two minutes, then as not done") {
  const std::string granted =
      "{disruptedPods: {p0: '2026-01-01T00:09:00Z', p1: '2026-01-01T00:07:00Z', away: '2026-01-01T00:09:59Z'}}";
  auto plan = plan_disruptions(budget("minAvailable: 1", granted), pods("+++"), 0, now_beside, kNow);
  REQUIRE(plan);
  CHECK(plan->status["currentHealthy"] == 2);
  CHECK(plan->status["disruptedPods"] == Json{{"p0", "2026-01-01T00:09:00Z"}});
  CHECK(plan->not_deleted == std::vector<std::string>{"p1"});
  CHECK(plan->recheck_s == 61);
}

TEST_CASE("disruption: nothing may go where the scale is unknown") {
  Json status = unknown_disruptions(
      budget("maxUnavailable: 1", "{disruptionsAllowed: 2, observedGeneration: 1, currentHealthy: 3}"), "why", kNow);
  CHECK(status["disruptionsAllowed"] == 0);
  CHECK(status["observedGeneration"] == 1);  // evictions are told to wait
  CHECK(status["conditions"][0]["reason"] == "SyncFailed");
  CHECK(status["conditions"][0]["message"] == "why");
}

TEST_CASE("disruption: the mark of an eviction that did not happen") {
  auto pod = [](const std::string& since, const std::string& reason) {
    Json p = pods("+")[0];
    p["status"]["conditions"].push_back(
        {{"type", "DisruptionTarget"}, {"status", "True"}, {"reason", reason}, {"lastTransitionTime", since}});
    return p;
  };
  CHECK(disruption_target_stale_in_s(pods("+")[0], now_beside) < 0);
  CHECK(disruption_target_stale_in_s(pod("2026-01-01T00:09:00Z", "EvictionByEvictionAPI"), now_beside) == 60);
  CHECK(disruption_target_stale_in_s(pod("2026-01-01T00:01:00Z", "EvictionByEvictionAPI"), now_beside) == 0);
  CHECK(disruption_target_stale_in_s(pod("2026-01-01T00:01:00Z", "TerminationByKubelet"), now_beside) < 0);
}
