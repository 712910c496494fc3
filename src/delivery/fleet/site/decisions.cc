#include "delivery/fleet/site/decisions.h"

#include <set>

#include "delivery/fleet/layout/declarations.h"
#include "delivery/fleet/protocol/report.h"
#include "delivery/fleet/waves/windows.h"
#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/sources/sources.h"
#include "kube/api/pod.h"
#include "kube/health/reasons.h"

namespace skerry::fleet {
namespace {

// Among the objects that are not healthy. Unlike a paused workload, such a Job has no update that is yet to be tried.
bool has_only_suspended_jobs(const Json& status) {
  std::set<std::string> states;
  for (const Json& entry : json::list_of(status, "objects"))
    if (entry.contains("health")) states.insert(json::str(entry, "health") + " " + json::str(entry, "kind"));
  return states.size() == 1 && states.contains("Paused Job");
}

}  // namespace

Result<Delay> hold_in(const Result<api::ObjectPtr>& config_map, WallTime now) {
  if (config_map) return own_hold(json::find((*config_map)->json(), "data"), now);
  if (config_map.error().is(Reason::kNotFound)) return Delay();
  return internal_error("the site cannot read whether it has a hold: " + config_map.error().message);
}

Delay own_hold(const Json& data, WallTime now) {
  const std::string reason = json::str(data, "reason");
  const auto until = parse_rfc3339(json::str(data, "until"));
  if (reason.empty() || (until && *until <= now)) return {};
  return {"not now: " + reason, until};
}

std::optional<WallTime> closed_window(const Order& order, WallTime now) {
  if (order.windows.empty()) return std::nullopt;
  return closed_until(order.windows, {}, TimeZone::find(order.time_zone).value_or(TimeZone()), now);
}

Delay delay_of(const Order& order, const std::vector<std::string>& applications, const SiteNow& site) {
  if (site.applications.empty()) return {};
  if (!site.hold.why.empty() && !(order.returns && site.degraded)) return site.hold;
  const bool returns_too_far =
      order.first_made != 0 && order.tree != site.settled.tree && order.first_made < site.settled.tree_offered();
  if (!order.confirmed && (order.made < site.last_made || returns_too_far))
    return {order.revision +
            " is older than what runs here: the hub may have been restored, or its clock set back. To apply it anyway: "
            "skerry hub confirm SITE"};
  size_t had = 0, vanishing = 0;
  for (const std::string& name : site.applications) {
    if (name == kSettingsApplication) continue;
    ++had;
    vanishing += std::find(applications.begin(), applications.end(), name) == applications.end();
  }
  // The hub returns to what it had offered, and that may be what was refused here.
  const bool ran_it = order.returns && order.tree == site.former;
  if (!order.confirmed && !ran_it && 2 * vanishing > had)
    return {order.revision + " would remove " + std::to_string(vanishing) + " of " + std::to_string(had) +
            " applications. To apply it anyway: skerry hub confirm SITE"};
  const auto closed = closed_window(order, site.time);
  return closed ? Delay{order.revision + " waits for the maintenance window", closed} : Delay{};
}

std::string_view application_verdict(const Json& application, const std::string& revision) {
  const Json& status = json::find(application, "status");
  if (json::str(status, "revision") != revision ||
      json::integer(status, "observedGeneration") != json::integer(application, {"metadata", "generation"}))
    return kSiteProgressing;
  const std::string phase = json::str(status, "phase"), health = json::str(status, "health");
  if (api::condition_is_true(application, "Ready")) {  // One that does not wait for its objects is ready regardless.
    if (health == "Degraded" || health == "Missing") return kSiteDegraded;
    return health == "Progressing" || health == "Unknown" ? kSiteProgressing : kSiteHealthy;
  }
  if (phase == "Progressing" || phase == "Waiting") return kSiteProgressing;
  const std::string sync = gitops::annotation_in(application, gitops::kSyncRequested);
  const bool is_retried = !sync.empty() && sync != json::str(status, "lastHandledSync");
  if (phase == "Failed" || phase == "RolledBack") return is_retried ? kSiteProgressing : kSiteDegraded;
  if (health == "Degraded") return kSiteDegraded;
  if (health == "Missing" && json::str(api::find_condition(application, "Ready"), "reason") == "Unhealthy")
    return kSiteDegraded;
  if (json::str(api::find_condition(application, "Ready"), "reason") == "PruneHeld") return kSiteDegraded;
  if (phase == "Synced" && health == "Paused" && has_only_suspended_jobs(status)) return kSiteHealthy;
  // Suspended by the site's people.
  return health == "Healthy" && json::str(status, "appliedRevision") == revision ? kSiteHealthy : kSiteProgressing;
}

bool InstalledApplication::has_failed() const {
  return state == kSiteDegraded && (phase == "Failed" || phase == "RolledBack");
}

bool InstalledApplication::lacks_image() const {
  return has_failed() && is_about_health && health::reason::needs_network(cause);
}

Json summarize_applications(const std::vector<InstalledApplication>& applications) {
  Json others = Json::array();
  for (const std::string_view state : {kSiteDegraded, kSiteProgressing})
    for (const InstalledApplication& application : applications) {
      if (application.state != state) continue;
      Json& other = others.emplace_back();
      other["name"] = application.name;
      other["state"] = state;
      other["message"] = application.message;
    }
  Json report;
  report["health"] = others.empty() ? kSiteHealthy : json::str(others[0], "state");
  report["applications"]["total"] = applications.size();
  report["applications"]["healthy"] = applications.size() - others.size();
  report["applications"]["others"] = std::move(others);
  return report;
}

bool may_be_due_to_node(const std::vector<InstalledApplication>& applications) {
  bool any = false;
  for (const InstalledApplication& application : applications) {
    if (application.state != kSiteDegraded) continue;
    const bool lacks_pods = application.cause.empty() || application.cause == health::reason::kUnschedulable;
    if (!application.is_about_health || !lacks_pods) return false;
    any = true;
  }
  return any;
}

}  // namespace skerry::fleet
