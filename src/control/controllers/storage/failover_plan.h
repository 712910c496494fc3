// Whether a pod is deleted so that it starts again on another copy of its synchronous volumes. Pure.
//
// The records fence the pod, not the deletion. Deleting it only frees its name and its place in its workload.
#pragma once

#include <string>
#include <vector>

#include "control/controllers/storage/copy_placement.h"

namespace skerry::controllers {

// A bound claim of the pod.
struct PodVolume {
  std::string claim;
  Json volume;
  bool ephemeral = false;  // The pod's successor gets a new one.
};

struct FailoverPlan {
  enum class Action { kNone, kDelete, kBlocked };
  Action action = Action::kNone;
  std::string claim{};    // The claim whose volume the pod cannot use.
  std::string message{};  // Why the pod is deleted, or why it stays although it cannot run.
};
// `pinned` says that the template of the pod's controller sets spec.nodeName.
FailoverPlan plan_failover(const Json& pod, const std::vector<PodVolume>& volumes, const CopyHosts& hosts, bool pinned);

// Why a pod on `node` cannot use the volume while a pod elsewhere could. Empty if that is not the case.
std::string failover_cause(const api::replication::Record& record, const std::string& node, const CopyHosts& hosts);

}  // namespace skerry::controllers
