#include "delivery/gitops/restore/site_maps.h"

#include "delivery/gitops/applications/names.h"
#include "delivery/gitops/applications/siblings.h"
#include "kube/health/storage.h"

namespace skerry::gitops {

Result<Json> data_of_site_map(client::Client& client, const char* name) {
  const Json map = TRY(value_if_there(client.get(api::kConfigMaps, kAdministratorsNamespace, name)));
  return json::find(map, "data");
}

Status merge_into_site_map(client::Client& client, const char* name, const Json& data, bool is_restore_state) {
  if (data.empty()) return {};
  Json map;
  map["metadata"]["name"] = name;
  if (is_restore_state) map["metadata"]["labels"][health::kRestoreStateLabel] = "true";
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
