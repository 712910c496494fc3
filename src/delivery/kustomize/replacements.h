// Replacements: a value of one resource copied to fields of others.
#pragma once

#include <string>
#include <vector>

#include "delivery/kustomize/resource.h"

namespace skerry::kustomize {

// One entry of `replacements:`: {source: {...} or sourceValue, targets: [...]}.
Status apply_replacement(ResMap& resources, const Json& replacement);

// Returns what stands at such a path, or null. Elements are found by their exact key.
Result<const Node*> find_field(const Node& root, const std::vector<std::string>& path);

// "spec.containers.[name=a.b].image" into its parts; dots in brackets and after a backslash do not part.
std::vector<std::string> split_field_path(std::string_view path);

}  // namespace skerry::kustomize
