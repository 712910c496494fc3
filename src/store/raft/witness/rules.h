// What a witness remembers, and how it answers: pure. README.md says why this is safe.
#pragma once

#include <compare>
#include <cstdint>

#include "store/raft/transport.h"

namespace skerry::raft::witness {

// How far a log has come, as much as a witness needs to know: the term of its last entry, and the subterm there.
struct Era {
  uint64_t term = 0;
  uint64_t subterm = 0;
  friend auto operator<=>(const Era&, const Era&) = default;
};

struct Record {
  uint64_t term = 0;  // as any voter has them
  MemberId vote = 0;
  Era alone;            // the last in which a leader was allowed to count the witness as having its entries
  MemberId keeper = 0;  // that leader; 0: there never was one
  bool operator==(const Record&) const = default;
};

// The numbers go over the wire.
enum class Ask : uint8_t {
  kLook = 0,     // changes nothing
  kCreate = 1,   // once, before the witness becomes a member
  kPreVote = 2,  // would it vote? Changes nothing
  kVote = 3,
  kAlone = 4,  // a leader wants to go on without the other servers' majority
};

struct Request {
  Ask ask = Ask::kLook;
  uint64_t cluster = 0;  // these two say which record is meant
  MemberId witness = 0;
  MemberId from = 0;
  uint64_t term = 0;  // in which `from` stands or leads
  Era era;            // of its log
  bool operator==(const Request&) const = default;
};

struct Answer {
  bool granted = false;
  Record record;  // afterwards; on disk before anybody hears of it
  bool operator==(const Answer&) const = default;
};

// Has `server`, whose log is in `era`, every entry for which the witness was ever counted?
bool has_all(const Record& record, MemberId server, Era era);

// Requests may come late, twice and in any order. One that is refused changes nothing, not even the term: a stale
// server that stands again and again wears no disk and disturbs no leader.
Answer decide(const Record& record, const Request& request);

// Up to which index a leader in `era`, which has synced its log up to `synced`, may count the witness; 0: not at all.
// `granted`: the last era for which its kAlone was granted. While this is not 0 the witness confirms reads as well.
inline uint64_t shortcut(Era granted, Era era, uint64_t synced) { return granted == era ? synced : 0; }

}  // namespace skerry::raft::witness
