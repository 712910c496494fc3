// Hands a cluster over from Flux's controllers to the translator. applications/flux_adoption.h has the Applications'
// part.
#pragma once

#include <functional>
#include <string>

#include "kube/client/client.h"
#include "lib/base/clock.h"

namespace skerry::gitops::flux {

// Scales the controllers to zero, waits for their pods to exit, and replaces their CRDs with Skerry's. The translator
// starts with the last CRD, so the two never run together. Returns once it has translated the Kustomizations and
// HelmReleases. After an interruption, call it again. It changes nothing if the cluster needs a feature that Skerry
// lacks. Before its first change, it reports what may restart pods through `progress`.
Status hand_over(client::Client& client, Clock& clock, MonoTime deadline,
                 const std::function<void(const std::string&)>& progress);

// Whether hand_over() has made it Skerry's CRD. The translator has to run while one exists. Other CRDs of Skerry's
// start nothing, because they may be left from a setting that has been removed.
bool is_adopted_crd(const api::Object& crd);

}  // namespace skerry::gitops::flux
