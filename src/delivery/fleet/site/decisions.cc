#include "delivery/fleet/site/decisions.h"

#include "delivery/fleet/protocol/report.h"
#include "delivery/fleet/waves/windows.h"
#include "kube/api/pod.h"

namespace skerry::fleet {

Delay own_hold(const Json& data, WallTime now) {
  const std::string reason = json::str(data, "reason");
  const auto until = parse_rfc3339(json::str(data, "until"));
  if (reason.empty() || (until && *until <= now)) return {};
  return {"not now: " + reason, until};
}

Delay delay_of(const Order& order, const std::vector<std::string>& applications, const SiteNow& site) {
  if (!site.hold.why.empty() && !(order.returns && site.degraded)) return site.hold;
  if (site.applications.empty()) return {};
  if (!order.confirmed && order.made < site.last_made)
    return {order.revision +
            " is older than what runs here: the hub may have been restored, or its clock set back. To apply it anyway: "
            "skerry hub confirm SITE"};
  size_t vanishing = 0;
  for (const std::string& name : site.applications)
    vanishing += std::find(applications.begin(), applications.end(), name) == applications.end();
  // The hub returns to what it had offered, and that may be what was refused here.
  const bool ran_it = order.returns && order.tree == site.former;
  if (!order.confirmed && !ran_it && 2 * vanishing > site.applications.size())
    return {order.revision + " would remove " + std::to_string(vanishing) + " of " +
            std::to_string(site.applications.size()) + " applications. To apply it anyway: skerry hub confirm SITE"};
  if (order.windows.empty()) return {};
  const auto closed = closed_until(order.windows, {}, TimeZone::find(order.time_zone).value_or(TimeZone()), site.time);
  return closed ? Delay{order.revision + " waits for the maintenance window", closed} : Delay{};
}

std::string_view application_verdict(const Json& application, const std::string& revision) {
  const Json& status = json::find(application, "status");
  if (json::str(status, "revision") != revision ||
      json::integer(status, "observedGeneration") != json::integer(application, {"metadata", "generation"}))
    return kSiteProgressing;
  if (api::condition_is_true(application, "Ready")) return kSiteHealthy;
  const std::string phase = json::str(status, "phase"), health = json::str(status, "health");
  if (phase == "Progressing" || phase == "Waiting") return kSiteProgressing;
  if (phase == "Failed" || phase == "RolledBack" || health == "Degraded") return kSiteDegraded;
  if (json::str(api::find_condition(application, "Ready"), "reason") == "PruneHeld") return kSiteDegraded;
  // Suspended by the site's people.
  return health == "Healthy" && json::str(status, "appliedRevision") == revision ? kSiteHealthy : kSiteProgressing;
}

std::string pod_trouble(const Json& pod) {
  if (api::is_pod_ready(pod)) return "";
  // Between its tries a container has other states, each of which would be news.
  for (const char* list : {"initContainerStatuses", "containerStatuses"})
    for (const Json& container : json::list_of(json::find(pod, "status"), list)) {
      if (json::boolean(container, "ready")) continue;
      const std::string reason = json::str(container, {"state", "waiting", "reason"});
      if (reason == "ErrImagePull") return "ImagePullBackOff";
      if (!reason.empty() && reason != "ContainerCreating" && reason != "PodInitializing") return reason;
      if (json::integer(container, "restartCount") > 1) return "CrashLoopBackOff";
    }
  return json::str(api::find_condition(pod, "PodScheduled"), "reason");
}

}  // namespace skerry::fleet
