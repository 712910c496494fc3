#pragma once

#include <memory>

#include "control/admission/plugin.h"

namespace skerry::admission {

// Notes on a new pod which network policies there are (api::kPoliciesAnnotation), and keeps that note as it is.
std::unique_ptr<Plugin> make_network_policy_stamp(Reader reader);

}  // namespace skerry::admission
