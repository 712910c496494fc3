// What objects of the mirror refer to: the node needs these, too, where it starts without its server.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "kube/api/gvr.h"
#include "kube/api/object.h"
#include "kube/client/node_sources.h"
#include "lib/json/json.h"

namespace skerry::agent {

using client::Reference;

// Returns the referenced object, usually from the mirror.
using Lookup = std::function<Result<api::ObjectPtr>(const Reference&)>;

// Stands for all ClusterTrustBundles.
Reference any_trust_bundle();

// One step only: what those refer to in turn is asked for when they are there.
std::set<Reference> references_of(const api::Gvr& gvr, const Json& object);

// Each object that is followed is a watch, some 9 KB here and as much on the server. A pod that names more than this is
// refused (node/pods/admit.h), and nothing of what it names is fetched.
inline constexpr size_t kMostReferencesOfPod = 1000;

}  // namespace skerry::agent
