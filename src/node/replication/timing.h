// The protocol's timeouts. No acknowledged write depends on them; they only decide how soon a volume fails over, and
// that the old pod has been killed before the new one starts.
#pragma once

#include "lib/base/clock.h"

namespace skerry::replication {

inline constexpr milliseconds kPingInterval{500};
// The primary drops a copy that has not answered for this long, or that needs longer than kCatchUpGrace to catch up.
inline constexpr milliseconds kPeerTimeout{2000}, kCatchUpGrace{3000};
// A secondary replaces a primary that it has not heard for this long. A live primary has dropped it by then.
inline constexpr milliseconds kPrimaryTimeout{5000};
// An answered ping lets the primary run its pods for kLease. Its successor waits for kTakeover.
inline constexpr milliseconds kLease{7000}, kTakeover{8000};
// A copy whose disk or data connection makes no progress for this long counts as unreachable.
inline constexpr milliseconds kStallTimeout{10'000};
// A copy that has heard of a term which the record lacks waits this long for a sign of that term's primary.
inline constexpr milliseconds kLostTermTimeout{60'000};
// A primary that a copy has refused as a clone proposes nothing for this long, unless that copy accepts it.
inline constexpr milliseconds kRefusalTimeout{60'000};
// After a crash, the copies compare the extents that were written since the last checkpoint.
inline constexpr milliseconds kCheckpointInterval{30'000};
// A scrub that follows a restart leaves this time to the pods that are starting.
inline constexpr milliseconds kScrubDelay{10'000};

}  // namespace skerry::replication
