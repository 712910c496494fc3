#include "ops/migrate/cluster_facts.h"

#include <algorithm>

#include "kube/api/catalog.h"

namespace skerry::migrate {

bool ClusterFacts::is_complete(const api::Gvr& gvr) const {
  if (const auto found = collections.find(gvr.group_resource()); found != collections.end())
    return found->second.error.empty();
  return error.empty() && std::ranges::none_of(discovery_errors, [&](const auto& failed) {
           return api::split_api_version(failed.first).first == gvr.group;
         });
}

std::vector<api::ObjectPtr> ClusterFacts::objects(const api::Gvr& gvr) const {
  std::vector<api::ObjectPtr> all;
  if (const auto found = collections.find(gvr.group_resource()); found != collections.end())
    for (const auto& [key, object] : found->second.objects) all.push_back(object);
  return all;
}

Json ClusterFacts::find(const api::Gvr& gvr, const std::string& key) const {
  const auto collection = collections.find(gvr.group_resource());
  if (collection == collections.end()) return {};
  const auto object = collection->second.objects.find(key);
  return object == collection->second.objects.end() ? Json() : object->second->json();
}

std::string subject_of(const api::Gvr& gvr, const std::string& key) { return gvr.group_resource() + " " + key; }

}  // namespace skerry::migrate
