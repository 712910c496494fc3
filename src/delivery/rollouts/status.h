// The status of a Rollout: what it tells, and what people tell the controller by it. Pure.
#pragma once

#include "delivery/rollouts/plan.h"

namespace skerry::rollouts {

// From the next plan on, all goes back to the stable version. The first reason stays.
void abort_update(const Observed& observed, Plan& plan, const std::string& why);
// Completes a plan's status: numbers, conditions, the progress deadline, the phase.
void summarize(const Observed& observed, Plan& plan);
// That of a Rollout for which nothing can be done.
Json invalid_status(Json status, const std::string& message, const std::string& now);

// Is it about this generation of the spec?
bool is_observed(const Json& rollout);

// The status that asks for it, as Argo's plugin for kubectl does. BadRequest where it has no meaning now.
enum class Order { kPromote, kPromoteFully, kAbort, kRetry };
Result<Json> status_after(Order order, const Json& rollout);

}  // namespace skerry::rollouts
