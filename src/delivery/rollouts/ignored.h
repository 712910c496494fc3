// Fields of Rollouts and analyses that are valid but have no effect, or not the one that they ask for. What cannot work
// at all is refused instead (spec.h, metric.h). Pure.
#pragma once

#include <string>
#include <vector>

#include "lib/json/json.h"

namespace skerry::rollouts {

// Each is "path: why".
std::vector<std::string> ignored_in_rollout(const Json& spec);
std::vector<std::string> ignored_in_analysis(const Json& spec);

// Writes them to `status` as ignoredFields. Returns the message for an event, unless `before` has the same.
std::string note_ignored(const std::vector<std::string>& ignored, const Json& before, Json& status);

}  // namespace skerry::rollouts
