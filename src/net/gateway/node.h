// A node's side: keeps in its mirror what the charter names, and adds the plans to the table of its proxy.
#pragma once

#include "net/ingress/entrance.h"

namespace skerry::gateway {

// Before the mirror is started.
ingress::Entrance::Guest make_guest(client::NodeSources& mirror);

}  // namespace skerry::gateway
