// Replacements tracks the containers of one pod that the node stops only to start them again: for a new image, a resize
// or a repaired image. They restart without back-off, whatever their restart policy is.
//
// Only the pod's sync calls it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "node/pods/pod_plan.h"
#include "node/pods/pod_sync.h"
#include "node/pods/restart_backoff.h"

namespace skerry::agent {

class Replacements {
 public:
  // Returns the running containers whose image has been changed in the spec, a moment after the change.
  std::vector<Plan::Kill> changed_images(PodSync& sync);
  // Before planning: notes that `kills` are being replaced, and makes the plan restart all such containers.
  void replace(PodSync& sync, const std::vector<Plan::Kill>& kills, RestartBackoff& backoff);
  // Before reporting: shows them as waiting. The API does not let every terminated container run again.
  void mark_waiting(PodSync& sync) const;

 private:
  bool is_being_replaced(const Observed& seen, const std::string& name) const;

  std::map<std::string, std::string> replaced_;  // Container IDs by name.
  std::optional<MonoTime> images_due_;
};

}  // namespace skerry::agent
