// Which kernel settings pods may ask for on this node: Kubernetes' safe ones, and those that the node's administrator
// allows beside them. Whatever is allowed, the runtime writes none that is not the pod's own (node/runtime/sysctl.h).
// Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/json/json.h"
#include "node/pods/pod_status.h"

namespace skerry::agent {

// Names, or patterns that end in "*" ("kernel.msg*", "net.*"). BadRequest for what is known to be in no namespace.
Status check_unsafe_sysctls(const std::vector<std::string>& allowed);
// SysctlForbidden, as kubelet words it.
std::optional<PodFailure> refuse_sysctls(const Json& pod, const std::vector<std::string>& allowed_unsafe);

}  // namespace skerry::agent
