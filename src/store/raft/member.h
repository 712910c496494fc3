// Member: one of those who keep the log, or vote on it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "store/raft/transport.h"

namespace skerry::raft {

// The numbers lie in the log.
enum class Kind : uint8_t {
  kLearner = 0,  // gets the log, does not count
  kVoter = 1,
  kWitness = 2,  // votes, keeps no entries, never leads (witness/)
};

struct Member {
  MemberId id = 0;
  std::string name;
  std::string address;  // for the transport; of a witness: where it is found
  Kind kind = Kind::kLearner;
  bool promote = false;  // a learner whom the leader makes a voter once it has caught up
  std::string details;   // opaque, at most kMaxDetailsBytes: the API's URL, the version
  bool operator==(const Member&) const = default;
};
using Members = std::vector<Member>;
inline constexpr size_t kMaxMembers = 16;
inline constexpr size_t kMaxNameBytes = 1024;  // and of an address
inline constexpr size_t kMaxDetailsBytes = 4096;

// Null if there is none.
inline const Member* find_member(const Members& members, MemberId id) {
  for (const Member& member : members)
    if (member.id == id) return &member;
  return nullptr;
}

// Later versions may add to a member, and to the list, at the end.
std::string encode_members(const Members& members);
// None unless there are some, within the limits, each with an id of its own.
std::optional<Members> decode_members(std::string_view bytes);

}  // namespace skerry::raft
