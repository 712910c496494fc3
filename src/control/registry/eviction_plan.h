// What a PodDisruptionBudget says to the eviction of one of its pods. Pure.
#pragma once

#include <string>

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::registry {

// Pods that no budget protects: they serve nobody yet, or no longer.
bool is_unprotected(const Json& pod);

// True if the eviction takes one of the disruptions that are allowed, false if it needs none (the pod is not healthy,
// and the budget says that such a one may go). Else the refusal: 429 with the cause "DisruptionBudget", as Kubernetes
// words it.
Result<bool> ask_budget(const Json& budget, const Json& pod);

// Takes that disruption. The disruption controller forgets it once the pod is gone, or was not deleted after all.
void charge_budget(Json& budget, const std::string& pod, const std::string& now);

}  // namespace skerry::registry
