// What a DaemonSet decides: on which nodes its pods run, which are made and which go, and its status. Pure.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "control/controllers/node_plan.h"
#include "kube/api/corev1.h"
#include "lib/json/json.h"

namespace skerry::controllers {

struct DaemonPod {
  std::string name, uid;
  std::string node;      // where it is, or is meant for
  bool bound = false;    // it is there
  bool present = false;  // of the present template
  bool deleting = false, failed = false, succeeded = false, ready = false;
  bool available = false;      // ready for minReadySeconds
  int64_t available_in_s = 0;  // where it is ready and not yet available
  int64_t created = 0;
  bool has_to_wait = false;  // failed, and not to be replaced yet, as the last ones failed a moment ago
};
// `now_s` as it is beside the time since which the pod is ready (ages.h). `present`: see History.
DaemonPod daemon_pod(const api::corev1::Pod& pod, int64_t min_ready_s, int64_t now_s,
                     const std::set<std::string>& present);

// The template of a pod for this one node.
Json daemon_template(const Json& daemon_set, const std::string& node, const std::string& hash);

struct DaemonNode {
  std::string name;
  bool exists = false;
  bool wants = false;             // a pod should run there
  bool keeps = false;             // one that runs there may stay
  std::vector<DaemonPod> pods{};  // those that are there first, then the oldest
};
// By name, with those that are gone and still have pods.
std::vector<DaemonNode> daemon_nodes(const Json& daemon_set, const std::vector<NodeSummary>& nodes,
                                     std::vector<DaemonPod> pods);

struct DaemonPlan {
  std::vector<std::string> create;  // on these nodes
  std::vector<DaemonPod> remove;
};
// First what is missing and what is too much. Where that is in order, the next step to the present template, within
// maxUnavailable or maxSurge.
DaemonPlan plan_daemons(const Json& daemon_set, const std::vector<DaemonNode>& nodes);

// The counts; the rest of the status stays.
Json daemon_status(const Json& daemon_set, const std::vector<DaemonNode>& nodes);

}  // namespace skerry::controllers
