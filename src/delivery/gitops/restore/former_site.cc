#include "delivery/gitops/restore/former_site.h"

#include "delivery/gitops/restore/saved_release.h"
#include "delivery/gitops/restore/site_maps.h"
#include "kube/health/storage.h"
#include "lib/tree/tree.h"

namespace skerry::gitops {

FormerSite FormerSite::from_json(const Json& data) {
  FormerSite site;
  for (const auto& item : json::object_or_empty(data).items()) {
    const std::string value = json::str(data, item.key());
    if (item.key().starts_with(health::kRestoredNamespaceKey)) site.namespaces.insert(value);
    if (item.key().starts_with(health::kUnrecordedNamespaceKey)) site.unrecorded.insert(value);
    if (!item.key().starts_with("application.")) continue;
    const Json entry = json::parse_json(value).value_or(Json());
    const std::vector<std::string> runs_in = json::strings(json::find(entry, "runsIn"));
    site.applications[json::str(entry, "name")].insert(runs_in.begin(), runs_in.end());
  }
  return site;
}

Json FormerSite::to_json() const {
  Json data = Json::object();
  for (const std::string& ns : namespaces) data[health::kRestoredNamespaceKey + ns] = ns;
  for (const std::string& ns : unrecorded) data[health::kUnrecordedNamespaceKey + ns] = ns;
  for (const auto& [key, runs_in] : applications)
    data["application." + tree::digest_of(key).substr(0, 32)] = json::dump(Json{{"name", key}, {"runsIn", runs_in}});
  return data;
}

FormerSite FormerSite::in_backup(const std::string& ns, const Json& contents) {
  const Json& recorded = json::find(contents, {"releases", kWholeSite, "applications"});
  FormerSite site = from_json(recorded);
  site.namespaces = {ns};
  if (!recorded.is_object()) site.unrecorded.insert(ns);
  for (const auto& entry : releases_in_backup(contents))
    if (!entry.second.has_successor) site.applications.try_emplace(entry.first);
  return site;
}

Result<FormerSite> FormerSite::read(client::Client& client) {
  return from_json(TRY(data_of_site_map(client, health::kFormerSiteMap)));
}

Status FormerSite::add_to_stored(client::Client& client) const {
  return merge_into_site_map(client, health::kFormerSiteMap, to_json());
}

Status FormerSite::remove_from_stored(client::Client& client) const {
  Json data = to_json();
  for (Json& value : data) value = nullptr;
  return merge_into_site_map(client, health::kFormerSiteMap, data);
}

}  // namespace skerry::gitops
