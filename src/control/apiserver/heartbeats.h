// The server's side of a node's heartbeat (kube/api/heartbeat.h).
#pragma once

#include "control/apiserver/asker.h"
#include "control/apiserver/pipeline.h"
#include "lib/base/clock.h"
#include "lib/http/server.h"

namespace skerry::apiserver {

// Renews the Lease of the node that asks, with that node's rights. An Error has not been answered.
Status serve_heartbeat(const http::Request& request, http::ResponseWriter& writer, const Asker& asker,
                       Pipeline& pipeline, WallTime now, milliseconds grace);

}  // namespace skerry::apiserver
