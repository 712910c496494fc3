#include "kube/api/pod_resize.h"

namespace skerry::api {
namespace {

void take_told_size(Json& holder, const Json& status) {
  const Json& told = json::find(status, "resources");
  if (!told.is_object()) return;
  for (const char* which : {"requests", "limits"})
    for (const char* name : {"cpu", "memory"}) {
      if (const Json& amount = json::find(told, {which, name}); !amount.is_null()) {
        holder["resources"][which][name] = amount;
      } else if (json::find(holder, {"resources", which}).contains(name)) {
        holder["resources"][which].erase(name);
        if (holder["resources"][which].empty()) holder["resources"].erase(which);
      }
    }
}

}  // namespace

Json pod_as_sized(Json pod) {
  Json& spec = pod["spec"];
  const Json& status = json::find(pod, "status");
  for (const char* list : kResizableLists) {
    if (!spec.contains(list)) continue;
    std::map<std::string, const Json*> told;
    for (const Json& c : json::list_of(status, statuses_of(list))) told[json::str(c, "name")] = &c;
    for (Json& c : spec[list])
      if (const auto it = told.find(json::str(c, "name")); it != told.end()) take_told_size(c, *it->second);
  }
  if (spec.contains("resources")) take_told_size(spec, status);
  return pod;
}

}  // namespace skerry::api
