// What was healthy under k3s, and whether it is healthy under Skerry. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "kube/api/gvr.h"
#include "ops/migrate/cluster_facts.h"
#include "ops/migrate/convert.h"

namespace skerry::migrate {

// The names of the switched nodes, and for each workload the number of its ready pods on them. Pods that are meant to
// end, and those that `kept` lacks, do not count.
Json expect_health(const ClusterFacts& cluster, const Conversion& conversion, const StoredObjects& kept);

// The resources that judge_health() needs.
std::vector<api::Gvr> health_resources();

struct HealthVerdict {
  std::string fault{};   // empty if all is as expected
  int64_t restarts = 0;  // of the expected workloads' containers. A pod in a crash loop is ready now and then.
};
// A workload that a user or an autoscaler has scaled down or deleted needs only its current number of replicas.
HealthVerdict judge_health(const Json& expected, const ClusterFacts& cluster);

// After a restart, the stored status is the one from before. It counts when each node has sent a heartbeat since.
class HeartbeatCheck {
 public:
  // Returns a fault, or "". `cluster` needs the Leases.
  std::string judge(const Json& expected, const ClusterFacts& cluster);

 private:
  std::map<std::string, std::string> first_seen_;  // the renewal times by node
};

}  // namespace skerry::migrate
