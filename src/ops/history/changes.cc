#include "ops/history/changes.h"

#include <algorithm>
#include <map>

#include "kube/api/apply/managed_fields.h"
#include "lib/base/clock.h"

namespace skerry::history {
namespace {

constexpr size_t kMostFieldChanges = 200, kLongestValueBytes = 200;
constexpr char kTruncatedAnnotation[] = "skerry.io/history-truncated";

std::optional<std::string> shown_value(const Json& value) {
  if (value.is_null()) return std::nullopt;
  return shortened(value.is_string() ? value.get<std::string>() : json::dump(value), kLongestValueBytes);
}

using Members = std::map<std::string, const Json*>;

// The parts of a value by the step that leads to them. None if it is compared as a whole.
std::optional<Members> members_of(const Json& value) {
  Members members;
  if (value.is_object()) {
    for (auto member = value.begin(); member != value.end(); ++member) members.emplace("." + member.key(), &*member);
  } else if (value.is_array()) {
    for (const Json& element : value) {
      const std::string key = json::str(element, "name", json::str(element, "type"));
      if (key.empty() || !members.emplace("[" + key + "]", &element).second) return std::nullopt;
    }
  } else if (!value.is_null()) {
    return std::nullopt;
  }
  return members;
}

void compare_values(const std::string& path, const Json& before, const Json& after, std::vector<FieldChange>& changes);

const Json kAbsentValue;

// Either may be null.
void compare_objects(const std::string& path, const Json& before, const Json& after,
                     std::vector<FieldChange>& changes) {
  const auto& old_members = json::object_or_empty(before).get_ref<const Json::object_t&>();
  const auto compare = [&](const std::string& key, const Json& from, const Json& to) {
    if (from != to) compare_values(path + "." + key, from, to, changes);
  };
  auto old = old_members.begin();
  for (const auto& [key, value] : json::object_or_empty(after).get_ref<const Json::object_t&>()) {
    for (; old != old_members.end() && old->first < key; ++old) compare(old->first, old->second, kAbsentValue);
    compare(key, old != old_members.end() && old->first == key ? (old++)->second : kAbsentValue, value);
  }
  for (; old != old_members.end(); ++old) compare(old->first, old->second, kAbsentValue);
}

// The values differ.
void compare_values(const std::string& path, const Json& before, const Json& after, std::vector<FieldChange>& changes) {
  if (changes.size() >= kMostFieldChanges) return;
  const size_t known = changes.size();
  const auto has_keys = [](const Json& value) { return value.is_object() || value.is_null(); };
  if (has_keys(before) && has_keys(after)) {
    compare_objects(path, before, after, changes);
  } else if (auto old_members = members_of(before), new_members = members_of(after); old_members && new_members) {
    for (const auto& [step, value] : *old_members) new_members->emplace(step, &kAbsentValue);
    for (const auto& [step, value] : *new_members)
      if (const Json& old = *old_members->emplace(step, &kAbsentValue).first->second; old != *value)
        compare_values(path + step, old, *value, changes);
  }
  // This also covers a list whose order has changed.
  if (changes.size() == known && !path.empty())
    changes.push_back({shortened(path.substr(1), kLongestValueBytes), shown_value(before), shown_value(after)});
}

const Json& status_of_container(const Json& pod, const std::string& name) {
  static const Json kNone;
  for (const char* list : {"initContainerStatuses", "containerStatuses"})
    for (const Json& status : json::list_of(json::find(pod, "status"), list))
      if (json::str(status, "name") == name) return status;
  return kNone;
}

bool is_same_exit(const Json& a, const Json& b) {
  return a.is_object() && b.is_object() && json::str(a, "containerID") == json::str(b, "containerID") &&
         json::str(a, "finishedAt") == json::str(b, "finishedAt");
}

// With the policy FallbackToLogsOnError, these messages are the end of the container's log.
void erase_termination_messages(Json& pod) {
  for (const char* list : {"initContainerStatuses", "containerStatuses", "ephemeralContainerStatuses"}) {
    if (!json::find(pod, {"status", list}).is_array()) continue;
    for (Json& status : pod["status"][list])
      for (const char* state : {"state", "lastState"})
        if (json::find(status, {state, "terminated"}).is_object()) status[state]["terminated"].erase("message");
  }
}

}  // namespace

bool withholds_logs(const Json& pod) {
  return json::str(pod, {"metadata", "annotations", kReportLogsAnnotation}) == "false";
}

std::string shortened(std::string text, size_t most_bytes) {
  if (text.size() <= most_bytes) return text;
  while (most_bytes > 0 && (text[most_bytes] & 0xc0) == 0x80) --most_bytes;
  text.resize(most_bytes);
  return text + "...";
}

Json recorded_form(const api::Object& object) {
  Json value = object.json();
  Json& metadata = value["metadata"];
  if (!metadata.is_object()) return value;
  metadata.erase("resourceVersion");
  if (json::find(metadata, "annotations").is_object()) {
    metadata["annotations"].erase(kLastAppliedAnnotation);
    if (metadata["annotations"].empty()) metadata.erase("annotations");
  }
  const std::string kind = json::str(value, "kind");
  if (kind == "Pod" && withholds_logs(value)) erase_termination_messages(value);
  if (kind == "CustomResourceDefinition" && json::find(value, {"spec", "versions"}).is_array())
    for (Json& version : value["spec"]["versions"])
      if (version.is_object()) version.erase("schema");
  // A Secret loses its values later, after they were compared.
  if (kind == "Secret" || object.size() <= kLargestObjectBytes || json::dump(value).size() <= kLargestObjectBytes)
    return value;
  Json truncated{{"apiVersion", json::str(value, "apiVersion")}, {"kind", kind}, {"metadata", std::move(metadata)}};
  truncated["metadata"]["annotations"] = {{kTruncatedAnnotation, "revision " + std::to_string(object.meta().revision)}};
  return truncated;
}

std::vector<FieldChange> changed_fields(const Json& before, const Json& after) {
  std::vector<FieldChange> changes;
  compare_values("", before, after, changes);
  return changes;
}

bool is_heartbeat(const std::vector<FieldChange>& changes) {
  return std::ranges::all_of(changes, [](const FieldChange& change) {
    if (change.path.ends_with("control-plane.alpha.kubernetes.io/leader")) return true;
    return change.path.starts_with("status.") && change.from && change.to && parse_rfc3339(*change.from) &&
           parse_rfc3339(*change.to);
  });
}

bool is_notable(const FieldChange& change, std::string_view kind) {
  const std::string& path = change.path;
  if (path == "metadata.generation") return false;
  if (!path.starts_with("status")) return true;
  if (path == "status.phase") return true;
  // A condition that appears as false is a part of an object's start.
  if (!path.starts_with("status.conditions[") || !path.ends_with("].status") || (!change.from && change.to != "True"))
    return false;
  return kind != "Pod" || path == "status.conditions[Ready].status";
}

std::string manager_of_change(const api::Object* before, const api::Object& after) {
  const api::ManagedEntries old_entries = api::read_managed(before != nullptr ? before->managed_fields() : "");
  const api::ManagedEntries entries = api::read_managed(after.managed_fields());
  // Others' entries change too when they lose fields, but only the writer's gets a new time.
  const auto rank = [&](const api::ManagedEntry& entry) {
    const auto old =
        std::ranges::find_if(old_entries, [&](auto& one) { return one.manager.same_entry(entry.manager); });
    const bool is_renewed = old == old_entries.end() || old->time != entry.time;
    return std::tuple(is_renewed, entry.time, !is_renewed && old->fields.size() < entry.fields.size());
  };
  const auto latest = std::ranges::max_element(entries, {}, rank);
  return latest == entries.end() ? "" : latest->manager.name;
}

std::vector<ContainerExit> new_exits(const Json& before, const Json& after) {
  std::vector<ContainerExit> exits;
  if (!json::find(after, {"metadata", "deletionTimestamp"}).is_null()) return exits;
  const bool always_restarts = json::str(after, {"spec", "restartPolicy"}) == "Always";
  for (const std::string_view list : {"initContainerStatuses", "containerStatuses"})
    for (const Json& status : json::list_of(json::find(after, "status"), list))
      for (const char* state : {"lastState", "state"}) {
        ContainerExit exit{json::str(status, "name"), json::find(status, {state, "terminated"})};
        const bool is_restart = always_restarts && list == "containerStatuses";
        if (!exit.terminated.is_object() || (!is_restart && json::integer(exit.terminated, "exitCode") == 0)) continue;
        const bool is_repeated = !exits.empty() && exits.back().container == exit.container &&
                                 is_same_exit(exits.back().terminated, exit.terminated);
        if (!is_repeated && !is_previous_log(before, exit).has_value()) exits.push_back(std::move(exit));
      }
  return exits;
}

std::optional<bool> is_previous_log(const Json& pod, const ContainerExit& exit) {
  const Json& status = status_of_container(pod, exit.container);
  if (is_same_exit(json::find(status, {"state", "terminated"}), exit.terminated)) return false;
  if (!is_same_exit(json::find(status, {"lastState", "terminated"}), exit.terminated)) return std::nullopt;
  return json::find(status, {"state", "waiting"}).is_null();
}

}  // namespace skerry::history
