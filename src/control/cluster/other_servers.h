// What the API of a server answers to other servers, and about them: joining (shared_files.h) and `skerry member`.
#pragma once

#include "control/apiserver/server.h"
#include "control/cluster/datastore.h"

namespace skerry::app {

// Also gives `server` its tokens. Once the authorities are on the disk, and `server` has its other commands.
// `membership`: null unless the store is Raft's; it outlives the server.
Status serve_other_servers(apiserver::ServerOptions& server, const DatastoreParts& parts, Membership* membership);

}  // namespace skerry::app
