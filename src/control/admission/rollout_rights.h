#pragma once

#include "control/admission/plugin.h"
#include "kube/auth/authorizer.h"

namespace skerry::admission {

// Who hands a Service, an Ingress, a route or a Deployment to a Rollout must be allowed to change it; who writes an
// analysis, which can do what a pod can, to create Jobs.
std::unique_ptr<Plugin> make_rollout_rights(const auth::Authorizer& authorizer);

}  // namespace skerry::admission
