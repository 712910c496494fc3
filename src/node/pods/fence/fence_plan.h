// How long a pod may run without word from the server (kube/api/autonomy.h). Pure.
#pragma once

#include <optional>
#include <vector>

#include "kube/api/object.h"
#include "lib/base/clock.h"
#include "lib/json/json.h"

namespace skerry::agent {

// A claim of the pod, and its volume. Null: not known yet.
struct ClaimedVolume {
  api::ObjectPtr claim, volume;
  bool ephemeral = false;
};
// Would it do harm if the pod ran on while its successor runs on one of `other_nodes`? It is a StatefulSet's or has a
// volume for one node, and neither its selectors nor its volumes tie it to this one.
bool is_at_stake(const api::Object& pod, const std::vector<ClaimedVolume>& volumes,
                 const std::vector<api::ObjectPtr>& other_nodes);

// The promise for a pod that is to outlast a cut of `autonomy`, and one of a few heartbeats in any case.
seconds promise_for(seconds autonomy, milliseconds heartbeat, int64_t grace_s);

struct FenceFacts {
  MonoTime now{};
  int64_t grace_s = 0;                  // the pod's
  std::optional<seconds> wanted{};      // what is to be promised
  std::optional<seconds> promised{};    // the shortest that the server may know of
  std::optional<MonoTime> asked_at{};   // the last time that the server was asked and had not marked the pod
  std::optional<MonoTime> inherited{};  // the deadline that an earlier life of the agent has left with the sandbox
  bool runs = false;                    // its sandbox
};
struct FencePlan {
  bool hold = false;                   // it stops, or does not start
  int64_t grace_s = 0;                 // for that
  std::optional<MonoTime> deadline{};  // when its containers are killed, whether the agent lives or not
  bool promise = false;                // `wanted` may be promised once the deadline is set
  bool ask = false;                    // the server, now
  std::optional<MonoTime> look_again{};
};
// There is something wanted or promised.
FencePlan plan_fence(const FenceFacts& facts);

}  // namespace skerry::agent
