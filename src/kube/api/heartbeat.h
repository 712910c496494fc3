// How a node says with a few bytes that it lives: HEAD /beat, on the connection that it keeps. The
// server renews the node's Lease in its name and answers 204. HPACK makes one byte of each header that does not change,
// and the path is short as it is the one thing that is sent anew each time. HEAD, because libcurl 7.88 resets
// the stream of any other request after its end, which is two packets more.
//
// A server that does not know it refuses; the node then renews its Lease itself, as kubelet does.
#pragma once

#include <algorithm>
#include <chrono>

namespace skerry::api {

inline constexpr const char* kBeatPath = "/beat";
// Milliseconds until the next one. In a request: what the node has decided; without it the server decides. In the
// answer: what holds.
inline constexpr const char* kBeatHeader = "Skerry-Every";
// The same on the Lease, for the server that judges the nodes, which may be another one.
inline constexpr const char* kBeatAnnotation = "skerry.io/heartbeat-ms";

// With its answer and acknowledgement a heartbeat is three packets, so this is most of an idle node's 30 kB an hour.
inline constexpr std::chrono::milliseconds kUsualBeat{37'500};
inline constexpr std::chrono::milliseconds kQuickestBeat{100}, kSlowestBeat = std::chrono::minutes(10);

// What the server asks of a node that leaves it the choice. The last quarter is for a try at another server.
inline std::chrono::milliseconds beat_within(std::chrono::milliseconds grace) {
  return std::clamp(grace * 3 / 4, kQuickestBeat, kUsualBeat);
}

// For how long a node that says it beats so seldom is waited for. On a link that is spared, one may be lost. Its word
// is a claim, so it counts up to kSlowestBeat.
inline std::chrono::milliseconds silence_allowed(std::chrono::milliseconds every, std::chrono::milliseconds grace) {
  return every <= std::max(grace * 3 / 4, kQuickestBeat) ? grace : grace + 2 * std::min(every, kSlowestBeat);
}

// A node's watch that asks for this long or more is to stand without a byte while nothing changes.
inline constexpr std::chrono::seconds kStandingWatch = std::chrono::hours(72);

}  // namespace skerry::api
