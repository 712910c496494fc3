#include "delivery/gitops/notifications/event.h"

#include <algorithm>

#include "kube/api/pod.h"
#include "lib/base/regex.h"

namespace skerry::gitops::notifications {
namespace {

// Discord and Telegram reject much longer messages.
constexpr size_t kMaxMessageBytes = 2000;
constexpr size_t kMaxMetadataEntries = 20, kMaxMetadataBytes = 256;
constexpr size_t kMaxAlertPatterns = 50, kMaxAlertPatternSize = 2000;

void add_event_metadata(Event& event, const Json& entries, std::string_view prefix) {
  for (const auto& entry : json::object_or_empty(entries).items())
    if (entry.key().starts_with(prefix) && event.metadata.size() < kMaxMetadataEntries)
      event.metadata[entry.key().substr(prefix.size(), kMaxMetadataBytes)] =
          json::str(entries, entry.key()).substr(0, kMaxMetadataBytes);
}

Result<Regex> compile_alert_pattern(const Json& list, size_t index) {
  if (index >= kMaxAlertPatterns) return Error(Reason::kInvalid, "a list has at most 50 patterns");
  if (!list[index].is_string()) return Error(Reason::kInvalid, "a pattern must be a string");
  Regex regex = TRY(Regex::compile(list[index].get<std::string>()));
  if (regex.size() > kMaxAlertPatternSize) return Error(Reason::kInvalid, "the pattern is too large");
  return regex;
}

bool matches_alert_pattern(const Json& list, const std::string& message) {
  for (size_t i = 0; i < std::min(list.size(), kMaxAlertPatterns); ++i)
    if (const auto regex = compile_alert_pattern(list, i); regex && regex->search(message)) return true;
  return false;
}

std::string successful_revision(const Json& status) {
  return json::str(status, "lastAppliedRevision", json::str(status, {"artifact", "revision"}));
}

// `failure` is empty for a success, whose reason changes when a release is applied again.
std::string result_fingerprint(const Json& object, const std::string& failure, const std::string& revision) {
  return json::str(object, {"metadata", "uid"}) + " " +
         std::to_string(json::integer(object, {"status", "observedGeneration"})) + " " + failure + " " +
         revision.substr(0, kMaxMetadataBytes);
}

}  // namespace

std::optional<api::Meta> failed_chart_of(const Json& object) {
  const ObjectId id = ObjectId::of(object);
  if (id.kind != "HelmRelease" || !api::condition_is_true(object, "FetchFailed")) return std::nullopt;
  api::Meta chart;
  chart.ns = json::str(object, {"spec", "chart", "spec", "sourceRef", "namespace"}, id.ns);
  chart.name = id.ns + "-" + id.name;
  return chart;
}

std::optional<Event> event_of(const Json& object, WallTime now) {
  const bool lacks_chart = failed_chart_of(object).has_value();
  const Json &status = json::find(object, "status"),
             &ready = api::find_condition(object, lacks_chart ? "FetchFailed" : "Ready");
  const std::string holds = lacks_chart ? "False" : json::str(ready, "status"), reason = json::str(ready, "reason");
  const bool waits = reason == "DependencyNotReady" || reason == "SourceNotReady" || reason == "ArtifactFailed";
  if ((holds != "True" && holds != "False") || waits || json::boolean(object, {"spec", "suspend"})) return std::nullopt;
  // The failure may be that of a version which the spec no longer names.
  if (lacks_chart && json::integer(status, "observedGeneration") != json::integer(object, {"metadata", "generation"}))
    return std::nullopt;

  Event event{.object = ObjectId::of(object),
              .uid = json::str(object, {"metadata", "uid"}),
              .is_error = holds == "False",
              .reason = reason.substr(0, kMaxMetadataBytes),
              .message = json::str(ready, "message").substr(0, kMaxMessageBytes),
              .time = now};
  // The artifact of a source that fails is that of an earlier fetch.
  event.revision = event.is_error ? json::str(status, "lastAttemptedRevision") : successful_revision(status);
  if (lacks_chart) event.revision = json::str(object, {"spec", "chart", "spec", "version"});
  event.revision.resize(std::min(event.revision.size(), kMaxMetadataBytes));
  if (!event.is_error && status.contains("artifact")) event.reason = "NewArtifact";
  add_event_metadata(event, json::find(object, {"metadata", "annotations"}), "event.toolkit.fluxcd.io/");
  event.fingerprint = result_fingerprint(object, event.is_error ? event.reason : "", event.revision);
  return event;
}

std::string last_fingerprint(const Json& object) {
  if (const auto event = event_of(object, {})) return event->fingerprint;
  const std::string revision = successful_revision(json::find(object, "status"));
  return revision.empty() ? "" : result_fingerprint(object, "", revision);
}

std::optional<Event> filter_event(const Json& alert, Event event) {
  const Json &spec = json::find(alert, "spec"), &included = json::list_of(spec, "inclusionList");
  if (json::boolean(spec, "suspend") || (json::str(spec, "eventSeverity") == "error" && !event.is_error) ||
      (!included.empty() && !matches_alert_pattern(included, event.message)) ||
      matches_alert_pattern(json::list_of(spec, "exclusionList"), event.message))
    return std::nullopt;
  add_event_metadata(event, json::find(spec, "eventMetadata"), "");
  if (const std::string summary = json::str(spec, "summary"); !summary.empty())
    event.metadata["summary"] = summary.substr(0, kMaxMetadataBytes);
  if (!event.revision.empty()) event.metadata["revision"] = event.revision;
  return event;
}

Status check_alert_patterns(const Json& alert) {
  for (const std::string field : {"inclusionList", "exclusionList"}) {
    const Json& list = json::list_of(json::find(alert, "spec"), field);
    for (size_t i = 0; i < list.size(); ++i)
      if (const auto regex = compile_alert_pattern(list, i); !regex)
        return Error(Reason::kInvalid, "spec." + field + "[" + std::to_string(i) + "]: " + regex.error().message);
  }
  return {};
}

}  // namespace skerry::gitops::notifications
