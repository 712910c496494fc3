// The last log lines of a container that has crashed, for a site's report.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "kube/client/add_on.h"

namespace skerry::fleet {

// Returns `log` without secrets. `secrets` is an array of the Secrets that the pod uses.
using LogFilter = std::function<std::string(std::string_view log, const Json& pod, const Json& secrets)>;

// The names of the Secrets that a pod has in its environment or mounts.
std::vector<std::string> secrets_used_by(const Json& pod);

// Asks the pod's node, which takes three seconds at most. Returns no lines without a filter, or if the pod has the
// annotation `skerry.io/report-logs: "false"`.
Result<std::vector<std::string>> read_crash_log(client::AddOnContext& context, const Json& pod,
                                                const LogFilter& filter);

}  // namespace skerry::fleet
