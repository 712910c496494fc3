// The node's events that wait for the server stand in the mirror's file. It is not written for them alone but every
// five minutes, so that a node without its server does not wear its flash.
#pragma once

#include "kube/client/events.h"
#include "node/sync/node_state.h"

namespace skerry::agent {

// `state` outlives the recorder that is given this.
client::EventRecorder::Keeper event_notes(NodeState& state);

}  // namespace skerry::agent
