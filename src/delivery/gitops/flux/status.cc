#include "delivery/gitops/flux/status.h"

#include "delivery/gitops/flux/kinds.h"
#include "delivery/gitops/sources/source_keys.h"
#include "delivery/gitops/sources/source_rules.h"
#include "kube/api/pod.h"

namespace skerry::gitops::flux {
namespace {

// The old status without conditions. `handled`: the newest request to reconcile has been answered.
Json next_status(const Json& object, bool handled) {
  Json status = json::object_or_empty(json::find(object, "status"));
  status.erase("conditions");
  status["observedGeneration"] = json::integer(object, {"metadata", "generation"});
  if (!handled) return status;
  for (const auto& [annotation, field] : {std::pair<const char*, const char*>{kRequestedAt, "lastHandledReconcileAt"},
                                          {"reconcile.fluxcd.io/forceAt", "lastHandledForceAt"},
                                          {"reconcile.fluxcd.io/resetAt", "lastHandledResetAt"}})
    if (const std::string request = annotation_in(object, annotation); !request.empty()) status[field] = request;
  return status;
}

// Whether the status of a Source or Application speaks of its newest spec and request.
bool has_answered(const Json& generated) {
  const std::string request = annotation_in(generated, kSyncRequested);
  return !generated.is_null() &&
         json::integer(generated, {"status", "observedGeneration"}) ==
             json::integer(generated, {"metadata", "generation"}) &&
         (request.empty() || request == json::str(generated, {"status", "lastHandledSync"}));
}

Json in_progress(Json status, const Json& object, const std::string& message, WallTime now) {
  set_foreign_condition(status, object, "Ready", "Unknown", "Progressing", message, now);
  set_foreign_condition(status, object, "Reconciling", "True", "Progressing", message, now);
  return status;
}

std::string failure_reason(const std::string& reason, bool is_release, bool was_applied) {
  if (reason == "DependencyNotReady" || reason == "InstallUndecided") return reason;
  if (reason == "SourceNotReady") return is_release ? reason : "ArtifactFailed";
  if (is_release) return reason == "RolledBack" ? "RollbackSucceeded" : was_applied ? "UpgradeFailed" : "InstallFailed";
  if (reason == "RenderFailed" || reason == "InputsNotReady") return "BuildFailed";
  if (reason == "HealthCheckFailed" || reason == "Unhealthy") return "HealthCheckFailed";
  return reason == "PruneHeld" ? "PruneFailed" : "ReconciliationFailed";
}

Json inventory_of(const Json& application) {
  Json entries = Json::array();
  for (const Json& entry : json::list_of(json::find(application, "status"), "objects")) {
    const ObjectId id = ObjectId::from_entry(entry);
    const auto [group, version] = api::split_api_version(id.api_version);
    std::string name;
    for (const char c : id.name) name += c == ':' ? "__" : std::string(1, c);
    entries.push_back({{"id", id.ns + "_" + name + "_" + std::string(group) + "_" + id.kind}, {"v", version}});
  }
  return {{"entries", std::move(entries)}};
}

// A chart's version, without the digest of its archive.
std::string shown_revision(const std::string& revision, bool is_release) {
  return is_release && revision.find("@sha256:") != revision.npos ? revision.substr(0, revision.find('@')) : revision;
}

}  // namespace

Json source_status(const Json& object, const Json& source, WallTime now) {
  Json status = next_status(object, has_answered(source));
  const Json &held = json::find(source, "status"), &ready = api::find_condition(source, "Ready");
  const std::string revision = json::str(held, "revision"), reason = json::str(ready, "reason");
  if (!revision.empty())
    status["artifact"] = {{"revision", revision},
                          {"digest", "sha256:" + json::str(held, "digest")},
                          {"size", json::integer(held, "bytes")},
                          {"lastUpdateTime", json::str(held, "lastUpdateTime")}};
  const bool is_chart = json::str(object, "kind") == "HelmChart";
  const bool verifies = has_answered(source) && needs_signature(json::find(source, "spec"));
  const bool is_git = json::find(source, "spec").contains("git"),
             is_refused = verifies && reason == kVerificationFailed;
  if (is_refused && !is_git) {
    set_foreign_condition(status, object, "Ready", "False", is_chart ? "ChartVerificationError" : "VerificationError",
                          json::str(ready, "message"), now);
  } else if (has_answered(source) && json::str(ready, "status") == "False") {
    set_foreign_condition(status, object, "Ready", "False", reason, json::str(ready, "message"), now);
    set_foreign_condition(status, object, "FetchFailed", "True", reason, json::str(ready, "message"), now);
  } else if (!has_answered(source) || revision.empty()) {
    return in_progress(std::move(status), object, "it is being fetched", now);
  } else {
    for (const char* type : {"Ready", "ArtifactInStorage"})
      set_foreign_condition(status, object, type, "True", "Succeeded",
                            "stored artifact for revision '" + revision + "'", now);
    if (verifies && held.contains("signer"))
      set_foreign_condition(status, object, "SourceVerified", "True", "Succeeded",
                            std::string("verified signature of ") + (is_chart ? "version " : "revision ") +
                                shown_revision(revision, is_chart),
                            now);
  }
  if (is_refused) {
    const std::string message = json::str(ready, "message");
    const char* of_git = message.starts_with("the commit") ? "InvalidCommitSignature" : "InvalidTagSignature";
    set_foreign_condition(status, object, "SourceVerified", "False", is_git ? of_git : "VerificationError", message,
                          now);
  }
  return status;
}

Json application_status(const Json& object, const Json& application, WallTime now) {
  Json status = next_status(object, has_answered(application));
  const bool is_release = json::str(object, "kind") == "HelmRelease";
  const Json &told = json::find(application, "status"), &ready = api::find_condition(application, "Ready");
  const std::string reason = json::str(ready, "reason"), message = json::str(ready, "message");
  const std::string applied = shown_revision(json::str(told, "healthyRevision"), is_release);
  if (!applied.empty()) status["lastAppliedRevision"] = applied;
  if (told.contains("revision"))
    status["lastAttemptedRevision"] = shown_revision(json::str(told, "revision"), is_release);
  // The first run reads the inventory that Flux's controllers have left.
  if (json::integer(told, {"progress", "run"}) > 0) status["inventory"] = inventory_of(application);

  if (json::boolean(application, {"spec", "suspend"})) {  // as in Flux, the conditions stay as they were
    for (const Json& condition : json::list_of(json::find(object, "status"), "conditions"))
      if (json::str(condition, "type") != "IgnoredFields") status["conditions"].push_back(condition);
    return status;
  }
  if (!has_answered(application)) return in_progress(std::move(status), object, "it is being reconciled", now);
  if (json::str(ready, "status") == "True") {
    const bool upgraded = json::integer(told, {"progress", "run"}) > 1;
    const char* success = !is_release ? "ReconciliationSucceeded" : upgraded ? "UpgradeSucceeded" : "InstallSucceeded";
    const std::string text = "Applied revision: " + applied + (reason == "Synced" ? "" : "; " + message);
    set_foreign_condition(status, object, "Ready", "True", success, text, now);
    if (is_release) set_foreign_condition(status, object, "Released", "True", success, text, now);
    else if (!json::find(application, {"spec", "waitFor"}).is_array() ||
             !json::find(application, {"spec", "waitFor"}).empty())
      set_foreign_condition(status, object, "Healthy", "True", "Succeeded", "the health checks have passed", now);
    return status;
  }
  const bool passes = reason == "Unhealthy" && json::str(told, "health") != "Degraded";
  if (reason == "Progressing" || reason == "HookRunning" || passes)
    return in_progress(std::move(status), object, message, now);
  set_foreign_condition(status, object, "Ready", "False", failure_reason(reason, is_release, !applied.empty()), message,
                        now);
  return status;
}

Json failed_chart_status(const Json& object, Json application, const std::string& error, bool has_chart, WallTime now) {
  if (!has_chart && api::condition_is_true(application, "Ready"))
    application["status"]["conditions"][0] =
        json::object_of("type", "Ready", "status", "False", "reason", "SourceNotReady", "message", error);
  Json status = application_status(object, application, now);
  set_foreign_condition(status, object, "FetchFailed", "True", "ChartPullError", error, now);
  return status;
}

Json settled_status(const Json& object, const std::string& message, WallTime now) {
  Json status = next_status(object, true);
  set_foreign_condition(status, object, "Ready", "True", "Succeeded", message, now);
  return status;
}

Json failed_status(const Json& object, const Error& error, WallTime now) {
  Json status = next_status(object, true);
  const char* reason = error.is(Reason::kNotFound)    ? "ArtifactFailed"
                       : error.is(Reason::kForbidden) ? "AccessDenied"
                                                      : "ReconciliationFailed";
  set_foreign_condition(status, object, "Ready", "False", reason, error.message, now);
  return status;
}

Json unsupported_status(const Json& object, WallTime now) {
  Json status = next_status(object, false);
  set_foreign_condition(status, object, "Unsupported", "True", "UnsupportedKind",
                        "Skerry does not support the kind " + json::str(object, "kind") + ", so it has no effect", now);
  return status;
}

}  // namespace skerry::gitops::flux
