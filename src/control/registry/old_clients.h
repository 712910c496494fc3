// Requests that clients of earlier releases send in another form than Kubernetes' clients do.
#pragma once

#include <optional>

#include "kube/api/request.h"

namespace skerry::registry {

// `skerry kubectl` of 31cf7654 and earlier patches a PodDisruptionBudget's selector with only the labels that changed.
// Returns such a strategic merge patch with the directive to merge, and nothing for any other request.
std::optional<Json> with_merged_selector(const api::Request& request);

}  // namespace skerry::registry
