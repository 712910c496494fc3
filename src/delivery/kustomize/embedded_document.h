// JSON or YAML in a string of a resource, in which a replacement sets a field.
#pragma once

#include <string>
#include <string_view>

#include "delivery/kustomize/node.h"

namespace skerry::kustomize {

// Returns `document` in the format of `original`, from which it was parsed. YAML keeps the order of its keys, its
// quotes and the comments at its head.
std::string write_embedded(const Node& document, std::string_view original);

}  // namespace skerry::kustomize
