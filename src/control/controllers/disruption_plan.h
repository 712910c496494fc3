// How many pods a PodDisruptionBudget lets go, from its pods and their controllers' scale. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::controllers {

// All but a plain number of minAvailable is a share of how many pods there should be, which their controllers know.
bool needs_scale(const Json& budget);

// The time in Unix seconds, for comparing with the time stamp `since` of this pod (ages.h).
using NowBeside = std::function<int64_t(const std::string& pod, const std::string& since)>;

struct DisruptionPlan {
  Json status;                           // the budget's new one
  std::vector<std::string> not_deleted;  // pods that an eviction was granted for and that stayed
  int64_t recheck_s = 0;                 // when the next grant runs out; 0: there is none
};
// `scale`: the sum over the pods' controllers, where needs_scale(). BadRequest if the budget's numbers make no sense.
Result<DisruptionPlan> plan_disruptions(const Json& budget, const std::vector<Json>& pods, int64_t scale,
                                        const NowBeside& now_beside, const std::string& now);

// Where that cannot be known: nothing may go, and `why` is told.
Json unknown_disruptions(const Json& budget, const std::string& why, const std::string& now);

// Seconds until the condition DisruptionTarget of a pod that was not deleted after all is out of date; 0: it is;
// negative: there is none, or it stays true.
int64_t disruption_target_stale_in_s(const Json& pod, const NowBeside& now_beside);

}  // namespace skerry::controllers
