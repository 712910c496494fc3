// How the server carries changes of a node into the cluster: never with its own rights.
#pragma once

#include <string>

#include "kube/client/add_on.h"
#include "ops/local_api/book.h"

namespace skerry::onsite {

// Gives those of the ledger that are pending their outcome, in their order. Blocks on the API. False: something was in
// the way that may pass.
bool merge_pending(Changes& changes, const std::string& node, const std::string& authorities,
                   client::AddOnContext& context);

// Carries it out with the rights of `client`, whatever the fields are now: somebody has accepted it.
Status force_change(client::Client& client, const Change& change, const std::string& node);

}  // namespace skerry::onsite
