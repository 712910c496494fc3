// OsPlanner: gathers the facts for os_plan.h, and applies its steps to the Nodes. Only the planner's reconcile calls
// it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "kube/client/client.h"
#include "kube/departure/probes.h"
#include "lib/base/clock.h"
#include "ops/upgrade/os_plan.h"

namespace skerry::upgrade {

class OsPlanner {
 public:
  OsPlanner(client::Client& client, const Clock& clock, const departure::Probes& probes)
      : client_(client), clock_(clock), probes_(probes) {}

  // The times restart with each leader, so that an outage of the whole site does not count.
  Status observe(std::vector<OsNode>& nodes);
  // Fails with Conflict if a Node that it has to patch has changed since it was read.
  Result<OsSteps> advance(const Goal& goal, const DrainPolicy& drain, const std::vector<OsNode>& nodes);

 private:
  Result<departure::Cluster> read_cluster();
  Status apply(const OsNode& node, const DrainPolicy& drain, OsSteps& steps);

  client::Client& client_;
  const Clock& clock_;
  const departure::Probes& probes_;
  std::map<std::string, MonoTime> states_since_;
};

}  // namespace skerry::upgrade
