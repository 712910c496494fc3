// Whether a node may be replaced (kube/departure/check.h), and the annotation with which a person confirms a loss.
#pragma once

#include <vector>

#include "kube/client/client.h"
#include "kube/departure/cluster.h"

namespace skerry::estate {

// Conflict if the node has the last in-sync copy of a volume. The message has the command that confirms the loss.
Status check_replaceable(client::Client& client, const api::Object& node, std::vector<departure::Voter> voters);

}  // namespace skerry::estate
