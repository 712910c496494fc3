// Reports: a reading in the forms that monitoring tools and the API server know. Pure.
#pragma once

#include <string>

#include "agent/options.h"
#include "agent/stats/reading.h"

namespace skerry::agent {

Json summary_report(const NodeReading& node, const std::string& name);  // /stats/summary
// /stats/usage: {"node": USE, "pods": {uid: {container: USE}}}; USE is {"nanocores", "bytes", "windowMs"}. Without
// pods of which a container has no rate yet.
Json usage_report(const NodeReading& node);
Json configuration_report(const AgentOptions& options);  // /configz

// In Prometheus' text format.
std::string resource_series(const NodeReading& node);                              // /metrics/resource
std::string cadvisor_series(const NodeReading& node, unsigned processors);         // /metrics/cadvisor
std::string kubelet_series(const NodeReading& node, const AgentOptions& options);  // /metrics

}  // namespace skerry::agent
