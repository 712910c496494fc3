// How many pods a canary has where their number is its weight, and how it gets there. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "control/controllers/deployment_plan.h"

namespace skerry::rollouts {

struct Split {
  int64_t canary = 0, stable = 0;
  bool operator==(const Split&) const = default;
};
// The one that comes nearest to the percentage, with a pod more if that may be. Between 0 and 100 both sides have one.
Split split_by_weight(int64_t replicas, int64_t percent, bool may_surge);

struct Size {
  int64_t now = 0, available = 0, wanted = 0;
};
// One move towards what is wanted, within surge and unavailability. The first shrink first, the last grow first.
controllers::Sizes approach(const controllers::DeploymentFacts& bounds, const std::vector<Size>& sets);

}  // namespace skerry::rollouts
