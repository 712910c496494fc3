#include "node/common/thresholds.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::agent;

TEST_CASE("thresholds: what is not named has a default that suits small boxes and large disks") {
  const auto hard = *parse_hard_thresholds({"pid.available<7.5%", "nodefs.inodesFree<100%"});
  CHECK(kept_free(hard, Scarce::kPids, 1000) == 75);
  CHECK(kept_free(hard, Scarce::kInodes, 1000) == 0);
  CHECK(kept_free(hard, Scarce::kMemory, 200 << 20) == 10 << 20);
  CHECK(kept_free(hard, Scarce::kDisk, int64_t{1} << 40) == int64_t{2} << 30);
  for (const char* wrong :
       {"", "memory<1", "memory.available>1", "memory.available<-1", "memory.available<101%", "memory.available<%"})
    CHECK_FALSE(parse_hard_thresholds({wrong}));
  CHECK_FALSE(parse_soft_thresholds({"memory.available<1"}, {"pid.available=1s"}));
  CHECK_FALSE(parse_reserved({"gpu=1"}));
}

TEST_CASE("thresholds: a soft one has to be crossed without a break, and its condition outlasts it") {
  ThresholdWatch watch(*parse_soft_thresholds({"pid.available<100"}, {"pid.available=30s"}), seconds(60));
  const struct {
    int at_s, available;
    bool pressure, evicts;
  } rows[] = {{0, 100, false, false}, {10, 99, true, false}, {30, 100, true, false},  {40, 99, true, false},
              {69, 99, true, false},  {70, 99, true, true},  {130, 500, true, false}, {131, 500, false, false}};
  for (const auto& row : rows) {
    CAPTURE(row.at_s);
    const auto verdict = watch.judge({{Scarce::kPids, {row.available, 1000}}}, MonoTime{} + seconds(row.at_s));
    CHECK(verdict.pressure.pids == row.pressure);
    CHECK(verdict.shortages.empty() != row.evicts);
  }
}
