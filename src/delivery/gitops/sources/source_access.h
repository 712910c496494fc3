// Which hosts and Services the server may call for a Source (kube/client/tenant_calls.h).
#pragma once

#include "delivery/source/source.h"
#include "kube/client/client.h"

namespace skerry::gitops {

// Sets `may_reach` and `locate`. The client outlives the limits.
Status guard_fetch(client::Client& client, const Json& source, const source::Origin& origin, source::Limits& limits);

}  // namespace skerry::gitops
