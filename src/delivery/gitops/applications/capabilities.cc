#include "delivery/gitops/applications/capabilities.h"

#include <algorithm>

namespace skerry::gitops {

std::vector<std::string> custom_api_versions(const api::Catalog& catalog) {
  std::vector<std::string> names;
  for (const api::ResourcePtr& row : catalog.all()) {
    if (!row->custom) continue;
    names.push_back(row->api_version());
    names.push_back(row->api_version() + "/" + std::string(row->kind));
  }
  return names;
}

std::vector<std::string> apis_added_since(const Release& release, const api::Catalog& catalog) {
  if (release.missing_apis.empty()) return {};
  const std::vector<std::string> served = custom_api_versions(catalog);
  std::vector<std::string> added = release.missing_apis;
  std::erase_if(added, [&](const std::string& name) { return std::ranges::count(served, name) == 0; });
  return added;
}

}  // namespace skerry::gitops
