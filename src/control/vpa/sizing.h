// The resources that a recommendation gives the containers of a pod. Pure.
#pragma once

#include <vector>

#include "control/vpa/spec.h"

namespace skerry::vpa {

struct Change {
  std::string list, container, resource;  // `list` is "containers" or "initContainers".
  std::string request, limit;             // The limit is empty if the container has none.
  bool raises = false;
  bool restarts = false;  // if it is made in place, by the container's resizePolicy
};

enum class Occasion : uint8_t {
  kCreation,  // All requests are set to the target.
  kUpdate,    // Nothing changes unless a request is outside its bounds.
};

// `autoscaler` has the recommendation in its status. The results stay within the namespace's LimitRanges.
std::vector<Change> changes_for(const Json& pod, const Spec& spec, const Json& autoscaler,
                                const std::vector<api::ObjectPtr>& limit_ranges, Occasion occasion);

void apply_changes(const std::vector<Change>& changes, Json& pod);

bool meets_eviction_requirements(const std::vector<Change>& changes, const Spec& spec);

}  // namespace skerry::vpa
