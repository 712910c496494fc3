// LocalFencing: takes the failed file system of a disk file away from its pods, so that it can be checked. Their
// containers restart, without a back-off, when the volume is set up again.
//
// Threads: it is called from a driver's set_up().
#pragma once

#include <string>
#include <vector>

#include "node/common/options.h"
#include "node/volumes/driven.h"

namespace skerry::agent {

class LocalFencing {
 public:
  LocalFencing(const AgentOptions& options, DrivenVolumes& volumes) : options_(options), volumes_(volumes) {}

  // False while the file's disk is full or read-only, or a backup has the volume. Pods can still read it meanwhile.
  bool can_recover(const std::string& file, const VolumeUse& use) const;
  void kill_pods(const VolumeUse& use) const;
  // Kills the pods and unmounts the volume. Gone if something else still has its file system.
  Status release(const std::string& file, const VolumeUse& use) const;

 private:
  std::vector<VolumeUse> uses_of(const VolumeUse& use) const;

  const AgentOptions& options_;
  DrivenVolumes& volumes_;
};

}  // namespace skerry::agent
