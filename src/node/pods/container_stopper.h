// ContainerStopper stops one pod's containers gracefully: the preStop hook, then the stop signal, then SIGKILL when the
// grace period expires. It never waits. Each call takes the steps that are due and requeues the pod for the next one.
//
// Only the pod's sync calls it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "node/pods/container_hooks.h"
#include "node/pods/pod_plan.h"
#include "node/pods/pod_sync.h"

namespace skerry::agent {

class ContainerStopper {
 public:
  explicit ContainerStopper(ContainerHooks& hooks) : hooks_(hooks) {}

  // Begins to stop these containers, and continues with those of earlier calls. The sidecars in `later` start their
  // grace period and preStop hook too, but get no signal while they are in that list and have time left.
  void stop(PodSync& sync, const std::vector<Plan::Kill>& kills, const std::vector<Plan::Kill>& later = {});
  bool is_stopping(const std::string& id) const { return stops_.contains(id); }
  // Forgets the containers that do not run, and cancels their hooks.
  void forget_exited(const Observed& seen);

 private:
  struct Stop {
    std::string name;
    MonoTime began{}, deadline{};
    seconds grace{};
    bool waits_for_hook = false, waits_for_others = false, signalled = false;
  };

  void begin(const PodSync& sync, const Plan::Kill& kill);
  void signal_if_due(const PodSync& sync, const std::string& id, Stop& stop, MonoTime now) const;
  static void kill_if_due(PodSync& sync, const std::string& id, const Stop& stop, MonoTime now);

  ContainerHooks& hooks_;
  std::map<std::string, Stop> stops_;  // By container ID.
};

}  // namespace skerry::agent
