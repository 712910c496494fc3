#include "delivery/rollouts/plan.h"

#include <doctest/doctest.h>

#include "delivery/rollouts/metric.h"
#include "delivery/rollouts/sizes.h"
#include "delivery/rollouts/status.h"
#include "lib/json/yaml.h"

namespace skerry::rollouts {
namespace {

Json spec_with(const std::string& more) {
  return *json::parse_yaml("{selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {}}, " +
                           more + "}");
}
const std::string kRouted = "stableService: s, canaryService: c, trafficRouting: {nginx: {stableIngress: i}}, ";
const std::string kByGateway =
    "stableService: s, canaryService: c, trafficRouting: {plugins: {argoproj-labs/gatewayAPI: {httpRoute: r}}}, ";

// Carries plans out, one pod at a time, and looks after each that every request finds a pod. Every other status is
// lost.
struct World {
  Observed seen;
  Plan last;
  int64_t time = 0, least_available = 0, most_pods = 1000, measurements = 1;
  std::string broken;            // the pods of this version never become available
  bool is_gateway_down = false;  // A new weight stays unconfirmed.
  bool is_route_stuck = false;   // The route keeps its weight.

  explicit World(const std::string& spec) {
    seen.name = "web";
    seen.spec = spec_with(spec);
    REQUIRE(check_spec(seen.spec));
    seen.age = [this](auto&, auto& stamp) { return time - std::stoll(stamp); };
    for (const std::string& service : services_of(seen.spec)) seen.selected[service];
    deploy("a");
    REQUIRE(phase() == "Healthy");
    least_available = json::integer(seen.spec, "replicas");
  }

  Version version(const std::string& hash) const {
    const auto found = std::ranges::find(seen.versions, hash, &Version::hash);
    return found == seen.versions.end() ? Version() : *found;
  }
  std::string phase() const { return json::str(seen.status, "phase"); }
  // "Paused a=4 b=1"
  std::string state() const {
    std::string all = phase();
    for (const Version& v : seen.versions)
      if (v.replicas > 0) all += " " + v.hash + "=" + std::to_string(v.replicas);
    for (const auto& [service, hash] : seen.selected) all += " " + service + ">" + hash;
    return seen.weight > 0 ? all + " " + std::to_string(seen.weight) + "%" : all;
  }

  void act() {
    last = plan(seen);
    seen.versions = last.versions;
    seen.selected = last.selected;
    if (is_gateway_down && seen.weight != last.route.weight) seen.unconfirmed = "not accepted";
    if (!is_route_stuck) seen.weight = last.route.weight;
    for (const WantedRun& run : last.runs)
      seen.runs.try_emplace(run.name,
                            Json{{"startedAt", std::to_string(time)},
                                 {"metricResults", {Json{{"count", measurements}, {"successful", measurements}}}}});
    int64_t available = 0, pods = 0;
    for (Version& v : seen.versions) {
      pods += v.actual = v.replicas;
      available += v.available = std::min(v.available, v.replicas);
    }
    REQUIRE(available >= least_available);
    REQUIRE(pods <= most_pods);
    if (least_available > 0 && seen.selected.contains("s")) REQUIRE(version(seen.selected["s"]).available > 0);
    if (least_available > 0 && seen.weight > 0) REQUIRE(version(seen.selected["c"]).available > 0);
  }
  std::string wait(int64_t s = 0) {
    seen.now = std::to_string(time += s);
    for (int turn = 0, quiet = 0; quiet < 3; ++turn) {
      REQUIRE(turn < 200);
      act();
      act();
      quiet = std::exchange(seen.status, last.status) == last.status ? quiet + 1 : 0;
      for (Version& v : seen.versions) {
        if (v.available == v.replicas || v.hash == broken) continue;
        v.ready = ++v.available;
        quiet = 0;
      }
    }
    return state();
  }
  std::string deploy(const std::string& hash) {
    Version next = version(hash);
    next.hash = next.name = hash;
    next.revision = seen.versions.empty() ? 1 : seen.versions.back().revision + 1;
    std::erase_if(seen.versions, [&](auto& v) { return v.hash == hash; });
    seen.versions.push_back(next);
    return wait();
  }
  std::string order(Order order) {
    seen.status = *status_after(order, {{"spec", seen.spec}, {"status", seen.status}});
    return wait();
  }
  std::string verdict(const std::string& run, const char* phase) {
    seen.runs.at(run)["phase"] = phase;
    return wait();
  }
};

TEST_CASE("rollouts: a background analysis measures the canary before it is promoted") {
  World w("replicas: 2, strategy: {canary: {canaryService: c, analysis: {}, steps: [{setWeight: 0}, {pause: {}}]}}");
  w.measurements = 0;
  CHECK(w.deploy("b") == "Paused a=2 c>a");
  CHECK(w.seen.runs.empty());
  CHECK(w.order(Order::kPromote) == "Progressing b=2 c>b");
  SUBCASE("it fails") { CHECK(w.verdict("web-b-2", "Failed") == "Degraded a=2 c>a"); }
  SUBCASE("it passes after a failure") {
    Json& result = w.seen.runs.at("web-b-2")["metricResults"][0];
    result["count"] = 1;
    CHECK(w.wait(600) == "Progressing b=2 c>b");
    result["count"] = 2;
    result["successful"] = 1;
    CHECK(w.wait() == "Healthy b=2 c>b");
  }
  SUBCASE("it has no result in a minute") { CHECK(w.wait(60) == "Healthy b=2 c>b"); }
  SUBCASE("the time for which the server was down does not count") {
    w.seen.running_s = 1;
    CHECK(w.wait(300) == "Progressing b=2 c>b");
  }
  SUBCASE("it keeps failing without a limit") {
    w.seen.spec["progressDeadlineAbort"] = true;
    w.seen.runs.at("web-b-2")["metricResults"][0]["count"] = 1;
    w.wait();
    CHECK(w.wait(601) == "Degraded a=2 c>a");
  }
  SUBCASE("the built-in provider fills its window first") {
    w.seen.runs.at("web-b-2")["metricResults"][0]["metadata"][kWindowSeconds] = "60";
    CHECK(w.wait(61) == "Progressing b=2 c>b");
    CHECK(w.wait(59) == "Healthy b=2 c>b");
  }
  SUBCASE("the wait does not count towards the progress deadline") {
    w.seen.spec["progressDeadlineSeconds"] = 30;
    w.seen.spec["progressDeadlineAbort"] = true;
    CHECK(w.wait(59) == "Progressing b=2 c>b");
    CHECK(w.wait(1) == "Healthy b=2 c>b");
  }
  SUBCASE("its provider is down") {
    Json& result = w.seen.runs.at("web-b-2")["metricResults"][0];
    result["consecutiveError"] = 1;
    CHECK(w.wait(600) == "Progressing b=2 c>b");
    SUBCASE("until the limit") { CHECK(w.verdict("web-b-2", "Error") == "Degraded a=2 c>a"); }
    SUBCASE("for a dry run") {
      result["dryRun"] = true;
      CHECK(w.wait(60) == "Healthy b=2 c>b");
    }
  }
}

TEST_CASE("rollouts: without a canaryService, the background analysis starts with the first available pod") {
  World w("replicas: 2, strategy: {canary: {canaryService: '', analysis: {}}}");
  w.broken = "b";
  w.deploy("b");
  CHECK(w.seen.runs.empty());
  w.broken.clear();
  w.wait();
  CHECK(w.seen.runs.contains("web-b-2"));
}

TEST_CASE("rollouts: pods come as near to the weight as they can") {
  const struct {
    int64_t replicas, percent;
    bool surge;
    Split split;
  } cases[] = {{10, 10, true, {1, 9}},  {10, 41, true, {4, 6}}, {10, 15, true, {2, 9}},
               {10, 15, false, {2, 8}}, {1, 5, true, {1, 1}},   {1, 5, false, {0, 1}},
               {3, 99, false, {2, 1}},  {0, 50, true, {0, 0}},  {4, 100, true, {4, 0}}};
  for (const auto& c : cases) CHECK(split_by_weight(c.replicas, c.percent, c.surge) == c.split);
}

TEST_CASE("rollouts: a canary by pods") {
  World w(
      "replicas: 5, strategy: {canary: {maxSurge: 1, maxUnavailable: 0, stableService: s, canaryService: c, steps: "
      "[{setWeight: 20}, {pause: {}}, {setWeight: 60}, {pause: {duration: 1m}}]}}");
  w.most_pods = 6;
  CHECK(w.deploy("b") == "Paused a=4 b=1 c>b s>a");
  SUBCASE("takes its steps, and the way back takes them too, unless it is within the window") {
    CHECK(w.wait(100000) == "Paused a=4 b=1 c>b s>a");
    CHECK(w.order(Order::kPromote) == "Paused a=2 b=3 c>b s>a");
    CHECK(w.wait(59) == "Paused a=2 b=3 c>b s>a");
    CHECK(w.last.again_s == 1);
    CHECK(w.wait(1) == "Healthy b=5 c>b s>b");
    CHECK(w.last.again_s == 0);
    CHECK(w.deploy("a") == "Paused b=4 a=1 c>a s>b");
    CHECK(w.order(Order::kPromoteFully) == "Healthy a=5 c>a s>a");
    w.seen.spec["rollbackWindow"]["revisions"] = 1;
    CHECK(w.deploy("b") == "Healthy b=5 c>b s>b");
  }
  SUBCASE("is aborted and tried again") {
    CHECK(w.order(Order::kAbort) == "Degraded a=5 c>a s>a");
    CHECK(w.order(Order::kRetry) == "Paused a=4 b=1 c>b s>a");
  }
  SUBCASE("gives way to a third version, and at once to the stable one") {
    CHECK(w.deploy("x") == "Paused a=4 x=1 c>x s>a");
    CHECK(w.deploy("a") == "Healthy a=5 c>a s>a");
  }
  SUBCASE("keeps its weight when it is scaled") {
    w.seen.spec["replicas"] = w.most_pods = 10;
    CHECK(w.wait() == "Paused a=8 b=2 c>b s>a");
  }
  SUBCASE("does not begin while its spec is paused") {
    w.seen.spec["paused"] = true;
    CHECK(w.deploy("x") == "Paused a=5 c>a s>a");
  }
  SUBCASE("misses its deadline") {
    CHECK(w.deploy(w.broken = "x").starts_with("Progressing"));
    CHECK(w.wait(600).starts_with("Progressing"));
    CHECK(w.wait(1).starts_with("Degraded"));
    CHECK(w.version("x").replicas == 1);
    w.seen.spec["progressDeadlineAbort"] = true;
    CHECK(w.wait() == "Degraded a=5 c>a s>a");
  }
}

TEST_CASE("rollouts: a canary by routes") {
  World w("replicas: 4, strategy: {canary: {" + kRouted +
          "analysis: {startingStep: 3}, steps: [{setCanaryScale: {replicas: 3}}, {pause: {}}, "
          "{setCanaryScale: {matchTrafficWeight: true}}, {setWeight: 50}, {analysis: {}}]}}");
  CHECK(w.deploy("b") == "Paused a=4 b=3 c>b s>a");
  CHECK(w.seen.runs.empty());
  CHECK(w.order(Order::kPromote) == "Progressing a=4 b=2 c>b s>a 50%");
  SUBCASE("passes, however long that takes") {
    CHECK(w.wait(5000) == "Progressing a=4 b=2 c>b s>a 50%");
    CHECK(w.verdict("web-b-2-4", "Successful") == "Healthy a=4 b=4 c>b s>b");
    CHECK(w.last.runs.empty());
    CHECK(w.wait(30) == "Healthy b=4 c>b s>b");
  }
  SUBCASE("fails in the background, and is measured anew when it is tried again") {
    CHECK(w.verdict("web-b-2", "Failed") == "Degraded a=4 b=2 c>a s>a");
    CHECK(w.wait(30) == "Degraded a=4 c>a s>a");
    w.order(Order::kRetry);
    CHECK(w.order(Order::kPromote) == "Progressing a=4 b=2 c>b s>a 50%");
    CHECK(w.verdict("web-b-2-4.1", "Error").starts_with("Degraded"));
  }
  SUBCASE("asks a human when it cannot tell") {
    CHECK(w.verdict("web-b-2-4", "Inconclusive") == "Paused a=4 b=2 c>b s>a 50%");
    CHECK(w.order(Order::kPromote).starts_with("Healthy"));
  }
  SUBCASE("does not hand its weight to the next") { CHECK(w.deploy("x") == "Paused a=4 b=2 x=3 c>x s>a"); }
  SUBCASE("lets the stable pods go, and waits for them on the way back") {
    w.seen.spec["strategy"]["canary"]["dynamicStableScale"] = true;
    CHECK(w.wait() == "Progressing a=2 b=2 c>b s>a 50%");
    w.broken = "a";
    CHECK(w.order(Order::kAbort) == "Degraded a=4 b=2 c>b s>a 50%");
    w.broken = "";
    CHECK(w.wait() == "Degraded a=4 b=1 c>a s>a");
  }
  SUBCASE("grows with its weight while it is paused") {
    w.seen.spec["paused"] = true;
    w.seen.spec["replicas"] = 8;
    CHECK(w.wait() == "Paused a=8 b=4 c>b s>a 50%");
  }
}

TEST_CASE("rollouts: a stable version that has shrunk gets requests back as its pods come") {
  World w("replicas: 10, strategy: {canary: {" + kRouted +
          "dynamicStableScale: true, steps: [{setWeight: 90}, {pause: {}}]}}");
  REQUIRE(w.deploy("b") == "Paused a=1 b=9 c>b s>a 90%");
  w.broken = "a";
  SUBCASE("after a revert") {
    CHECK(w.deploy("a") == "Progressing b=9 a=10 c>b s>a 90%");
    w.least_available = 9;
    CHECK(w.wait(30) == "Progressing b=8 a=10 c>b s>a 80%");  // The stable pods may lack room.
    CHECK(w.wait(300) == "Progressing b=8 a=10 c>b s>a 80%");
    w.broken = "";
    CHECK(w.wait() == "Healthy b=1 a=10 c>a s>a");  // Some nodes may still send requests to the canary.
    CHECK(w.wait(30) == "Healthy a=10 c>a s>a");
  }
  SUBCASE("also if the replicas are raised meanwhile") {
    w.order(Order::kAbort);
    w.seen.spec["replicas"] = 20;
    CHECK(w.wait() == "Degraded a=20 b=9 c>b s>a 90%");
  }
  SUBCASE("after an abort, for which the canary makes room") {
    CHECK(w.order(Order::kAbort) == "Degraded a=10 b=9 c>b s>a 90%");
    w.seen.versions.front().available = 4;
    CHECK(w.wait() == "Degraded a=10 b=6 c>b s>a 60%");
  }
  SUBCASE("also if some of its pods are not ready") {
    w.order(Order::kAbort);
    w.seen.versions.back().available = 6;
    w.time += 30;
    const Plan next = plan(w.seen);
    CHECK(next.route.weight == 85);
    CHECK(next.versions.back().replicas == 8);
  }
  SUBCASE("but at once from a canary without pods") {
    w.order(Order::kAbort);
    w.seen.versions.back().available = 0;
    CHECK(plan(w.seen).route.weight == 0);
  }
  SUBCASE("unless a correction is promoted in full") {
    CHECK(w.deploy("x") == "Progressing a=10 b=9 c>b s>a 90%");
    w.order(Order::kPromoteFully);
    CHECK(w.wait(30) == "Healthy x=10 c>x s>x");
  }
}

TEST_CASE("rollouts: a weight counts only when the routes have confirmed it") {
  World w("replicas: 4, strategy: {canary: {" + kByGateway +
          "dynamicStableScale: true, steps: [{setWeight: 50}, {pause: {}}]}}");
  const auto reported = [&] {
    const Json& weights = w.seen.status["canary"]["weights"];
    return weights["canary"]["weight"].dump() + " " + weights["verified"].dump();
  };
  w.is_gateway_down = true;
  CHECK(w.deploy("b") == "Progressing a=4 b=2 c>b s>a 50%");
  CHECK(reported() == "0 false");
  CHECK(w.seen.status["currentStepIndex"] == 0);
  SUBCASE("they confirm it") {
    w.seen.unconfirmed.clear();
    CHECK(w.wait() == "Paused a=2 b=2 c>b s>a 50%");
    CHECK(reported() == "50 true");
    CHECK(invalid_status(w.seen.status, "why", "0")["canary"]["weights"]["verified"] == false);
    w.seen.unconfirmed = "not accepted";
    w.seen.is_pending = true;
    CHECK(w.wait() == "Paused a=2 b=2 c>b s>a 50%");
    w.seen.is_pending = false;
    CHECK(w.wait() == "Paused a=4 b=2 c>b s>a 50%");
  }
  SUBCASE("an abort does not report a pending change") {
    w.seen.is_pending = true;
    w.order(Order::kAbort);
    CHECK(w.seen.status["message"] == "RolloutAborted: Rollout aborted update to revision 2");
  }
  SUBCASE("the deadline names the route") {
    CHECK(w.wait(601).starts_with("Degraded"));
    CHECK(json::str(w.seen.status, "message").ends_with("; not accepted"));
  }
  SUBCASE("an abort does not wait") { CHECK(w.order(Order::kAbort) == "Degraded a=4 b=2 c>a s>a"); }
  SUBCASE("the next version gets no requests") { CHECK(w.deploy("x") == "Progressing a=4 b=2 x=2 c>a s>a"); }
  SUBCASE("a full promotion does not wait, but is not healthy") {
    CHECK(w.order(Order::kPromoteFully) == "Progressing a=4 b=4 c>b s>b");
    w.seen.unconfirmed.clear();
    CHECK(w.wait(30) == "Healthy b=4 c>b s>b");
  }
}

TEST_CASE("rollouts: a full promotion does not wait for a route that is locked or missing") {
  World w("replicas: 2, strategy: {canary: {" + kByGateway + "steps: [{setWeight: 50}, {pause: {}}]}}");
  CHECK(w.deploy("b") == "Paused a=2 b=1 c>b s>a 50%");
  w.is_route_stuck = true;
  w.seen.unconfirmed = "cannot be changed";
  SUBCASE("it is locked") {
    w.order(Order::kPromoteFully);
    CHECK(w.wait(30) == "Progressing b=2 c>b s>b 50%");
  }
  SUBCASE("it is locked with the weight of an earlier canary") {
    w.deploy("x");
    w.order(Order::kPromoteFully);
    CHECK(w.wait(30) == "Progressing x=2 c>x s>x 50%");
  }
  SUBCASE("it is missing") {
    w.seen.weight = 0;
    w.order(Order::kPromoteFully);
    CHECK(w.wait(30) == "Progressing b=2 c>b s>b");
  }
  CHECK(w.seen.status["canary"]["weights"]["verified"] == false);
}

TEST_CASE("rollouts: blue-green") {
  World w(
      "replicas: 2, strategy: {blueGreen: {activeService: s, previewService: p, previewReplicaCount: 1, "
      "autoPromotionSeconds: 10, prePromotionAnalysis: {}, postPromotionAnalysis: {}}}");
  CHECK(w.deploy("b") == "Progressing a=2 b=1 p>b s>a");
  CHECK(w.verdict("web-b-2-pre", "Successful") == "Paused a=2 b=1 p>b s>a");
  CHECK(w.wait(10) == "Progressing a=2 b=2 p>b s>b");
  CHECK(w.wait(5000) == "Progressing a=2 b=2 p>b s>b");
  SUBCASE("goes back after the promotion") {
    CHECK(w.verdict("web-b-2-post", "Failed") == "Degraded a=2 b=2 p>b s>a");
    CHECK(w.wait(30) == "Degraded a=2 p>b s>a");
  }
  SUBCASE("returns at once to pods that are still there") {
    CHECK(w.verdict("web-b-2-post", "Successful") == "Healthy a=2 b=2 p>b s>b");
    CHECK(w.deploy("a") == "Healthy b=2 a=2 p>a s>a");
    CHECK(w.wait(30) == "Healthy a=2 p>a s>a");
  }
}

TEST_CASE("rollouts: without steps, and without pods, an update ends") {
  for (const std::string& strategy : {std::string("canary: {maxUnavailable: 0}"), "canary: {" + kRouted + "steps: []}",
                                      std::string("blueGreen: {activeService: s}")})
    for (const std::string replicas : {"0", "1", "7"}) {
      World w("replicas: " + replicas + ", strategy: {" + strategy + "}");
      CHECK(w.deploy("b").starts_with("Healthy"));
    }
}

TEST_CASE("rollouts: what cannot be done is refused by name") {
  const std::pair<std::string, const char*> cases[] = {
      {"", "either canary or blueGreen"},
      {"canary: {trafficRouting: {istio: {}}}", "trafficRouting.istio is not supported"},
      {"canary: {trafficRouting: {gatewayAPI: {}}}", "trafficRouting.gatewayAPI is not supported"},
      {"canary: {trafficRouting: {plugins: {a/b: {}}}}", "plugins.a/b is not supported"},
      {"canary: {" + kByGateway + "steps: [{setMirrorRoute: {name: a}}]}", "setMirrorRoute requires"},
      {"canary: {steps: [{experiment: {}}]}", "steps[0].experiment is not supported"},
      {"canary: {steps: [{setWeight: 101}]}", "between 0 and 100"},
      {"canary: {steps: [{setWeight: 1, pause: {}}]}", "exactly one"},
      {"canary: {steps: [{pause: {duration: 1d}}]}", "not a duration"},
      {"canary: {steps: [{setCanaryScale: {weight: 1}}]}", "requires trafficRouting"},
      {"canary: {maxSurge: many}", "maxSurge"},
      {"canary: {" + kRouted +
           "steps: [{setMirrorRoute: {name: a, percentage: 1}}, {setMirrorRoute: {name: b, percentage: 1}}]}",
       "one route"},
      {"blueGreen: {activeService: s, previewService: s}", "twice"}};
  for (const auto& c : cases) {
    CAPTURE(c.first);
    const Status checked = check_spec(spec_with("strategy: {" + c.first + "}"));
    REQUIRE(!checked);
    CHECK(checked.error().message.find(c.second) != std::string::npos);
  }
}

}  // namespace
}  // namespace skerry::rollouts
