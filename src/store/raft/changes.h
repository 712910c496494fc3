// What a leader makes of a request to change the members. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "lib/base/result.h"
#include "store/raft/member.h"

namespace skerry::raft {

// The numbers go over the wire.
enum class ChangeOp : uint8_t { kAdd = 1, kPromote = 2, kRemove = 3, kUpdate = 4 };

// The members afterwards: the same, if it has been done. `reachable`: who answers, the leader among them.
Result<Members> plan_change(const Members& members, ChangeOp op, const Member& subject,
                            const std::vector<MemberId>& reachable);

}  // namespace skerry::raft
