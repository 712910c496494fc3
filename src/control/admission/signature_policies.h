// ImageSignaturePolicies: refuses invalid policies, and notes on each new pod which revision of the policies its node
// must have (kube/api/signature_policies.h).
#pragma once

#include <memory>

#include "control/admission/plugin.h"

namespace skerry::admission {

std::unique_ptr<Plugin> make_signature_policies(Reader reader);

}  // namespace skerry::admission
