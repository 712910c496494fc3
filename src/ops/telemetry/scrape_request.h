// Fetches the metrics of a monitor's target, with the credentials that the monitor refers to.
#pragma once

#include <atomic>
#include <string>

#include "kube/client/client.h"
#include "ops/telemetry/monitor.h"

namespace skerry::telemetry {

// `ns` is the monitor's. It waits for the network, until `stopped` is set at most. Redirects to another origin are not
// followed.
Result<std::string> fetch_target(client::Client& client, const std::string& ns, const Target& target,
                                 const std::atomic<bool>& stopped);

}  // namespace skerry::telemetry
