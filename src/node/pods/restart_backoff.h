// RestartBackoff is the CrashLoopBackOff of one pod's containers. As in Kubernetes, the first restart is immediate, and
// the delay then doubles from 10 seconds to 5 minutes. It counts on the monotonic clock from when an exit was first
// observed, because the wall clock of an edge node may jump.
//
// Only the pod's sync calls it.
#pragma once

#include <map>
#include <set>
#include <string>

#include "lib/base/backoff.h"
#include "node/pods/pod_plan.h"
#include "node/pods/pod_sync.h"

namespace skerry::agent {

class RestartBackoff {
 public:
  // Adds to `seen` how long ago each container exited.
  void observe(Observed& seen, MonoTime now);
  // The delay in force for each exited container, by name.
  std::map<std::string, milliseconds> delays(const PodSync& sync) const;
  // Records one BackOff event for each restart that the plan delays.
  void record_events(const PodSync& sync, const Plan& plan);

  // `sync.seen` must be from before the start.
  void started(const PodSync& sync, const std::string& name);
  void failed_to_start(const std::string& name, MonoTime now) { backoffs_.next(name, now); }
  void reset(const std::string& name) { backoffs_.reset(name); }
  // The node has fenced the pod. The exits of these containers, past or imminent, are not crashes.
  void fenced(const Observed& seen);

 private:
  Backoffs backoffs_{seconds(10), seconds(300)};  // By container name.
  std::set<std::string> announced_;               // The names whose current delay has had its event.
  std::map<std::string, MonoTime> exited_at_;     // By container ID.
  std::set<std::string> fenced_;                  // Container IDs.
};

}  // namespace skerry::agent
