// The add-on that puts spare nodes to sleep and wakes them.
#pragma once

#include <memory>
#include <vector>

#include "control/scheduler/profile.h"
#include "kube/client/add_on.h"
#include "kube/departure/probes.h"

namespace skerry::spares {

std::unique_ptr<client::AddOn> make_controller(client::AddOnContext& context, std::vector<scheduler::Profile> profiles,
                                               departure::Probes probes);

}  // namespace skerry::spares
