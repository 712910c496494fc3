// CopyHost: the mounts and signals for which the process of a copy needs its broker.
#pragma once

#include <string>
#include <vector>

#include "lib/os/broker.h"
#include "lib/os/cgroup.h"

namespace skerry::replication {

class CopyHost {
 public:
  // Files can be mounted only in `devices`.
  CopyHost(os::Broker& broker, const std::string& devices, const os::Cgroups& cgroups);

  bool can_mount(const std::string& path) const;
  // Creates `path` if necessary, replaces what an earlier process has left mounted there, and returns /dev/fuse.
  Result<os::Fd> mount(const std::string& path) const;
  // Close the descriptor first, because unmounting may wait for requests.
  void unmount(const std::string& path) const;
  // Works even while the other calls wait for a disk.
  void kill_pods(const std::vector<std::string>& uids) const;

 private:
  std::string devices_;
  os::Operation mount_, unmount_, kill_;
};

}  // namespace skerry::replication
