// The scheduler's part in dynamic resource allocation: a pod goes where its ResourceClaims are or can be allocated, and
// they are allocated and reserved for it before it is bound.
#pragma once

#include "control/scheduler/extension.h"

namespace skerry::scheduler {

std::unique_ptr<Extension> make_dynamic_resources(const ExtensionParts& parts);

}  // namespace skerry::scheduler
