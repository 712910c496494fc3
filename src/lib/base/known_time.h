// What this process knows of the time beside the machine's clock, which may say 1970 or 2099.
//
// It is a fact about the process, like the level of its log, and not about any object: every TLS handshake asks.
// Nothing is known until somebody says so (node/join/time_floor.h); then it goes on by the monotonic clock.
// Thread-safe.
#pragma once

#include <optional>

#include "lib/base/clock.h"

namespace skerry::known_time {

struct Notion {
  WallTime time;
  bool exact = false;  // else it is a floor: it is that late at least
};

// A clock that is so far ahead of a floor is wrong. A box may well lie on a shelf for some years.
inline constexpr std::chrono::years kLongestSleep{20};

void set_notion(Notion notion);
std::optional<Notion> notion_now();

// Pure: does what the machine's clock says contradict what is known?
bool is_wrong(WallTime own, const Notion& known);
// Pure: may what is valid from `begin` to `end` be valid now? How far above a floor it is, nobody knows.
bool may_be_within(const Notion& known, WallTime begin, WallTime end);

// `own`, unless that is wrong.
WallTime best(WallTime own);

}  // namespace skerry::known_time
