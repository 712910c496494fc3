// Reports the clone of another server, which the Raft transport has told to stop.
#pragma once

#include "kube/client/client.h"
#include "kube/client/events.h"
#include "store/raft/member.h"

namespace skerry::app {

// Records an event, and annotates the member's Node if it has one, as a node does for its own clone.
void report_duplicate_member(const raft::Peer& duplicate, const raft::Members& members, client::Client& client,
                             client::EventRecorder& events);

}  // namespace skerry::app
