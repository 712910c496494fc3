// How the server writes a charter (kube/client/node_sources.h). Both ask the server first, and write only what differs.
#pragma once

#include <string_view>

#include "kube/client/client.h"

namespace skerry::client {

// `service` has the name and the annotations; other annotations of the one that is there stay. True: it was written.
Result<bool> put_charter(Client& client, Json service);
// That it is not there is no Error.
Status remove_charter(Client& client, std::string_view name);

}  // namespace skerry::client
