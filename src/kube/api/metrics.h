// Metrics: what nodes, the API server and autoscalers agree on. docs/workloads/autoscaling.md tells it for users.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::api {

inline constexpr char kMetricsGroup[] = "metrics.k8s.io", kMetricsVersion[] = "v1beta1";

// On a Service: for how long a connection waits for a pod. Nodes tell of one that waits by an event of this reason.
inline constexpr char kHoldConnections[] = "skerry.io/hold-connections";
inline constexpr char kConnectionWaits[] = "ConnectionWaits";

struct NodeQuestion {
  std::string node, path;            // a GET at its endpoint
  std::chrono::seconds good_for{0};  // for so long the answer serves others, too
};
using NodeAnswer = Result<Json>;

// What autoscalers read beside the API. Both wait for the network, and say so to their pool.
struct MetricSources {
  std::function<std::vector<NodeAnswer>(const std::vector<NodeQuestion>&)> ask_nodes;
  // A GET below /apis/<group>/<version> of the server that is registered for the group. NotFound if there is none.
  std::function<Result<Json>(const std::string& group, const std::string& path)> ask_adapter;
};

}  // namespace skerry::api
