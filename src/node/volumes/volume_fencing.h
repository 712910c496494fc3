// VolumeFencing: takes a volume that has failed or is superseded away from its pods. Their containers restart, without
// a back-off, when the volume is set up again.
//
// Threads: it is called from a driver's set_up().
#pragma once

#include <string>
#include <vector>

#include "node/common/options.h"
#include "node/volumes/driven.h"

namespace skerry::agent {

class VolumeFencing {
 public:
  VolumeFencing(const AgentOptions& options, DrivenVolumes& volumes) : options_(options), volumes_(volumes) {}

  // SwapRecords::admit(). If that refuses the volume, it also kills the containers that already have it.
  Status check_superseded(const VolumeUse& use) const;
  // False while the file's disk is full or read-only, or a backup has the volume. Pods can still read it meanwhile.
  bool can_recover(const std::string& file, const VolumeUse& use) const;
  void kill_pods(const VolumeUse& use) const;
  // Kills the pods and unmounts the volume. Gone if something else still has its file system.
  Status release(const std::string& file, const VolumeUse& use) const;

 private:
  void kill_containers(const std::vector<std::string>& pod_uids) const;
  std::vector<VolumeUse> uses_of(const VolumeUse& use) const;

  const AgentOptions& options_;
  DrivenVolumes& volumes_;
};

}  // namespace skerry::agent
