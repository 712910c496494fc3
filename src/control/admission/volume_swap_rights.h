#pragma once

#include "control/admission/plugin.h"
#include "kube/auth/authorizer.h"

namespace skerry::admission {

// A staging claim makes the server change another claim and delete its pods
// (control/controllers/storage/volume_swap.h), so its author must be allowed to do both. A claim's volumeName is
// changed without the checks of a first binding, so that takes the right to update the new volume.
std::unique_ptr<Plugin> make_volume_swap_rights(const auth::Authorizer& authorizer);

}  // namespace skerry::admission
