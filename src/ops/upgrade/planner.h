// Planner: the add-on that carries out the cluster's UpgradePlans (plan.h, os_plan.h), and writes their status.
#pragma once

#include <memory>

#include "kube/api/gvr.h"
#include "kube/client/add_on.h"
#include "kube/departure/probes.h"

namespace skerry::upgrade {

inline api::Gvr plans_gvr() { return {"skerry.io", "v1", "upgradeplans"}; }
inline constexpr const char* kTheOsPlan = "os";  // Earlier versions read only the one named default.

// The ID of the orders that an UpgradePlan gives.
std::string order_id_of(const Json& plan);

Result<std::unique_ptr<client::AddOn>> make_planner(client::AddOnContext& context, const departure::Probes& probes);

}  // namespace skerry::upgrade
