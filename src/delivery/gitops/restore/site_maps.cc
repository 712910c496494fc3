#include "delivery/gitops/restore/site_maps.h"

#include "delivery/gitops/applications/names.h"

namespace skerry::gitops {

Result<Json> data_of_site_map(client::Client& client, const char* name) {
  const auto map = client.get(api::kConfigMaps, kAdministratorsNamespace, name);
  if (!map && !map.error().is(Reason::kNotFound)) return map.error();
  return map ? json::find((*map)->json(), "data") : Json();
}

Status merge_into_site_map(client::Client& client, const char* name, const Json& data, bool is_restore_state) {
  if (data.empty()) return {};
  Json map;
  map["metadata"]["name"] = name;
  if (is_restore_state) map["metadata"]["labels"]["skerry.io/restore-state"] = "true";
  for (const auto& item : data.items())
    if (!item.value().is_null()) map["data"][item.key()] = item.value();
  const bool adds = map.contains("data");
  if (adds) {
    const auto created = client.create(api::kConfigMaps, kAdministratorsNamespace, std::move(map));
    if (created) return {};
    if (!created.error().is(Reason::kAlreadyExists)) return created.error();
  }
  const auto patched =
      client.patch(api::kConfigMaps, kAdministratorsNamespace, name, api::PatchType::kMerge, Json{{"data", data}});
  return patched || (!adds && patched.error().is(Reason::kNotFound)) ? Status() : patched.error();
}

}  // namespace skerry::gitops
