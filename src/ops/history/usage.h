// Samples of the pods' resource use: how they are taken, and how they are read as series.
#pragma once

#include <string>
#include <vector>

#include "kube/client/client.h"
#include "ops/history/store.h"

namespace skerry::history {

// Returns {"namespace/pod": [millicores, KiB]} for the pods of `node`, or of all nodes if that is empty. Beyond the 100
// largest pods, it has one sum per namespace, "namespace/". Asks the nodes.
Json measure_usage(client::Client& client, const std::string& node);

struct UsageQuery {
  Stamp since = 0, until = 0;
  std::string ns{};  // empty for all
  bool by_pod = false;
};
// One series per namespace or pod: {"namespace", "name", "points": [[Unix seconds, millicores, bytes]]}. A long period
// is thinned to about 1000 samples.
Result<Json> usage_series(Store& store, const UsageQuery& query);

}  // namespace skerry::history
