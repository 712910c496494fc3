// The built-in ValueAddTransformer: sets a field, or inserts an element into the file path that the field holds.
#pragma once

#include "delivery/kustomize/builtins.h"

namespace skerry::kustomize {

Result<Step> value_add_step(const Json& config, const Loader& loader);

}  // namespace skerry::kustomize
