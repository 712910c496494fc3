// Moving a server's cluster to another kind of store, while the server does not run.
//
// The old store is shut and copied to a snapshot, "before-move.db", which stays; then it is removed, and the new one
// filled. Each step is noted before it is taken and can be taken again. While there is a note no server starts here,
// and another move goes on from it, to any store: also back to the kind it came from.
#pragma once

#include <string>

#include "control/cluster/datastore.h"

namespace skerry::app {

// Conflict while a move is unfinished.
Status check_not_moving(const Layout& layout);

// `to`: "sqlite", "raft", or the endpoints of an etcd, for which the other settings datastore-... hold. The data
// directory is locked.
Status move_datastore(const DatastoreParts& parts, const std::string& to);

}  // namespace skerry::app
