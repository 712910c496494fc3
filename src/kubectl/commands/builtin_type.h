// What the tables in the executable know of a kind.
#pragma once

#include "kube/api/schema.h"
#include "kubectl/commands/mapping.h"
#include "lib/base/result.h"

namespace skerry::kubectl {

// Null for kinds that are not built in.
const api::Schema* builtin_type(const Mapping& mapping);

// What commands that work on built-in kinds alone say of another one.
Error not_builtin(const Mapping& mapping);

}  // namespace skerry::kubectl
