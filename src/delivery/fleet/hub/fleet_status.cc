#include "delivery/fleet/hub/fleet_status.h"

#include <algorithm>

#include "delivery/fleet/protocol/report.h"
#include "lib/base/strings.h"

namespace skerry::fleet {
namespace {

constexpr size_t kRolloutHistoryLength = 20, kRolloutHistoryMessage = 500;

// Whether a site is degraded, or has had the commit for longer than the health timeout without becoming healthy.
bool has_unhealthy_sites(const WavePlan& plan, int degraded) {
  return degraded > 0 ||
         std::ranges::any_of(plan.waves, [](const WaveCount& wave) { return wave.unhealthy > wave.left_out; });
}

// "; degraded sites: 2 (oslo, ...)"
std::string name_sites_in_state(std::span<const SiteRecord* const> sites, std::string_view state,
                                const std::string& label) {
  constexpr size_t kNamed = 3;
  std::vector<std::string> names;
  size_t count = 0;
  for (const SiteRecord* site : sites)
    if (site->state() == state && count++ < kNamed) names.push_back(site->name);
  if (count == 0) return "";
  return "; " + label + ": " + std::to_string(count) + " (" + join(names, ", ") + (count > kNamed ? ", ...)" : ")");
}

// The newest entry follows `status` until another rollout begins.
Json rollout_history(const Json& before, const Json& status, const WavePlan& plan) {
  Json history = json::list_of(before, "history");
  if (plan.state.revision.empty()) return history;
  const std::string now = format_rfc3339(plan.time);
  const bool is_retry = json::str(before, {"progress", "phase"}) == "Stopped" &&
                        json::integer(before, "attempt") != json::integer(status, "attempt");
  if (history.empty() || json::str(history[0], "revision") != plan.state.revision || is_retry) {
    if (!history.empty() && !history[0].contains("finishedAt")) {
      history[0]["state"] = "Superseded";
      history[0]["finishedAt"] = now;
    }
    Json entry;
    entry["revision"] = plan.state.revision;
    entry["startedAt"] = format_rfc3339(plan.state.wave_began);
    history.insert(history.begin(), std::move(entry));
    while (history.size() > kRolloutHistoryLength) history.erase(history.size() - 1);
  }
  Json& entry = history[0];
  // A later commit that cannot be read, or a pause, does not change how this rollout ended.
  const std::string state = json::str(status, "state");
  const bool is_about_fleet = plan.state.phase == WavePhase::kComplete && (state == "Failed" || state == "Paused");
  if (!is_about_fleet || !entry.contains("finishedAt")) {
    entry["state"] = is_about_fleet && state == "Paused" ? "Complete" : state;
    entry["message"] = short_line(json::str(status, "message"), kRolloutHistoryMessage);
  }
  if (plan.state.phase != WavePhase::kProgressing && !entry.contains("finishedAt")) entry["finishedAt"] = now;
  return history;
}

}  // namespace

std::string fleet_revision(const std::string& of_source) { return of_source.substr(of_source.rfind(':') + 1, 12); }

WaveState state_asked_for(const Json& fleet) {
  WaveState state = WaveState::from_json(json::find(fleet, {"status", "progress"}));
  state.retry_asked = json::integer(fleet, {"spec", "attempt"}) != json::integer(fleet, {"status", "attempt"});
  if (state.phase == WavePhase::kStopped && state.retry_asked) {
    state.revision.clear();
  } else if (state.phase == WavePhase::kProgressing && json::str(fleet, {"spec", "abort"}) == state.revision) {
    state.phase = WavePhase::kStopped;
    state.why_stopped = "it was aborted";
  }
  return state;
}

Json fleet_status(const Json& fleet, const WavePlan& plan, std::span<const SiteRecord* const> sites,
                  const std::string& trouble, const DeliveryReport& delivery) {
  int updated = 0, faulty = 0, reverting = 0;
  std::map<std::string_view, int> in_state;
  std::string fault;
  for (const SiteRecord* site : sites) {
    ++in_state[site->state()];
    updated += !site->wanted.empty() && site->taken == site->wanted;
    const bool is_reverted = site->offer.round == plan.state.round && !site->wanted.empty() &&
                             site->wanted == site->offer.before && !site->offer.follows_site;
    reverting += is_reverted && (site->taken != site->wanted || site->health == SiteHealth::kProgressing);
    const std::string& own_fault = site->fault.empty() && site->online ? site->offer_fault : site->fault;
    if (!own_fault.empty() && faulty++ == 0) fault = site->name + ": " + own_fault;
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
  else if (!trouble.empty() || faulty > 0) status["state"] = "Failed";
  else status["state"] = has_unhealthy_sites(plan, in_state[kSiteDegraded]) ? "Degraded" : "Complete";
  if (!trouble.empty() || (faulty > 0 && phase == WavePhase::kComplete))
    status["problem"] = short_line(trouble.empty() ? fault : trouble, 500);
  std::string message = plan.message;
  if (status["state"] == "Degraded") message = "all waves have finished, but some sites are not healthy";
  else if (status["state"] == "Complete" && !delivery.undelivered.empty()) message = "all waves have finished";
  message += plan.remarks;
  if (!trouble.empty()) message = trouble + "; " + plan.state.revision + ": " + message;
  if (phase == WavePhase::kComplete)
    message += name_sites_in_state(sites, kSiteDegraded, "degraded sites") +
               name_sites_in_state(sites, "Offline", "offline sites") +
               name_sites_in_state(sites, kSiteUnknown, "sites of unknown health");
  if (phase == WavePhase::kComplete && reverting > 0)
    message += "; sites that have yet to roll back: " + std::to_string(reverting);
  if (faulty > 0) message += "; sites left out: " + std::to_string(faulty) + " (" + short_line(fault, 500) + ")";
  status["message"] = message;
  delivery.add_to(status);
  status["revision"] = plan.state.revision;
  status["stableRevision"] = plan.state.complete_revision;
  status["progress"] = plan.state.to_json();
  status["attempt"] = json::integer(fleet, {"spec", "attempt"});
  status["observedGeneration"] = json::integer(fleet, {"metadata", "generation"});
  if (Json history = rollout_history(json::find(fleet, "status"), status, plan); !history.empty())
    status["history"] = std::move(history);
  return status;
}

}  // namespace skerry::fleet
