// A node that registers inherits the cluster's choice of a default AppArmor profile (kube/api/apparmor.h).
#pragma once

#include "control/admission/plugin.h"

namespace skerry::admission {

std::unique_ptr<Plugin> make_node_defaults(Reader reader);

}  // namespace skerry::admission
