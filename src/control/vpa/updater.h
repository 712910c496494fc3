// Updater: brings the running pods of one VerticalPodAutoscaler to its recommendation.
#pragma once

#include "control/vpa/recommender.h"
#include "control/vpa/sizing.h"
#include "kube/client/events.h"

namespace skerry::vpa {

class Updater {
 public:
  struct Round {
    client::Client& client;
    client::EventRecorder& events;
    const client::ObjectReference& about;
    const Spec& spec;
    const Json& autoscaler;  // with its current status
    const Pods& pods;        // all that have not ended
    MonoTime now;
  };
  // Resizes any number of pods, and evicts one at most.
  Status update(const Round& round);

 private:
  // These two return whether only a replacement of the pod can apply the recommendation.
  static bool resize(const Round& round, const Json& pod, const std::vector<Change>& changes);
  bool is_resize_stuck(const Json& pod, MonoTime now, std::map<std::string, MonoTime>& deferred) const;
  // Returns whether it was evicted.
  static bool evict(const Round& round, const Json& pod);

  Json basis_;                                // the spec and status for which `outdated_` was taken
  std::set<std::string> outdated_;            // UIDs of the pods that existed then
  std::map<std::string, MonoTime> deferred_;  // since when the resize of a pod has been waiting, by UID
};

// Whether the workload can do without this pod for a moment.
bool may_be_evicted(const Json& pod, const Pods& pods, int64_t min_replicas);

}  // namespace skerry::vpa
