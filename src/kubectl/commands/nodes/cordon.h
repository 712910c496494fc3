// Taking nodes out of scheduling and back.
#pragma once

#include <vector>

#include "kubectl/commands/select.h"
#include "kubectl/commands/session.h"
#include "kubectl/commands/write_flags.h"
#include "lib/base/result.h"

namespace skerry::kubectl {

// The nodes that words and --selector name.
Result<std::vector<Item>> select_nodes(Session& session);
// Sets spec.unschedulable and says so. Failures are shown.
Status cordon_nodes(Session& session, const std::vector<Item>& nodes, bool unschedulable, DryRun dry_run);

}  // namespace skerry::kubectl
