// A witness as a member: where it is, and what the log says of it.
//
// Member::address is a folder ("/mnt/share") or a process ("host:port"). Member::details is the subterm, eight bytes,
// and for a process its key.
#pragma once

#include <cstdint>
#include <string>

#include "lib/base/result.h"
#include "store/raft/member.h"
#include "store/raft/witness/rules.h"

namespace skerry::raft::witness {

// Null if there is none. There is at most one.
const Member* find_witness(const Members& members);

uint64_t subterm_of(const Member& witness);
Member in_next_subterm(Member witness);

// A new witness with the id `id`, for Node::add_member(). `address` may lack the port. Invalid; a process needs its
// `token`, a folder takes none.
Result<Member> describe(MemberId id, std::string name, const std::string& address, const std::string& token);
// Makes its record: once, before it is added. Blocks for a few seconds at most.
Status create(const Member& witness, uint64_t cluster);

// Blocks: for two seconds at most on a process, and for as long as a share hangs.
Result<Answer> ask(const Member& witness, const Request& request);

}  // namespace skerry::raft::witness
