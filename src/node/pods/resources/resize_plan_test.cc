#include "node/pods/resources/resize_plan.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::agent;

TEST_CASE("resize: more is granted where there is room, less always") {
  const auto answer = [](int wanted, int granted, int of_others) {
    const auto cpu = [](int milli) { return api::ResourceAmounts{{"cpu", api::Quantity::milli(milli)}}; };
    return refuse_resize(cpu(wanted), cpu(granted), cpu(of_others), {.cpu_milli = 1000}).value_or(Waiting{}).reason;
  };
  CHECK(answer(500, 100, 500) == "");
  CHECK(answer(501, 100, 500) == "Deferred");
  CHECK(answer(1001, 100, 0) == "Infeasible");
  CHECK(answer(600, 700, 900) == "");
}

TEST_CASE("resize: the pod's group holds both sizes meanwhile, and only the resource with that policy restarts") {
  Json pod = Json::parse(R"({"spec":{"containers":[{"name":"a","resources":{"limits":{"cpu":"2","memory":"100"}},
    "resizePolicy":[{"resourceName":"memory","restartPolicy":"RestartContainer"}]}]}})");
  Json& container = pod["spec"]["containers"][0];
  Observed seen;
  seen.sandbox.emplace().config.pod_resources = pod_resources(pod);
  auto& running = seen.containers.emplace_back();
  running.state = runtime::ContainerState::kRunning;
  running.config.name = "a";
  running.config.resources = container_resources(pod, container, {});
  CHECK(plan_resize(pod, seen, {}).updates.empty());

  running.config.resources.asked.clear();  // as an earlier release left it
  container["resources"]["limits"]["cpu"] = "1";
  CHECK(plan_resize(pod, seen, {}).updates.size() == 1);
  container["resources"]["limits"]["memory"] = "200";
  const ResizePlan plan = plan_resize(pod, seen, {});
  CHECK(plan.restarts.size() == 1);
  CHECK(plan.meanwhile.cpu_quota_us == 200'000);
  CHECK(plan.meanwhile.memory_limit_bytes == 200);
  CHECK(plan.at_last.cpu_quota_us == 100'000);
}

TEST_CASE("resize: a deferred resize that ranks higher keeps room from others only if it fits") {
  const auto cpu = [](int milli) { return api::ResourceAmounts{{"cpu", api::Quantity::milli(milli)}}; };
  const auto is_granted = [&](int other_wants, int64_t other_priority) {
    const ResizeRequest request{"a", cpu(500), cpu(100), 5}, other{"b", cpu(other_wants), cpu(100), other_priority};
    return !refuse_resize_in_order(request, {other}, cpu(100), {.cpu_milli = 1000});
  };
  CHECK(is_granted(500, 9));
  CHECK_FALSE(is_granted(501, 9));
  CHECK(is_granted(501, 1));
  CHECK_FALSE(is_granted(900, 9));
  CHECK(is_granted(901, 9));
}
