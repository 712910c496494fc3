#include "node/common/qos.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::agent;

TEST_CASE("qos: whom the kernel kills first, and who may swap") {
  const char* tenth = R"({"requests":{"memory":"100"}})";
  const struct {
    const char *spec, *resources;
    int oom, swap;
  } rows[] = {{"{}", "{}", 1000, 0},
              {"{}", R"({"limits":{"cpu":"1","memory":"100"}})", -997, 0},
              {"{}", tenth, 900, 50},
              {"{}", R"({"requests":{"cpu":"1"}})", 999, 0},
              {"{}", R"({"requests":{"memory":"1000"},"limits":{"memory":"1000"}})", 3, 0},
              {R"({"resources":{"requests":{"memory":"300"}}})", tenth, 700, 50},
              {R"({"priority":2000001000,"priorityClassName":"system-node-critical"})", tenth, -997, 0}};
  for (const auto& row : rows) {
    Json pod = {{"spec", Json::parse(row.spec)}};
    const Json container = pod["spec"]["containers"][0] = {{"resources", Json::parse(row.resources)}};
    const auto given = container_resources(pod, container, {1000, 500});
    CHECK(given.oom_score_adj == row.oom);
    CHECK(given.swap_bytes == row.swap);
  }
}

TEST_CASE("qos: a pod is limited, with its overhead, in what all of its containers are") {
  const auto given = pod_resources(Json::parse(R"({"spec":{"overhead":{"cpu":"500m","memory":"10"},
    "initContainers":[{"resources":{"limits":{"memory":"300"}}}],
    "containers":[{"resources":{"limits":{"cpu":"1","memory":"100"}}}]}})"));
  CHECK(given.cpu_shares == 1536);
  CHECK(given.memory_limit_bytes == 310);
  CHECK_FALSE(given.cpu_quota_us);
}
