// DiskHealth reports a disk that fails, hangs or has become read-only as a condition of the Node. Thread-safe.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "lib/os/disk_probe.h"
#include "node/agent/node_core.h"

namespace skerry::agent {

class DiskHealth {
 public:
  // The agent's directory is probed. Those for logs and volumes, and `directories`, only have to be writable.
  DiskHealth(NodeCore& core, std::vector<std::string> directories);

  // Starts a probe, unless one is still running. It does not block.
  void check() EXCLUDES_LOCK(mutex_);

 private:
  Status probe();

  NodeCore& core_;
  std::vector<std::string> directories_;
  os::DiskProbe disk_;  // Only the running probe uses it.
  Mutex mutex_;
  std::string fault_ GUARDED_BY(mutex_);
  std::optional<MonoTime> running_since_ GUARDED_BY(mutex_);
  MonoTime last_check_ GUARDED_BY(mutex_);
};

}  // namespace skerry::agent
