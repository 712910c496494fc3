// Decisions of a hub that has just started, been restored or taken over from another hub. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "delivery/fleet/waves/waves.h"

namespace skerry::fleet {

// The state of a Site or Fleet that was well, by reports that this hub has not had confirmed.
inline constexpr char kStateUnknown[] = "Unknown";

enum class HubStart {
  kRestart,   // the only hub, which may have been down for long
  kTakeover,  // one of several
  kRestore,   // from a snapshot
};

// Of the sites that were online before the start and whose reports the waves depend on.
struct ReturnedSites {
  size_t expected = 0, missing = 0;
};
// Whether the waves still wait for those sites to report what happened meanwhile.
bool waits_for_sites(HubStart start, const ReturnedSites& sites, milliseconds since_start);
// How long a stored Healthy is still shown. Most sites reconnect sooner, which spares two writes for each.
seconds stored_health_lifetime(HubStart start);
// How long a site that has not connected counts as online.
seconds reconnect_timeout(HubStart start, seconds heartbeat);

// Sites cannot tell a dead hub from an idle one without traffic, so they probe it only while a rollout moves.
struct ProbePlan {
  bool probe = false;
  std::optional<WallTime> until{};  // when `probe` changes by time alone
};
// `last_offer`: the last time that any site was offered something.
ProbePlan plan_probes(const RolloutPolicy& policy, const WaveState& state, WallTime last_offer, WallTime now);

// What the stored state does not show.
struct FleetDoubts {
  std::map<std::string, int> sites_by_state{};  // with kStateUnknown
  std::string snapshot{};                       // from which the hub was restored; the rest is empty without it
  bool lacks_commit = false;
  std::vector<std::string> ahead{};    // sites that run something which this hub has not offered
  std::vector<std::string> refused{};  // sites that this hub does not know
};
// Corrects the counts of a Fleet's status, replaces Complete if it is in doubt, and puts what the hub needs first.
Json with_doubts(Json status, const FleetDoubts& doubts);

}  // namespace skerry::fleet
