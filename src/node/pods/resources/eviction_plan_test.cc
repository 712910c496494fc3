#include "node/pods/resources/eviction_plan.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::agent;

TEST_CASE("eviction: who is beyond his request goes first, then by priority, then who is furthest beyond") {
  const auto order = [](Scarce what, int64_t level) {
    std::vector<Consumer> pods = {{"within", -5, 900, 800}, {"important", 10, 0, 700}, {"little", 0, 0, 10},
                                  {"large", 0, 500, 600},   {"far", 0, 100, 400},      {"ended", 99, 0, 90, true}};
    std::string names;
    while (const Consumer* next = choose_to_evict(pods, {what, level, 0, true})) {
      names += next->uid + " ";
      pods.erase(pods.begin() + (next - pods.data()));
    }
    return names;
  };
  CHECK(order(Scarce::kMemory, 1000) == "far large little important within ");
  CHECK(order(Scarce::kDisk, 1000) == "ended far large important within ");
  CHECK(order(Scarce::kDisk, 100'000) == "");
}

TEST_CASE("eviction: who is filling the disk goes before who has long had more, unless he has asked for it") {
  std::vector<Consumer> pods = {{"cache", 0, 0, 9000, false, 100}, {"filler", 10, 0, 2000, false, 2000}};
  const Shortage shortage{Scarce::kDisk, 1000, 900, true};
  CHECK(choose_to_evict(pods, shortage)->uid == "filler");
  pods[1].request = 2000;
  CHECK(choose_to_evict(pods, shortage)->uid == "cache");
  // Something else has filled it: he goes only when there is hardly anything left.
  pods.pop_back();
  CHECK_FALSE(choose_to_evict(pods, {Scarce::kDisk, 1000, 200, true}));
  CHECK(choose_to_evict(pods, {Scarce::kDisk, 1000, 50, true}));
}

TEST_CASE("eviction: under memory pressure only best effort is refused, under any other all but critical pods") {
  const char* asks = R"({"containers":[{"resources":{"requests":{"cpu":"1"}}}]})";
  const struct {
    const char* spec;
    NodePressure pressure;
    bool refused;
  } rows[] = {{"{}", {}, false},
              {"{}", {.memory = true}, true},
              {R"({"tolerations":[{"operator":"Exists"}]})", {.memory = true}, false},
              {asks, {.memory = true}, false},
              {asks, {.memory = true, .pids = true}, true},
              {R"({"priority":2000000000})", {.disk = true}, false}};
  for (const auto& row : rows)
    CHECK(refuse_under_pressure({{"spec", Json::parse(row.spec)}}, row.pressure).has_value() == row.refused);
}

TEST_CASE("eviction: a container's logs count against its own limit") {
  const Json pod =
      Json::parse(R"({"spec":{"containers":[{"name":"a","resources":{"limits":{"ephemeral-storage":"1Ki"}}}]}})");
  PodDiskUse use;
  use.containers["a"] = {{1000, 1}, {24, 1}};
  CHECK_FALSE(beyond_storage_limits(pod, use));
  ++use.containers["a"].logs.bytes;
  CHECK(beyond_storage_limits(pod, use) == "Container a exceeded its local ephemeral storage limit \"1Ki\". ");
}
