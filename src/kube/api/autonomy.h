// skerry.io/autonomy: what becomes of a pod whose node the server does not hear, and what node and server have to agree
// on so that it never runs twice (docs/edge/offline-operation.md).
//
// The server MARKS such a pod when its node falls silent. A node PROMISES, in the pod's status, that the pod has
// stopped within some time after it last read it without that mark. So a pod that has been marked for that long runs no
// more.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "kube/api/object.h"
#include "lib/base/clock.h"
#include "lib/json/json.h"

namespace skerry::api {

inline constexpr const char* kAutonomy = "skerry.io/autonomy";  // an annotation of nodes and pods
inline constexpr const char* kUnreachableTaint = "node.kubernetes.io/unreachable";

struct Autonomy {
  std::optional<seconds> time;  // until the pod is evicted; nothing: never
  bool operator==(const Autonomy&) const = default;
};
// "keep", "evict" (the same as "0s") or a duration. Nothing for all else.
std::optional<Autonomy> parse_autonomy(std::string_view text);
inline constexpr const char* kAutonomyValues = "keep, evict or a duration like 90m";
std::string autonomy_text(const Json& object);
// The pod's word, or else its node's, which does not shorten a toleration without an end. Nothing: as in Kubernetes.
std::optional<Autonomy> autonomy_of(const Json& pod, const Json& node);
// Without parsing. False: the object says nothing of it.
bool may_speak_of_autonomy(const Object& object);

// The mark: this reason of the pod's condition Ready. Any status that its node writes takes it away.
inline constexpr const char* kNodeDisconnected = "NodeDisconnected";
bool is_marked_disconnected(const Json& pod);

// The promise: a condition of this type.
inline constexpr const char* kSelfFencing = "skerry.io/SelfFencing";
std::string promise_message(seconds within);
std::optional<seconds> promise_in(const Json& pod_status);

}  // namespace skerry::api
