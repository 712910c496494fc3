// Reports: a reading in the forms that monitoring tools and the API server know. Pure.
#pragma once

#include <string>

#include "lib/base/exposition.h"
#include "node/common/options.h"
#include "node/kubelet/stats/reading.h"

namespace skerry::agent {

Json summary_report(const NodeReading& node, const std::string& name);  // /stats/summary
// /stats/usage: {"node": USE, "pods": {uid: {container: USE}}}; USE is {"nanocores", "bytes", "windowMs"}. Without
// pods of which a container has no rate yet.
Json usage_report(const NodeReading& node);
Json configuration_report(const AgentOptions& options);  // /configz
// /runningpods: a PodList with only the names, UIDs and images that the runtime knows.
Json running_pods_report(const std::vector<runtime::SandboxInfo>& sandboxes,
                         const std::vector<runtime::ContainerInfo>& containers);

// In Prometheus' text format.
std::string resource_series(const NodeReading& node);                                              // /metrics/resource
std::string cadvisor_series(const NodeReading& node, unsigned processors);                         // /metrics/cadvisor
void write_kubelet_gauges(Exposition& out, const NodeReading& node, const AgentOptions& options);  // /metrics

}  // namespace skerry::agent
