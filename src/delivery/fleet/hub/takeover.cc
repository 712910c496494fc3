#include "delivery/fleet/hub/takeover.h"

#include "delivery/fleet/protocol/frames.h"
#include "lib/base/strings.h"

namespace skerry::fleet {
namespace {

constexpr seconds kLongestWaitForSites = kHeartbeat + seconds(10);
constexpr seconds kWaitForProbingSites{3};
constexpr seconds kProbeAfterChange{600};
constexpr seconds kProbeBeforeSoakEnds{120};  // An idle site notices a dead hub within this time.

std::string count_and_examples(const std::vector<std::string>& names) {
  const auto shown = static_cast<ptrdiff_t>(std::min<size_t>(names.size(), 3));
  return std::to_string(names.size()) + " (" + join({names.begin(), names.begin() + shown}, ", ") +
         (names.size() > 3 ? ", ...)" : ")");
}

}  // namespace

bool waits_for_sites(HubStart start, const ReturnedSites& sites, milliseconds since_start) {
  if (sites.missing == 0 || since_start > kLongestWaitForSites) return false;
  // In a large fleet some site is always missing. If most are, the hub cannot judge the commit.
  return start != HubStart::kTakeover || since_start < kWaitForProbingSites || 2 * sites.missing > sites.expected;
}

seconds stored_health_lifetime(HubStart start) { return seconds(start == HubStart::kRestore ? 0 : 15); }

// A site of an older version notices a silent failure after a heartbeat and two minutes, and then backs off.
seconds reconnect_timeout(HubStart start, seconds heartbeat) {
  return start == HubStart::kTakeover ? heartbeat + 4 * kHeartbeat : 3 * kHeartbeat;
}

ProbePlan plan_probes(const RolloutPolicy& policy, const WaveState& state, WallTime last_offer, WallTime now) {
  if (state.phase == WavePhase::kComplete) return {};
  const WallTime quiet = std::max(state.wave_began, last_offer) + kProbeAfterChange;
  if (now < quiet) return {.probe = true, .until = quiet};
  if (state.phase == WavePhase::kStopped || !state.soak_began || state.wave >= policy.waves.size()) return {};
  const WallTime soak_ends = *state.soak_began + policy.waves[state.wave].soak;
  if (now < soak_ends - kProbeBeforeSoakEnds) return {.probe = false, .until = soak_ends - kProbeBeforeSoakEnds};
  if (now < soak_ends + kProbeBeforeSoakEnds) return {.probe = true, .until = soak_ends + kProbeBeforeSoakEnds};
  return {};
}

Json with_doubts(Json status, const FleetDoubts& doubts) {
  const auto in_state = [&](const char* state) {
    const auto found = doubts.sites_by_state.find(state);
    return found == doubts.sites_by_state.end() ? 0 : found->second;
  };
  Json& counts = status["sites"];
  for (const char* state : {"Healthy", "Degraded", "Held", "Offline"}) counts[to_lower(state)] = in_state(state);
  const int unknown = in_state(kStateUnknown);
  if (unknown > 0) counts["unknown"] = unknown;
  else counts.erase("unknown");

  std::vector<std::string> notes;
  if (doubts.lacks_commit) notes.emplace_back("it has no commit yet and needs its repository");
  if (unknown > 0) notes.push_back("sites without a current report of their health: " + std::to_string(unknown));
  if (!doubts.ahead.empty())
    notes.push_back("sites that run a revision from after the snapshot: " + count_and_examples(doubts.ahead) +
                    ", which need the repository's newest commit, or `skerry hub confirm`");
  if (!doubts.refused.empty())
    notes.push_back("sites that are not in the snapshot: " + count_and_examples(doubts.refused) +
                    ", which need a new token from `skerry hub token create`");
  if (notes.empty()) return status;

  if (json::str(status, "state") == "Complete" && (unknown > 0 || !doubts.ahead.empty()))
    status["state"] = kStateUnknown;
  if (!doubts.snapshot.empty()) notes.insert(notes.begin(), "the hub was restored from " + doubts.snapshot);
  if (std::string message = json::str(status, "message"); !message.empty()) notes.push_back(std::move(message));
  status["message"] = join(notes, "; ");
  return status;
}

}  // namespace skerry::fleet
