// Pressure: whose connections end when together they hold too much, or are too many. Pure; the server's loop asks.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/clock.h"

namespace skerry::http {

// Whom a connection is for.
struct Party {
  std::string name{};
  bool essential = false;  // others depend on it
  // Which parties may all be one: what is shared is shared among groups first, then within them. Empty: it alone.
  std::string group{};

  const std::string& grouped() const { return group.empty() ? name : group; }
};
// As long as nobody has said who it is, its address. A machine with an IPv6 address can take any other of the same /64;
// but in a network at home or in a shop its neighbours are there, too.
Party party_at(std::string_view address);

// Where a request waits for a thread (workers.h). Requests of one line share a bound, and its parties take turns.
struct Line {
  Party party{};            // for whom the request waits; party.group names the line
  size_t at_once = 1;       // how many requests of the line may run
  size_t waiting_each = 0;  // how many of one party may wait; one more is refused
};

// May the request go on? kLater: it waits in its line.
enum class Turn { kNow, kLater, kRefused };

// A connection, and what it holds of whatever is short: bytes, or its place.
struct Holder {
  Party party{};
  size_t holds = 0;
  std::chrono::nanoseconds held_for{0};
  bool can_go = true;
};

// Indices of those to cut off, so that the others together hold at most `max`. The largest of them is not counted: an
// answer may have any size as long as there is one of its kind. It is taken from the group that holds most, again and
// again, there from the party that does, and of its connections from who holds most for longest; from essential ones
// only when nobody else has anything left.
std::vector<size_t> choose_to_cut(std::span<const Holder> holders, size_t max);

}  // namespace skerry::http
