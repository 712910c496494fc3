// Finds out which members are alive now. The member list shows a death only after some seconds.
#pragma once

#include <set>

#include "lib/base/clock.h"
#include "store/raft/node.h"
#include "store/raft_transport/tls_transport.h"

namespace skerry::app {

// Returns this member and those that give a sign of life after the call has begun. Blocks for about a second, and for
// about three if a member has just died.
std::set<raft::MemberId> probe_members(const raft::NodeStatus& status, const peers::TlsTransport& transport,
                                       const Clock& clock);

}  // namespace skerry::app
