// The objects that k3s installs, and the parts of Skerry that replace them. Pure.
#pragma once

#include <string_view>

#include "ops/migrate/cluster_facts.h"

namespace skerry::migrate {

// k3s puts it on what it applies from its manifests.
inline constexpr char kAddonLabel[] = "objectset.rio.cattle.io/hash";

// Whether this is one of Traefik's resources that the built-in ingress does not read.
bool needs_traefik(const api::Gvr& gvr);
// Whether k3s's Traefik is installed, is known to have no objects of such resources, and is not customized.
bool can_replace_traefik(const ClusterFacts& cluster);
// Whether it is installed and stays, so that the built-in ingress must be off.
bool keeps_traefik(const ClusterFacts& cluster);

// Whether only a controller of k3s would remove this finalizer.
bool is_k3s_finalizer(std::string_view name);
// Whether Skerry creates its own object in place of this one.
bool is_recreated(const api::Gvr& gvr, const api::Object& object);

// Returns a sentence that names the replacement, or "" if the object stays.
std::string_view replacement_of(const ClusterFacts& cluster, const api::Gvr& gvr, const api::Object& object);

}  // namespace skerry::migrate
