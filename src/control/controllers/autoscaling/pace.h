// ScalingPace: how much of what the metrics ask for is done now: stabilization, policies, bounds. Pure.
#pragma once

#include <string_view>
#include <vector>

#include "lib/base/clock.h"
#include "lib/json/json.h"

namespace skerry::controllers {

struct ScalingStep {
  struct Why {
    std::string_view reason, message;
  };
  int64_t replicas = 0;
  Why stabilization, limit;  // for the conditions AbleToScale and ScalingLimited
  bool limited = false;
};

class ScalingPace {
 public:
  // `spec`: the autoscaler's. What there is at the first call counts as asked for, so a server that has just started
  // takes nothing away before a whole window has passed.
  ScalingStep step(const Json& spec, int64_t current, int64_t wanted, MonoTime now);
  void scaled(int64_t by, MonoTime now) { changes_.push_back({now, by}); }

 private:
  struct Noted {
    MonoTime at;
    int64_t replicas;
  };
  int64_t stabilize(const Json& behavior, int64_t current, int64_t wanted, MonoTime now);
  // How far from `current` the rules of a direction (+1, -1) let it go.
  int64_t reach(const Json& rules, int direction, int64_t current, MonoTime now) const;

  std::vector<Noted> wishes_, changes_;  // the oldest first
};

}  // namespace skerry::controllers
