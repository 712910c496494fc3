// Planner: the add-on that carries out the cluster's UpgradePlan (plan.h), and writes its status.
#pragma once

#include <memory>

#include "kube/api/gvr.h"
#include "kube/client/add_on.h"

namespace skerry::upgrade {

inline api::Gvr plans_gvr() { return {"skerry.io", "v1", "upgradeplans"}; }

Result<std::unique_ptr<client::AddOn>> make_planner(client::AddOnContext& context);

}  // namespace skerry::upgrade
