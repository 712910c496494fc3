#include "delivery/gitops/argo/status.h"

#include <algorithm>

#include "delivery/gitops/sources/sources.h"
#include "kube/api/pod.h"
#include "lib/base/strings.h"

namespace skerry::gitops {
namespace {

// What the generated Application reports. Nothing is known of it while it has not seen its newest spec.
struct GeneratedState {
  explicit GeneratedState(const Result<Translation>& outcome) {
    if (!outcome) {
      error = outcome.error().message;
      return;
    }
    const Json& application = outcome->objects.back();
    status = json::find(application, "status");
    request = annotation_in(application, kSyncRequested);
    if (json::integer(status, "observedGeneration") != json::integer(application, {"metadata", "generation"})) return;
    reason = json::str(api::find_condition(application, "Ready"), "reason");
    message = json::str(status, "message");
    const auto is_failing = [](const Json& object) {
      return json::str(object, "kind") == "Source" &&
             json::str(api::find_condition(object, "Ready"), "status") == "False";
    };
    if (reason == "RenderFailed" || reason == "InputsNotReady" || reason == "AccountNotFound") error = message;
    else if (const auto source = std::ranges::find_if(outcome->objects, is_failing); source != outcome->objects.end())
      error = json::str(api::find_condition(*source, "Ready"), "message");
  }
  bool is_compared() const { return error.empty() && !reason.empty() && reason != "SourceNotReady"; }
  bool has_failed() const {
    return reason == "DryRunFailed" || reason == "HealthCheckFailed" || reason == "RollbackIncomplete";
  }

  Json status;
  std::string request, reason, message, error;
};

// "main@sha1:1234" is "1234", and a chart's "1.0.0@sha256:1234" is "1.0.0".
std::string argo_revision(const std::string& revision, bool chart) {
  return chart ? revision.substr(0, revision.find('@')) : revision.substr(revision.rfind(':') + 1);
}

std::string argo_health(const std::string& health) { return health == "Paused" ? "Suspended" : health; }

Json argo_resources(const Json& status) {
  std::map<std::string, Json> resources;
  const auto resource_of = [&](const Json& entry) -> Json& {
    const ObjectId id = ObjectId::from_entry(entry);
    const auto [group, version] = api::split_api_version(id.api_version);
    Json& resource = resources[id.key()];
    resource["version"] = version;
    resource["kind"] = id.kind;
    resource["name"] = id.name;
    if (!group.empty()) resource["group"] = group;
    if (!id.ns.empty()) resource["namespace"] = id.ns;
    return resource;
  };
  for (const Json& entry : json::list_of(status, "objects")) {
    Json& resource = resource_of(entry);
    resource["status"] = "Synced";
    resource["health"]["status"] = argo_health(json::str(entry, "health", "Healthy"));
    if (entry.contains("message")) resource["health"]["message"] = entry["message"];
  }
  for (const Json& entry : json::list_of(status, "differences")) {
    Json& resource = resource_of(entry);
    resource["status"] = "OutOfSync";
    if (json::str(entry, "change") == "Extra") resource["requiresPruning"] = true;
    if (json::str(entry, "change") == "Missing") resource["health"] = {{"status", "Missing"}};
  }
  Json list = Json::array();
  for (auto& [key, resource] : resources) list.push_back(std::move(resource));
  return list;
}

void add_argo_condition(Json& status, const Json& object, const char* type, const std::string& message, WallTime now) {
  const std::string since = json::str(api::find_condition(object, type), "lastTransitionTime", format_rfc3339(now));
  status["conditions"].push_back({{"type", type}, {"message", message}, {"lastTransitionTime", since}});
}

Json argo_operation_state(const Json& object, const GeneratedState& state, bool chart, WallTime now) {
  const Json& before = json::find(object, {"status", "operationState"});
  const bool requested = !state.request.empty() && state.request != json::str(state.status, "lastHandledSync");
  const bool running = requested || state.reason == "Progressing" || state.reason == "HookRunning";
  const bool settled = state.is_compared() && state.reason != "SyncRequired" && state.reason != "DependencyNotReady";
  if (!running && !settled && (state.error.empty() || json::str(before, "phase") != "Running")) return before;
  const char* phase = running ? "Running" : !settled ? "Error" : state.has_failed() ? "Failed" : "Succeeded";
  Json out = {{"phase", phase}, {"message", phase == std::string("Succeeded") ? "successfully synced" : state.message}};
  out["startedAt"] = json::str(state.status, "appliedAt", json::str(before, "startedAt", format_rfc3339(now)));
  const bool same = json::str(before, "phase") == phase && json::find(before, "startedAt") == out["startedAt"];
  if (!running) out["finishedAt"] = same ? json::str(before, "finishedAt") : format_rfc3339(now);
  if (const int64_t retries = json::integer(state.status, {"progress", "retries"}); retries > 0)
    out["retryCount"] = retries;
  out["syncResult"]["revision"] = argo_revision(json::str(state.status, "appliedRevision"), chart);
  return out;
}

}  // namespace

Json argo_application_status(const Json& object, const Result<Translation>& outcome, WallTime now) {
  const GeneratedState state(outcome);
  const Json& sources = json::list_of(json::find(object, "spec"), "sources");
  const bool chart = !json::str(sources.empty() ? json::find(object, {"spec", "source"}) : sources[0], "chart").empty();
  Json status = {{"observedGeneration", json::integer(object, {"metadata", "generation"})}};
  const bool differs = !json::list_of(state.status, "differences").empty() || state.reason == "DryRunFailed" ||
                       state.reason == "Progressing";  // a hook or a wave holds back the objects behind it
  status["sync"]["status"] = !state.is_compared() ? "Unknown" : differs ? "OutOfSync" : "Synced";
  if (state.is_compared()) status["sync"]["revision"] = argo_revision(json::str(state.status, "revision"), chart);
  status["health"]["status"] = argo_health(json::str(state.status, "health", "Unknown"));
  status["resources"] = argo_resources(state.status);
  if (Json operation = argo_operation_state(object, state, chart, now); !operation.is_null())
    status["operationState"] = std::move(operation);
  if (!state.error.empty())
    add_argo_condition(status, object, outcome ? "ComparisonError" : "InvalidSpecError", state.error, now);
  if (state.has_failed() || state.reason == "PruneHeld" || state.reason == "DependencyNotReady")
    add_argo_condition(status, object, "SyncError", state.message, now);
  if (state.reason == "PruneDeferred") add_argo_condition(status, object, "PruneDeferredWarning", state.message, now);
  if (outcome && !outcome->ignored.empty())
    add_argo_condition(status, object, "UnsupportedFieldWarning", join(outcome->ignored, "; "), now);
  return status;
}

Json application_set_status(const Json& object, const Result<Translation>& outcome, WallTime now) {
  const GeneratedState state(outcome);
  const bool held = state.has_failed() || state.reason == "PruneHeld" || state.reason == "DependencyNotReady";
  const std::string error = state.error.empty() && held ? state.message : state.error;
  const bool current = state.is_compared() && json::list_of(state.status, "differences").empty() && !held;
  Json status = {{"observedGeneration", json::integer(object, {"metadata", "generation"})}};
  const auto set = [&](const char* type, bool holds, const char* reason) {
    set_foreign_condition(status, object, type, holds ? "True" : "False", error.empty() ? reason : "ErrorOccurred",
                          error.empty() ? state.message : error, now);
  };
  const char* progress = current ? "ApplicationSetUpToDate" : "ApplicationSetModified";
  set("ErrorOccurred", !error.empty(), progress);
  set("ParametersGenerated", state.is_compared(), "ParametersGenerated");
  set("ResourcesUpToDate", current, progress);
  status["resources"] = argo_resources(state.status);
  return status;
}

}  // namespace skerry::gitops
