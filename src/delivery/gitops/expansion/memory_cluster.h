// MemoryCluster: the objects from which Sources and Applications are made, without an API server. For one thread.
//
// It answers the requests of the dialects. It validates nothing, and treats every patch as a merge patch.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "delivery/gitops/translate/dialect.h"

namespace skerry::gitops {

// The kinds that a MemoryCluster holds.
class DeliveryKinds {
 public:
  DeliveryKinds();

  const std::vector<std::unique_ptr<Dialect>>& dialects() const { return dialects_; }
  const api::Gvr* resource_of(const ObjectId& id) const;  // null for other kinds

 private:
  std::vector<std::unique_ptr<Dialect>> dialects_;
  std::multimap<std::string, api::Gvr> resources_;  // by kind
};

class MemoryCluster final : public client::Client {
 public:
  explicit MemoryCluster(const DeliveryKinds& kinds) : kinds_(kinds) {}

  // Adds the object with the defaults of its schema, unless it exists. Its uid is its ObjectId::key().
  void add(Json object);
  const Json& find(const ObjectId& id) const;  // null if there is none
  const std::map<std::string, Json>& all(const api::Gvr& gvr) { return objects_[gvr.group_resource()]; }

  Result<api::Response> send(api::Request request) override;
  Result<std::unique_ptr<api::Watch>> watch(api::Request request, api::WatchHandler handler) override;

 private:
  const DeliveryKinds& kinds_;
  std::map<std::string, std::map<std::string, Json>> objects_;  // by resource, then by "namespace/name"
};

}  // namespace skerry::gitops
