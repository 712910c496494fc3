// The rows of `skerry hub machines` and of the web page.
#pragma once

#include "delivery/fleet/layout/declarations.h"
#include "kube/client/add_on.h"
#include "ops/enrollment/queue.h"

namespace skerry::enrollment {

// Each row has the fields of a Machine's spec that are known, and state, message and address. Waiting machines are
// first.
Result<Json> list_machines(client::AddOnContext& context, const fleet::Declarations& declarations,
                           Queue::Entries waiting, bool only_waiting);

}  // namespace skerry::enrollment
