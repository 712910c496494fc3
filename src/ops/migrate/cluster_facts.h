// What was read from a cluster's API. It includes the values of Secrets.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "kube/api/gvr.h"
#include "kube/api/object.h"

namespace skerry::migrate {

struct Collection {
  api::Gvr gvr{};
  std::map<std::string, api::ObjectPtr> objects{};  // by "namespace/name"
  std::string error{};                              // If it is set, objects may be missing.
};

struct ClusterFacts {
  std::string error{};                                    // If it is set, nothing was read.
  std::map<std::string, std::string> discovery_errors{};  // by API version
  std::map<std::string, Collection> collections{};        // by "deployments.apps"
  int64_t revision = 0;                                   // if all were read at one

  // The next three ignore the version. A resource that the cluster does not serve is complete and empty.
  bool is_complete(const api::Gvr& gvr) const;
  std::vector<api::ObjectPtr> objects(const api::Gvr& gvr) const;
  Json find(const api::Gvr& gvr, const std::string& key) const;  // null if it is missing
};

// "deployments.apps shop/web"
std::string subject_of(const api::Gvr& gvr, const std::string& key);

}  // namespace skerry::migrate
