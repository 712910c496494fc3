// The resolution: from all objects to their statuses, and to what has to be there for each Gateway. Pure.
#pragma once

#include "kube/api/gateway.h"
#include "net/gateway/front.h"

namespace skerry::gateway {

struct Served {
  const Item* gateway;
  Json service;  // its front, as it should be
  Json plan;     // translate.h. Null until there is a front
};

struct Resolution {
  std::map<const Item*, Json> statuses{};  // null: it stays as it is
  std::vector<Served> served{};
  std::map<std::string, Json> mesh_plans{};  // by the keys of their ConfigMaps
  api::GatewayCharter charter{};
  api::HostOwners hosts{};  // for the ledger
};

Resolution resolve(const World& world, const std::vector<Machine>& machines);

std::string plan_key(const Item& gateway);  // of its ConfigMap

}  // namespace skerry::gateway
