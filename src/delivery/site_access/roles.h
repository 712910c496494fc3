// The ClusterRoles for the users of a fleet, such as skerry:site-viewer, which exist only at a hub.
#pragma once

#include "kube/client/client.h"

namespace skerry::site_access {

// Creates them, or adds the rules that they lack, as for Kubernetes' default roles.
Status ensure_roles(client::Client& client);

}  // namespace skerry::site_access
