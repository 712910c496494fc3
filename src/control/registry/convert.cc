#include "control/registry/convert.h"

#include <array>
#include <utility>

#include "control/registry/convert_autoscaler.h"

namespace skerry::registry {
namespace {

// events.k8s.io/v1 beside core v1.
constexpr std::array<std::pair<const char*, const char*>, 7> kEventFields = {{
    {"note", "message"},
    {"regarding", "involvedObject"},
    {"reportingController", "reportingComponent"},
    {"deprecatedSource", "source"},
    {"deprecatedFirstTimestamp", "firstTimestamp"},
    {"deprecatedLastTimestamp", "lastTimestamp"},
    {"deprecatedCount", "count"},
}};

void rename(Json& object, const char* from, const char* to) {
  auto it = object.find(from);
  if (it == object.end()) return;
  Json value = std::move(*it);
  object.erase(it);
  object[to] = std::move(value);
}

// reportingInstance has the same name in both.
void event_to_core(Json& event) {
  for (auto [newer, core] : kEventFields) rename(event, newer, core);
  for (const char* key : {"involvedObject", "source"})
    if (!event.contains(key)) event[key] = Json::object();
}

void event_from_core(Json& event) {
  for (auto [newer, core] : kEventFields) rename(event, core, newer);
}

std::string storage_api_version(const api::Resource& row) {
  const api::Resource& stored = stored_row(row);
  std::string version(stored.storage_version.empty() ? stored.version : stored.storage_version);
  return stored.group.empty() ? version : std::string(stored.group) + "/" + version;
}

}  // namespace

void to_stored(const api::Resource& row, Json& object) {
  if (row.is("events.k8s.io", "Event")) event_to_core(object);
  if (row.stored_as && row.is("autoscaling", "HorizontalPodAutoscaler") && row.version == "v1")
    autoscaler_to_v2(object);
  if (row.stored_as) object["apiVersion"] = storage_api_version(row);
}

void from_stored(const api::Resource& row, Json& object) {
  if (row.is("events.k8s.io", "Event")) event_from_core(object);
  if (row.stored_as && row.is("autoscaling", "HorizontalPodAutoscaler") && row.version == "v1")
    autoscaler_to_v1(object);
  if (row.stored_as) object["apiVersion"] = row.api_version();
}

}  // namespace skerry::registry
