#include "kube/health/delivery.h"

#include "kube/api/pod.h"

namespace skerry::health {

std::optional<Cause> reconcile_cause(const std::string& kind, const Json& object) {
  if (json::boolean(object, {"spec", "suspend"})) return std::nullopt;
  const Json& ready = api::find_condition(object, "Ready");
  const std::string why = json::str(ready, "reason");
  const bool is_current =
      json::integer(object, {"status", "observedGeneration"}) == json::integer(object, {"metadata", "generation"});
  if (!is_current || why.empty() || why == "Waiting" || why == "Progressing")
    return cause_about(object, kind, Severity::kInfo, "Reconciling", "is still being reconciled",
                       is_current ? json::str(ready, "message") : "");
  // An Application that does not wait for its objects is ready whatever their health is.
  const bool is_ready = json::str(ready, "status") == "True";
  const std::string of_objects = json::str(object, {"status", "health"}), detail = json::str(ready, "message");
  if (of_objects == "Unknown" && (is_ready || why == "Unhealthy")) {
    Cause cause = cause_about(object, kind, Severity::kUnknown, reason::kNotChecked, "cannot be checked", detail);
    cause.may_be_brief = true;
    return cause;
  }
  if (is_ready && (of_objects == "Degraded" || of_objects == "Missing"))
    return cause_about(object, kind, Severity::kCritical, "ApplicationFailed", "is degraded", detail);
  if (const auto left_out = json::strings(json::find(object, {"status", "leftOut"})); is_ready && !left_out.empty())
    return cause_about(object, kind, Severity::kWarning, "SubmoduleLeftOut", "lacks a Git submodule", left_out.front());
  if (is_ready) return std::nullopt;
  Cause cause =
      cause_from_condition(object, kind, Severity::kWarning, kind + "NotReady", "is not ready (" + why + ")", "Ready");
  cause.may_be_brief = true;
  return cause;
}

std::optional<Cause> site_cause(const Json& site) {
  const std::string state = json::str(site, {"status", "state"}), detail = json::str(site, {"status", "message"});
  if (state == "Degraded") return cause_about(site, "Site", Severity::kWarning, "SiteDegraded", "is degraded", detail);
  if (state != "Unknown") return std::nullopt;
  return cause_about(site, "Site", Severity::kUnknown, "SiteHealthUnknown", "is in an unknown state", detail);
}

std::optional<Cause> fleet_cause(const Json& fleet) {
  const std::string state = json::str(fleet, {"status", "state"}), detail = json::str(fleet, {"status", "message"});
  if (state == "Stopped")
    return cause_about(fleet, "Fleet", Severity::kCritical, reason::kRolloutStopped, "has stopped its rollout", detail);
  if (state != "Failed" && json::str(fleet, {"status", "problem"}).empty()) return std::nullopt;
  return cause_about(fleet, "Fleet", Severity::kCritical, reason::kFleetFailed, "cannot roll out its repository",
                     detail);
}

std::optional<Cause> coverage_cause(const Json& fleet) {
  const Json& status = json::find(fleet, "status");
  if (const auto objects = json::strings(json::find(status, "undelivered")); !objects.empty())
    return cause_about(fleet, "Fleet", Severity::kWarning, "ObjectsNotDelivered", "has objects that reach no site",
                       objects.front());
  if (json::str(status, "state") != "Unknown") return std::nullopt;
  return cause_about(fleet, "Fleet", Severity::kUnknown, reason::kNotChecked, "is in an unknown state",
                     json::str(status, "message"));
}

}  // namespace skerry::health
