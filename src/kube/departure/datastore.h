// Whether the datastore of a server that is uninstalled is still needed. Pure.
#pragma once

#include "lib/json/json.h"

namespace skerry::departure {

// Whether the probed member list shows another server with all committed writes. Only one whose name sorts before
// this server's counts, so that servers which are uninstalled at the same time do not rely on each other.
bool has_current_peer(const Json& members);

// The merge patch with which an agent records on its Node that it was uninstalled. Its next report voids that.
Json uninstalled_patch(const Json& node);
// Whether this is the Node of an agent that may still exist, even if it is off.
bool is_installed_agent(const Json& node);

}  // namespace skerry::departure
