// Message: what members tell each other, and what the log's entries hold. All kinds have one form.
//
// Form, version 1: the version and the kind, a byte each; then the fields in the order below, as in
// store/raft/packing.h, lists behind their lengths. A later version may add fields at the end and new kinds of
// messages, which are ignored here. What may not be ignored needs another version.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "lib/base/bytes.h"
#include "lib/base/result.h"
#include "store/store/copy.h"

namespace skerry::replica {

using store::Position;

// Which request of whom.
struct Ticket {
  uint64_t origin = 0;  // random, for one life of a member
  uint64_t number = 0;
};

// The numbers lie in the log and go over the wire. `position.term` is always the leader's.
enum class Kind : uint8_t {
  // Entries. `position.beat`: the last heartbeat before them.
  kWrites = 1,    // steps
  kFlush = 2,     // values, last: the leader's volatile values; revision: its own, which counts as a heartbeat's
  kTakeover = 3,  // the same, as a leader's first; ticket.origin
  // To the leader, which sends kAnswer. ticket; floor
  kCommit = 16,  // one step, not decided
  kBarrier = 17,
  kFlushNow = 18,
  // To the leader, without an answer.
  kMissed = 19,    // heartbeats; it has applied up to `position.index`
  kGathered = 20,  // values, last
  // From the leader.
  kAnswer = 32,  // ticket, revision or error: it holds for whoever has come to `position`
  kBeat = 33,    // one volatile step, which follows `position`
  kTick = 34,    // the leader has come to `position`
  kGather = 35,  // who has applied `position.index` tells a new leader of heartbeats behind `position.beat`
};

struct Message {
  Kind kind = Kind::kTick;
  Position position = {};
  Ticket ticket = {};
  uint64_t floor = 0;  // the origin waits for no request with a lower number
  bool last = false;   // of several parts
  int64_t revision = 0;
  Error error = {};  // none: it has no message
  // A value that is encrypted travels as `written` alone: decoded, its operation has none.
  std::vector<store::Decided> steps = {};
  std::vector<Ticket> tickets = {};  // one for each step
  std::vector<store::Value> values = {};
};

Bytes encode(const Message& message);
// BadRequest: it is damaged; NotImplemented: of a later version.
Result<Message> decode(std::string_view bytes);

// Of its keys and values.
size_t bytes_of(const store::Transaction& transaction);
// `values` in messages like `form` of about a megabyte each; one at least.
std::vector<Bytes> encode_in_parts(Message form, const std::vector<store::Value>& values);

}  // namespace skerry::replica
