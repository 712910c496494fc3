// What travels when a machine asks its LAN who is there.
//
//   "SKLN", version (1), 'Q' or 'A', role, 8 bytes that the answer repeats, port (2, big-endian),
//   the cluster's id and a name, each behind one byte of length
//
// A question is filled with zeros to kQuestionBytes, which no answer reaches: nobody gains by asking in another's name.
// Later versions add at the end, which is ignored.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skerry::lan {

inline constexpr size_t kQuestionBytes = 384, kNonceBytes = 8, kMaxClusterBytes = 64;

// In place of a cluster's id, a Raft member answers with its own id, and a witness, which serves any cluster, with
// none.
enum class Role : char { kServer = 's', kNode = 'n', kMember = 'm', kWitness = 'w' };

struct Packet {
  bool answer = false;
  Role role = Role::kServer;
  std::string nonce;    // kNonceBytes
  uint16_t port = 0;    // in an answer: of the API, or of the node's endpoint
  std::string cluster;  // in a question, empty: any
  std::string name;     // in an answer: of the node; may be empty

  bool operator==(const Packet&) const = default;
};

std::string encode(const Packet& packet);  // a cluster's id or a name that is too long is cut
// None: not ours, too short, or with an id or a name that is no DNS name.
std::optional<Packet> decode(std::string_view bytes);

}  // namespace skerry::lan
