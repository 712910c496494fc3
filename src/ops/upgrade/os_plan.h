// Decides which nodes fetch an OS update, and which one installs it, is drained or reboots now. Pure.
//
// Agents go first, so that a server is left to report an update that does not boot. The maintenance window and the
// departure check apply before the installation and again before the reboot, because an installation can take long.
#pragma once

#include <chrono>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "ops/upgrade/drain.h"
#include "ops/upgrade/os_status.h"
#include "ops/upgrade/plan.h"

namespace skerry::upgrade {

struct OsNode {
  std::string name{}, resource_version{};
  bool selected = true, server = false, ready = true, configured = true;
  Order order{};
  OsStatus status{};
  DrainState drain{};
  Report drain_failure{};
  Json workloads{};  // From record_workloads(), or null.
  std::string network_fault{};
  bool asleep = false;  // An order wakes it (control/spares).

  // OsPlanner::observe() sets these.
  std::string worse_workload{};
  seconds in_state{0};  // For how long it has been in its present step of a turn.

  // Whether it is changing or about to, so that an upgrade of Skerry has to wait.
  bool blocks_others() const;
};
OsNode os_node(const Json& node);

struct OsSteps : Steps {
  std::set<std::string> drained{};  // These nodes are cordoned or stay so. The drain of all others ends.
  std::string evict_from{};         // This node's new order applies only if no pod is left to evict.
  bool awaits_recovery = false;
};

struct DrainPolicy {
  bool is_enabled = true;
  seconds timeout{1800};  // For the evictions, and again for the recovery after the reboot.
};

// Returns why the cluster cannot spare a node now, or an empty string.
using RebootRefusal = std::function<std::string(const std::string& node)>;

OsSteps plan_os_steps(const Goal& goal, const DrainPolicy& drain, std::vector<OsNode> nodes,
                      const RebootRefusal& refusal);

}  // namespace skerry::upgrade
