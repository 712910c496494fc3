// How a node asks whether the datastore still has all writes that it has seen (store/store/epochs.h).
//
// The question is part of the node's list of the namespace kube-system, as a label selector that matches everything. So
// it costs no request, and earlier servers ignore it. The answer is in annotations that only this response has.
#pragma once

#include <string>
#include <string_view>

namespace skerry::api::epoch_check {

// Followed by the last kEpoch, a dot and the revision of the last durable write that the node has seen; or by "0".
inline constexpr std::string_view kSelector = "skerry.io/seen!=";
inline constexpr char kEpoch[] = "skerry.io/epoch";  // Its ID, its start and the current revision, separated by dots.
inline constexpr char kLacksWrites[] = "skerry.io/lacks-writes";

struct Answer {
  std::string epoch;  // Empty if the datastore records none.
  bool lacks_writes = false;
};

}  // namespace skerry::api::epoch_check
