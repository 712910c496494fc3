// The ConfigMaps and Secrets that the root Kustomization names (flux_root.h).
#pragma once

#include "delivery/render/render.h"

namespace skerry::render {

// Returns the age keys in the Secret of the Kustomization's `decryption`. A missing Secret is an error only if the
// cluster has no other keys.
Result<std::string> flux_root_keys(const Json& kustomization, const Cluster& cluster);

// Returns the variables of postBuild. A ConfigMap or Secret among `objects` counts as if it were already applied.
// Adds the values that come from Secrets to `secrets`.
Result<Json> flux_root_variables(const Json& options, const std::vector<Json>& objects, const Cluster& cluster,
                                 std::vector<std::string>& secrets);

}  // namespace skerry::render
