// The next step of each spare node on its way to sleep and back. Pure.
#pragma once

#include <map>
#include <optional>

#include "control/spares/cluster.h"
#include "kube/api/spare.h"
#include "lib/base/clock.h"

namespace skerry::spares {

// The user's annotations of a Node, with durations.
inline constexpr const char* kSleepAfter = "skerry.io/sleep-after";
inline constexpr const char* kWakeTimeout = "skerry.io/wake-timeout";
// The annotation with Step::status.
inline constexpr const char* kStatus = "skerry.io/sleep-status";

// When a pod that stays pending wakes a spare on which it does not seem to fit.
struct Trial {
  MonoTime due{};
  int count = 0;
};

// What is not stored. Without it, the timers of a node start again.
struct Memory {
  std::string phase{};
  MonoTime phase_since{};
  std::optional<MonoTime> unneeded_since{};
  int setbacks = 0;                       // Each doubles the delay before the next attempt to sleep.
  std::map<std::string, Trial> trials{};  // by the key of the pod
};
using Memories = std::map<std::string, Memory>;

struct Step {
  api::ObjectPtr node;
  api::spare::State state{};  // With a MAC address and no phase, it asks for magic packets.
  std::string status{};       // A sentence for the user, which stays the same while its cause lasts.
  std::string event{};        // The reason of an event with that sentence, for when it is new.
  bool is_warning = false;
  Objects evictions{};
  MonoTime due = MonoTime::max();  // when its delay ends
  Memory memory{};
};

// Whether the node has the label of spares, with any value, or is not back in service yet.
bool is_managed(const api::Object& node);

// One step for each managed node.
std::vector<Step> plan(const Cluster& cluster, const Memories& memories, MonoTime now, WallTime wall_time);

}  // namespace skerry::spares
