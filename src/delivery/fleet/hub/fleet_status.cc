#include "delivery/fleet/hub/fleet_status.h"

#include "delivery/fleet/protocol/report.h"

namespace skerry::fleet {

std::string fleet_revision(const std::string& of_source) { return of_source.substr(of_source.rfind(':') + 1, 12); }

WaveState state_asked_for(const Json& fleet) {
  WaveState state = WaveState::from_json(json::find(fleet, {"status", "progress"}));
  if (state.phase == WavePhase::kStopped &&
      json::integer(fleet, {"spec", "attempt"}) != json::integer(fleet, {"status", "attempt"})) {
    state.revision.clear();
  } else if (state.phase == WavePhase::kProgressing && json::str(fleet, {"spec", "abort"}) == state.revision) {
    state.phase = WavePhase::kStopped;
    state.why_stopped = "it was aborted";
  }
  return state;
}

Json fleet_status(const Json& fleet, const WavePlan& plan, std::span<const SiteRecord* const> sites,
                  const std::string& trouble) {
  int updated = 0, faulty = 0;
  std::map<std::string_view, int> in_state;
  std::string fault;
  for (const SiteRecord* site : sites) {
    ++in_state[site->state()];
    updated += !site->wanted.empty() && site->taken == site->wanted;
    if (!site->fault.empty() && faulty++ == 0) fault = site->name + ": " + site->fault;
  }
  Json status;
  Json& counts = status["sites"];
  counts["total"] = sites.size();
  counts["updated"] = updated;
  counts["healthy"] = in_state[kSiteHealthy];
  counts["degraded"] = in_state[kSiteDegraded];
  counts["held"] = in_state["Held"];
  counts["offline"] = in_state["Offline"];
  for (const WaveCount& wave : plan.waves) {
    Json& entry = status["waves"].emplace_back();
    entry["name"] = wave.name;
    entry["sites"] = wave.sites;
    entry["updated"] = wave.offered;
    entry["healthy"] = wave.healthy;
    entry["degraded"] = wave.unhealthy;
  }

  const WavePhase phase = plan.state.phase;
  if (phase == WavePhase::kStopped) status["state"] = "Stopped";
  else if (json::boolean(fleet, {"spec", "paused"})) status["state"] = "Paused";
  else if (phase == WavePhase::kProgressing) status["state"] = "Progressing";
  else status["state"] = trouble.empty() && faulty == 0 ? "Complete" : "Failed";
  std::string message = trouble.empty() ? plan.message : trouble + "; " + plan.state.revision + ": " + plan.message;
  if (faulty > 0) message += "; sites left out: " + std::to_string(faulty) + " (" + short_line(fault, 500) + ")";
  status["message"] = message;
  status["revision"] = plan.state.revision;
  status["stableRevision"] = plan.state.complete_revision;
  status["progress"] = plan.state.to_json();
  status["attempt"] = json::integer(fleet, {"spec", "attempt"});
  status["observedGeneration"] = json::integer(fleet, {"metadata", "generation"});
  return status;
}

}  // namespace skerry::fleet
