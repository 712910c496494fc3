// Finds out which members are alive now. The member list shows a death only after some seconds.
#pragma once

#include <set>

#include "lib/base/clock.h"
#include "store/raft/node.h"
#include "store/raft_transport/tls_transport.h"
#include "store/store/store.h"

namespace skerry::app {

// Returns this member and those that give a sign of life after the call has begun. Blocks for about a second, and for
// about three if a member has just died.
std::set<raft::MemberId> probe_members(const raft::NodeStatus& status, const peers::TlsTransport& transport,
                                       const Clock& clock);

// Waits for each of `servers` to write a heartbeat (presence.h) after `revision`. Returns those that did not in time.
std::set<raft::MemberId> without_heartbeat(std::set<raft::MemberId> servers, store::Store& store, int64_t revision,
                                           const Clock& clock, milliseconds patience);

}  // namespace skerry::app
