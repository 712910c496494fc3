// Gangs: which pods belong to which group that is placed as a whole or not at all. Not thread-safe.
#pragma once

#include "control/scheduler/framework.h"

namespace skerry::scheduler {

class Gangs {
 public:
  using Members = std::map<std::string, PodPtr>;  // by key

  // Null: it is gone. A pod that has failed or is being deleted is no member.
  void set_pod(const std::string& key, const PodPtr& pod);
  // Of a pod that is a member, and with it.
  const Members& fellows(const PodView& pod) const { return members_.at(pod.shape->gang); }
  // Those of them that have a node. One that has succeeded counts for the pods of its own controller alone: the last
  // pod of a Job gets its second try, and the next Job with the same labels is a gang anew.
  int64_t bound_fellows(const PodView& pod) const;

 private:
  std::map<std::string, Members> members_;      // by gang
  std::map<std::string, std::string> gang_of_;  // by the pod's key
};

}  // namespace skerry::scheduler
