// Image volumes: which images a pod needs beside its containers'. The runtime mounts them. Pure.
#pragma once

#include <string>
#include <vector>

#include "lib/json/json.h"

namespace skerry::agent {

// The volume of that name in the form that Images takes a container in; null if it is no image volume.
Json image_volume(const Json& pod, const std::string& name);
// All containers and image volumes.
std::vector<Json> image_users(const Json& pod);

}  // namespace skerry::agent
