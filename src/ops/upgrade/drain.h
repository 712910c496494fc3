// The drain of a node before the reboot of an OS update.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kube/client/client.h"
#include "lib/base/clock.h"

namespace skerry::upgrade {

// The time at which the drain began, followed by " cordoned" unless somebody else had cordoned the node.
inline constexpr const char* kOsDrainAnnotation = "skerry.io/os-update-drain";
// A Report with the reason why the drain for that order was given up.
inline constexpr const char* kOsDrainFailureAnnotation = "skerry.io/os-update-drain-failure";

struct DrainState {
  std::optional<WallTime> since{};
  bool is_cordoned = false, owns_cordon = false;

  bool is_active() const { return since && is_cordoned; }
};
DrainState drain_state_in(const Json& node);

// These add to a merge patch of the Node.
void begin_drain(const DrainState& state, WallTime now, Json& patch);
void end_drain(const DrainState& state, Json& patch);

// Whether the node is Ready, is not cordoned, and suits the pod's node affinity and tolerations.
bool accepts_pod(const Json& node, const Json& pod);
// Whether the PodDisruptionBudget allows all of these pods to stop at the same time.
bool allows_disruption(const Json& budget, const std::vector<Json>& pods);

// Requests the evictions. Returns what the drain still waits for, or an empty string.
Result<std::string> evict_pods(client::Client& client, const std::string& node, WallTime since);

}  // namespace skerry::upgrade
