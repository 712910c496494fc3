// Pace: when a leader needs the witness, and when no longer. Pure. Nothing here bears on safety.
#pragma once

#include <cstdint>
#include <optional>

#include "lib/base/backoff.h"
#include "lib/base/clock.h"

namespace skerry::raft::witness {

// How the servers stand, by the one that makes their majority without the witness: of two, the follower.
struct Progress {
  uint64_t synced = 0;            // the leader's log is on its disk up to here
  uint64_t copied = 0;            // and on that one's
  std::optional<MonoTime> heard;  // from that one, last; none: not in this term
};

// For one term of a leader.
class Pace {
 public:
  // `patience`: how long the servers may be silent, or an entry wait for them. More than two heartbeats, and less than
  // an election's time-out: across a split the leader is at the witness first.
  Pace(MonoTime now, milliseconds patience) : patience_(patience), began_(now), waits_since_(now) {}

  // At least once a heartbeat.
  void see(MonoTime now, const Progress& progress);
  // Since when the servers do not suffice; none while they do.
  std::optional<MonoTime> needed_since() const { return needed_since_; }

 private:
  milliseconds patience_;
  MonoTime began_;
  uint64_t awaited_ = 0;  // an index, by which is measured how far they lag
  MonoTime waits_since_;
  std::optional<MonoTime> needed_since_, well_since_, sufficed_since_;
  // A server that comes and goes, or has a slow disk, has to do well for longer each time: each going stalls writes.
  Backoff probation_{milliseconds(100), milliseconds(10'000)};
};

}  // namespace skerry::raft::witness
