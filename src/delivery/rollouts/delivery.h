// Progressive delivery as an add-on of the server: the controllers of Rollouts and of AnalysisRuns.
#pragma once

#include "kube/client/add_on.h"

namespace skerry::rollouts {

std::vector<api::Gvr> delivery_kinds();
// `reloads`: Reloader's annotations on Rollouts are followed.
std::unique_ptr<client::AddOn> make_delivery(client::AddOnContext& context, bool reloads);

}  // namespace skerry::rollouts
