#include <doctest/doctest.h>

#include "control/controllers/autoscaling/pace.h"
#include "control/controllers/autoscaling/proposal.h"
#include "control/controllers/autoscaling/recommendation.h"
#include "lib/json/yaml.h"

using namespace skerry;
using namespace skerry::controllers;

namespace {

Json scaling_yaml(const std::string& text) { return *json::parse_yaml(text); }

enum ScaledPodState { kUnmeasuredPod = -1, kPendingPod = -2, kUnreadyPod = -3, kJustReadyPod = -4, kLeavingPod = -5 };

// Pods that request 100m, by what they use or their state; the last three states use 900m.
Result<Proposal> proposal_for(const std::string& metric, int64_t replicas, const std::vector<int>& pods) {
  ScaledWorkload workload{.replicas = replicas, .existing = replicas, .now_s = 100};
  PodSamples samples;
  for (int use : pods) {
    Json& pod = workload.pods.emplace_back(scaling_yaml(R"({
      spec: {containers: [{name: a, resources: {requests: {cpu: 60m}}}],
             initContainers: [{name: i}, {name: b, restartPolicy: Always, resources: {requests: {cpu: 40m}}}]},
      status: {startTime: "1970-01-01T00:00:00Z", conditions: [{type: Ready, lastTransitionTime: "1970-01-01T00:00:50Z"}]}})"));
    const std::string name = std::to_string(workload.pods.size());
    pod["metadata"]["name"] = name;
    pod["status"]["phase"] = use == kPendingPod ? "Pending" : "Running";
    pod["status"]["conditions"][0]["status"] = use == kUnreadyPod ? "False" : "True";
    if (use == kLeavingPod) pod["metadata"]["deletionTimestamp"] = "1970-01-01T00:02:00Z";
    if (use != kUnmeasuredPod) samples[name] = {use < 0 ? 900.0 : use, use == kJustReadyPod ? 40 : 90};
  }
  return propose_by_pods(ScalingMetric(scaling_yaml(metric)), samples, workload);
}

}  // namespace

TEST_CASE("autoscaling: pods that are not measured damp a change and never turn it round") {
  const std::string half = "{type: Resource, resource: {name: cpu, target: {averageUtilization: 50}}}";
  const struct {
    int64_t replicas;
    std::vector<int> pods;
    int64_t wanted;
  } cases[] = {{2, {100, 100}, 4},
               {2, {54, 55}, 2},
               {2, {56, 56}, 3},
               {3, {10, 10, 10}, 1},
               {3, {100, kUnmeasuredPod, kUnmeasuredPod}, 3},
               {2, {200, kUnmeasuredPod}, 4},
               {4, {5, 5, 5, kUnmeasuredPod}, 3},
               {2, {40, kUnmeasuredPod}, 2},
               {2, {100, kPendingPod}, 2},
               {2, {10, kPendingPod}, 1},
               {2, {100, kUnreadyPod}, 2},
               {2, {100, kJustReadyPod}, 2},
               {1, {50, kLeavingPod}, 1},
               {9, {200, kUnmeasuredPod}, 9}};
  for (auto& c : cases) {
    CAPTURE(&c - cases);
    CHECK(proposal_for(half, c.replicas, c.pods)->replicas == c.wanted);
  }
  CHECK(proposal_for(half, 2, {30, 41})->current == scaling_yaml("{averageUtilization: 35, averageValue: 35m}"));
  CHECK(!proposal_for(half, 1, {kUnreadyPod}));
  CHECK(proposal_for(
            "{type: ContainerResource, containerResource: {name: cpu, container: b, target: {averageUtilization: 50}}}",
            1, {100})
            ->replicas == 5);
  CHECK(proposal_for("{type: Pods, pods: {metric: {name: cpu}, target: {averageValue: 300m}}}", 1, {kUnreadyPod})
            ->replicas == 3);
  CHECK(proposal_for("{type: Resource, resource: {name: memory, target: {averageUtilization: 50}}}", 1, {1})
            .error()
            .message == "missing request for memory in container a of Pod 1");
}

TEST_CASE("autoscaling: totals, also from zero and to it") {
  const struct {
    std::string target;
    int64_t replicas;
    double total;
    int64_t wanted;
  } cases[] = {{"averageValue", 0, 1, 1},  {"averageValue", 0, 10, 1}, {"averageValue", 2, 21, 2},
               {"averageValue", 2, 45, 5}, {"averageValue", 2, 0, 0},  {"value", 0, 25, 3},
               {"value", 2, 20, 4},        {"value", 2, 10.5, 2},      {"value", 2, 1e30, 2'000'000'000}};
  for (auto& c : cases) {
    CAPTURE(&c - cases);
    ScaledWorkload workload{.replicas = c.replicas, .existing = c.replicas};
    workload.pods.assign(static_cast<size_t>(c.replicas),
                         scaling_yaml("{status: {conditions: [{type: Ready, status: 'True'}]}}"));
    const ScalingMetric metric(scaling_yaml("{type: External, external: {target: {" + c.target + ": '10'}}}"));
    CHECK(propose_by_total(metric, c.total * 1000, workload)->replicas == c.wanted);
  }
}

TEST_CASE("autoscaling: windows, policies and bounds set the pace") {
  struct Moment {
    int at_s, wanted, replicas;
    std::string reason;
  };
  const std::string both =
      "policies: [{type: Pods, value: 4, periodSeconds: 60}, {type: Percent, value: 10, periodSeconds: 60}]";
  const struct {
    std::string behavior;
    int64_t replicas;
    std::vector<Moment> moments;
  } cases[] = {
      {"null",
       1,
       {{0, 9, 4, "ScaleUpLimit"},
        {15, 9, 8, "ScaleUpLimit"},
        {30, 9, 9, "DesiredWithinRange"},
        {329, 0, 9, "ScaleDownStabilized"},
        {331, 0, 1, "TooFewReplicas"}}},
      {"null", 60, {{0, 1, 60, "ScaleDownStabilized"}, {15, 500, 100, "TooManyReplicas"}}},
      {"{scaleDown: {stabilizationWindowSeconds: 0, " + both + "}}",
       80,
       {{0, 10, 72, "ScaleDownLimit"}, {30, 10, 72, "ScaleDownLimit"}, {60, 10, 64, "ScaleDownLimit"}}},
      {"{scaleDown: {stabilizationWindowSeconds: 0, selectPolicy: Min, " + both + "}}",
       80,
       {{0, 10, 76, "ScaleDownLimit"}}},
      {"{scaleUp: {selectPolicy: Disabled, " + both + "}}", 2, {{0, 10, 2, "ScaleUpLimit"}}},
      {"{scaleUp: {stabilizationWindowSeconds: 30, " + both + "}}",
       2,
       {{0, 9, 2, "ScaleUpStabilized"},
        {15, 3, 2, "ScaleUpStabilized"},
        {30, 9, 3, "ScaleUpStabilized"},
        {45, 9, 6, "ScaleUpLimit"}}},
      {"{scaleUp: {policies: [{type: Percent, value: 100, periodSeconds: 15}]}}", 0, {{0, 5, 1, "ScaleUpLimit"}}}};
  for (auto c : cases) {
    const Json spec = scaling_yaml("{maxReplicas: 100, behavior: " + c.behavior + "}");
    ScalingPace pace;
    for (auto& moment : c.moments) {
      INFO(c.behavior, " at ", moment.at_s);
      const MonoTime now{seconds(moment.at_s)};
      const ScalingStep step = pace.step(spec, c.replicas, moment.wanted, now);
      CHECK(step.replicas == moment.replicas);
      CHECK((step.limit.reason == moment.reason || step.stabilization.reason == moment.reason));
      pace.scaled(step.replicas - c.replicas, now);
      c.replicas = step.replicas;
    }
  }
}

TEST_CASE("autoscaling: a recommendation passes over bursts of work, not of memory, and forgets in time") {
  MonoTime now{};
  UsageHistory history(now);
  const auto use = [&](int hours, double millicores, double mebibytes) {
    for (int i = 0; i < hours; ++i) history.add(millicores, mebibytes * (1 << 20), now += std::chrono::hours(1));
  };
  use(1, 2000, 200);
  CHECK(history.recommend({}).is_null());
  use(19, 100, 100);
  CHECK(history.recommend({}) == scaling_yaml("{cpu: 119m, memory: 230Mi}"));
  const Json earlier = scaling_yaml("{cpu: 110m, memory: 1Gi}");
  CHECK(history.recommend(earlier) == earlier);
  use(5, 100, 100);
  CHECK(history.recommend(earlier) == scaling_yaml("{cpu: 110m, memory: 230Mi}"));
  use(9 * 24, 0, 1);
  CHECK(history.recommend(earlier) == scaling_yaml("{cpu: 10m, memory: 16Mi}"));
}

TEST_CASE("autoscaling: a resize changes no limit and no class, and restarts nothing") {
  const auto changed = [](const std::string& container, std::set<std::string> leave = {}) {
    Json patch = resize_to_recommended(scaling_yaml("{spec: {containers: [{name: a, " + container + "}]}}"),
                                       scaling_yaml("{a: {cpu: 200m, memory: 64Mi}}"), leave);
    return patch["spec"]["containers"][0]["resources"]["requests"];
  };
  const std::string small = "resources: {requests: {cpu: 10m, memory: 8Mi}";
  CHECK(changed(small + "}") == scaling_yaml("{cpu: 200m, memory: 64Mi}"));
  CHECK(changed(small + "}", {"cpu"}) == scaling_yaml("{memory: 64Mi}"));
  CHECK(changed(small + ", limits: {cpu: 10m, memory: 32Mi}}") == scaling_yaml("{memory: 31Mi}"));
  CHECK(changed(small + "}, resizePolicy: [{resourceName: memory, restartPolicy: RestartContainer}]") ==
        scaling_yaml("{cpu: 200m}"));
  CHECK(changed("resources: {}").is_null());
}
