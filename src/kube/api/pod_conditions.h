// Pod conditions in which a node publishes as data what the standard fields of a status say only in a message.
#pragma once

namespace skerry::api {

// Its reason is the cause of a failed pull (kube/health/reasons.h).
inline constexpr char kImagePullCondition[] = "skerry.io/ImagePullFailed";

// Its reason is the duration that skerry.io/SelfFencing promises, and its message is a copy of that condition's. A node
// that was downgraded leaves it unchanged, so it counts only while the two messages are equal.
inline constexpr char kFencingDeadlineCondition[] = "skerry.io/FencingDeadline";

}  // namespace skerry::api
