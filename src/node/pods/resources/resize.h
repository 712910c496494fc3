// Resize changes the CPU and memory of one pod in place. The resources that the spec requests are first allocated from
// the node's capacity, and then applied to the cgroups. Either step may have to wait, which the pod's conditions show.
//
// It stores nothing on disk: after a restart of the agent, the last status says what was allocated.
// Only the pod's sync calls it, in the order of these declarations.
#pragma once

#include <vector>

#include "node/pods/pod_admission.h"
#include "node/pods/pod_sync.h"
#include "node/pods/resources/resize_plan.h"

namespace skerry::agent {

class Resize {
 public:
  // Tries to allocate what the spec requests. Afterwards `sync.pod` has the allocated resources, so that a container
  // which starts while a resize is pending gets those.
  void allocate(PodSync& sync, PodAdmission& admission);
  // Updates the cgroups. Returns the containers whose resizePolicy requires a restart.
  std::vector<Plan::Kill> apply(PodSync& sync);
  void add_status(const PodSync& sync, Json& status) const;

 private:
  void restore(const PodSync& sync, PodAdmission& admission);
  void postpone(PodSync& sync, const Waiting& why);
  void retry_later(PodSync& sync, const Error& error);

  ResizeState state_;
};

}  // namespace skerry::agent
