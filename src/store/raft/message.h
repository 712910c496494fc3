// Message: what members tell each other on the channels kRaft and kSnapshot.
//
// All types have the same fields. A later version may add types, flags and fields at the end, which this one ignores;
// one that means something else by these has another first byte, and is not understood.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/bytes.h"
#include "store/raft/transport.h"

namespace skerry::raft {

// An entry as the log has it.
struct LogEntry {
  enum class Type : uint8_t { kCommand = 0, kFirst = 1, kMembers = 2 };  // kFirst: of a leader, empty
  uint64_t term = 0;
  Type type = Type::kCommand;
  Bytes data;  // never null
};

struct Message {
  enum class Type : uint8_t {
    kAppend = 1,         // `entries` follow on (`index`, `log_term`); `commit`; `offset` is 0 or the
                         // fingerprint (divergence.h) of the entry at `index`
    kAppendResult = 2,   // has up to `index` on disk; or lacks `rejected`, and has nothing behind `index`
    kVote = 3,           // the candidate's log ends with (`index`, `log_term`)
    kVoteResult = 4,     // `granted`
    kStandNow = 6,       // the leader, whose log ends with (`index`, `log_term`), hands over
    kProbe = 7,          // is `term` still the latest? `round`
    kProbeResult = 8,    // it is; `term` and `round` are the probe's
    kChange = 11,        // of members: `body` has one, `index` says what to do with it; `round` names the request
    kChangeResult = 12,  // `granted`: done, at `index`. Or `rejected` is an HTTP code, `body` why. Or not yet
    kRemoved = 13,       // the receiver is not among the members that were committed at `index`
    kChunk = 14,         // `body` lies at `offset` of snapshot `round`, of `size` bytes, made at (`index`, `log_term`);
                         // the one entry has its members
    kChunkResult = 15,   // has `offset` bytes of `round`; `granted`: and has installed it; `rejected`: gives up;
                         // `quiet`: no chunk is missing before the one that it answers. Earlier versions never say so
  };

  Type type = Type::kAppend;
  uint64_t cluster = 0;
  MemberId to = 0;
  uint64_t term = 0, index = 0, log_term = 0, commit = 0, rejected = 0, round = 0, offset = 0, size = 0;
  bool pre_vote = false;
  bool disrupts = false;  // a vote that the leader has asked for
  bool granted = false;
  bool quiet = false;         // an append that only tells of `commit`, and is not answered
  bool unfit = false;         // the sender should not lead: its disk fails, or it is about to stop
  bool sure_address = false;  // `address` is not just what the sender's log says
  std::string address;        // the sender's; not in messages that are frequent
  std::string body;
  std::vector<LogEntry> entries;
};

inline constexpr size_t kMaxEntriesPerMessage = 4096;

std::string encode_message(const Message& message);
// None unless it is well-formed: terms are in order and lists of members can be read. The type may be unknown.
std::optional<Message> decode_message(std::string_view bytes);

}  // namespace skerry::raft
