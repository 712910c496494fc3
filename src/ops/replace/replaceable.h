// Whether a node may be replaced (kube/departure/check.h), and the annotation with which a person confirms a loss.
#pragma once

#include <vector>

#include "kube/client/client.h"
#include "kube/departure/cluster.h"

namespace skerry::estate {

// Conflict if the node has the last in-sync copy of a volume. The message has the command that confirms the loss.
Status check_replaceable(client::Client& client, const api::Object& node, std::vector<departure::Voter> voters);

// The same for a machine whose Node was deleted. Its claims already ask for a confirmation, so the message refers to
// that. It names no claim, because the cluster has no key left with which to authenticate a recovery code.
Status check_deleted_node_replaceable(client::Client& client, const std::string& name);

}  // namespace skerry::estate
