// Routes for the `skerry hub` commands whose objects RBAC cannot grant narrowly enough.
//
// Tokens are Secrets of kube-system, and whoever can patch a Site can change its labels and its key. So each route
// checks a subresource that exists only in RBAC rules, and then makes one limited change with the hub's own rights.
#pragma once

#include <vector>

#include "delivery/fleet/hub/feature.h"
#include "kube/client/api_route.h"

namespace skerry::fleet {

// POST a request of site_tokens.h. It needs the verb of its action on sites/tokens.
inline constexpr char kHubTokensPath[] = "/v1-skerry/hub/tokens";
// POST {site, spec} to pause, resume, abort or retry. It needs `update` on sites/rollout or, without a site, on
// fleets/rollout.
inline constexpr char kHubRolloutPath[] = "/v1-skerry/hub/rollout";

// Whether a merge patch for the spec of a Site or the Fleet is one that kHubRolloutPath accepts. Pure.
bool only_controls_rollout(const Json& spec);

// Adds the routes. They answer while the returned feature runs.
MakeHubFeature add_command_routes(std::vector<client::ApiRoute>& routes);

}  // namespace skerry::fleet
