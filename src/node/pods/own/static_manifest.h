// What the file of a static pod means: the pod that runs, and its picture for the API. Pure.
#pragma once

#include <string>
#include <string_view>

#include "lib/json/json.h"

namespace skerry::agent {

// One Pod in YAML or JSON, with defaults, checked as the API would, and named "<name>-<node>". Its uid is a hash of
// all that: the same file is the same pod, a changed one another. It may refer to nothing in the API.
Result<Json> static_pod_of(std::string_view text, const std::string& node);

Json mirror_pod_of(const Json& static_pod, const std::string& node_uid);
// The uid of the static pod that this one is the picture of.
std::string mirrored_uid(const Json& mirror_pod);

// For a pod that no server has given one.
std::string uid_from(std::string_view identity);

}  // namespace skerry::agent
