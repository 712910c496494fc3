// The ReplicaSets of a Rollout.
#pragma once

#include "delivery/rollouts/plan.h"
#include "kube/client/client.h"

namespace skerry::rollouts {

std::string hash_of_template(Json pod_template);

// As Observed has them. That of the template is made, without pods, or gets the highest revision.
Result<std::vector<Version>> load_versions(client::Client& client, const api::Object& rollout, const Json& spec);
// Writes what the plan changes, and deletes those beyond the history. Returns what is to be told.
Result<std::vector<Event>> write_versions(client::Client& client, const Observed& observed, const Plan& plan);

}  // namespace skerry::rollouts
