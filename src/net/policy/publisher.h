// The server's side: while there is any policy or a mesh, a NetworkIdentity for each pod with an address and for each
// namespace, and the charter that makes nodes follow them. Nodes may not read each other's pods.
#pragma once

#include <memory>

#include "kube/client/add_on.h"

namespace skerry::policy {

// Creates or updates it if it differs. With a null `spec` it is deleted.
Status put_identity(client::Client& client, const std::string& name, Json spec);

// Not `enabled`: it only tells nodes that policies are somebody else's business.
std::unique_ptr<client::AddOn> make_publisher(client::AddOnContext& context, bool enabled);
// For a server that enforces them again, before there is one.
Status withdraw_off_charter(client::Client& client);

}  // namespace skerry::policy
