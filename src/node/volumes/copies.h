// VolumeCopies: answers execs in holders (kube/api/volume_copy.h) by a process that packs or unpacks their volumes, and
// sees to it that the pods which that one freezes are thawed, whatever becomes of it.
//
// For as long as volumes must be left alone there is a note, <directory>/<namespace>, which names the frozen control
// groups. The copier thaws them and removes it. If it has not by its end or by its time, that is done here; if both
// have died, at the next start.
//
// Threads: any.
#pragma once

#include <map>
#include <memory>
#include <set>

#include "lib/base/guarded.h"
#include "lib/os/fd.h"
#include "node/runtime/runtime.h"
#include "node/volumes/driven.h"

namespace skerry::agent {

class VolumeCopies {
 public:
  VolumeCopies(std::string directory, DrivenVolumes& volumes);

  // `pods`: all of this node. The session ends before this.
  Result<std::unique_ptr<runtime::Session>> open(const Json& holder, const std::vector<std::string>& command,
                                                 const std::function<std::vector<Json>()>& pods,
                                                 runtime::Runtime& runtime);

  // For a copy that the agent makes itself: those of `pods` that write to these volumes are frozen for as long as the
  // result lives, which ends before this.
  Result<std::shared_ptr<void>> freeze(const std::string& ns, const std::set<std::string>& volumes,
                                       const std::vector<Json>& pods, runtime::Runtime& runtime);

  // A frozen pod answers no probe; a volume that is being copied is given to no further pod.
  bool holds(const std::string& pod_uid_or_volume_id) const;
  // Null if the pod is frozen, or about to be; else it will not be for as long as the result lives.
  std::shared_ptr<void> keep_thawed(const std::string& pod_uid);

 private:
  class Copy;
  struct Hold {
    os::Fd note;
    std::set<std::string> held;
  };
  Status take_turn(const std::string& ns, std::set<std::string> held);
  Result<Json> order_for(const Json& holder, const std::vector<std::string>& command,
                         std::set<std::string>& volumes) const;
  Status begin_restore(const Json& holder, const std::string& volume, Json& order, Copy& copy) const;
  Status await_starts(const std::set<std::string>& pod_uids);
  void thaw(const std::string& ns, bool as_planned = false) const;

  const std::string directory_;
  DrivenVolumes& volumes_;
  mutable Guarded<std::map<std::string, Hold>> holds_;  // by namespace
  Guarded<std::set<std::string>> kept_thawed_;          // pods' uids
};

}  // namespace skerry::agent
