// Which hosts and Services the server may call for a Source (client/tenant_calls.h).
#pragma once

#include "client/client.h"
#include "source/source.h"

namespace skerry::gitops {

// Sets `may_reach` and `locate`. The client outlives the limits.
Status guard_fetch(client::Client& client, const Json& source, const source::Origin& origin, source::Limits& limits);

}  // namespace skerry::gitops
