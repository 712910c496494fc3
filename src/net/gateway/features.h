// The features that a GatewayClass reports: those that Skerry serves and that the installed CRDs can express. Pure.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "lib/json/json.h"

namespace skerry::gateway {

// Returns the CRD of a resource such as "httproutes", or null.
using FindDefinition = std::function<Json(const std::string& resource)>;

// In ascending order, as the API requires.
std::vector<std::string> supported_features(const FindDefinition& find_definition);

}  // namespace skerry::gateway
