// StorageReader: what a reading says of disks. Thread-safe; waits for the disk.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "lib/base/guarded.h"
#include "node/common/disk_use.h"
#include "node/kubelet/stats/reading.h"

namespace skerry::agent {

using FindPod = std::function<Result<Json>(const std::string& ns, const std::string& name)>;

class StorageReader {
 public:
  // All outlive it.
  StorageReader(const AgentOptions& options, runtime::Runtime& runtime, const Clock& clock)
      : options_(options), runtime_(runtime), clock_(clock) {}

  // The node's disk, and what pods take of it. Their directories are walked once a minute at most.
  void add_ephemeral(NodeReading& node);
  // Claims that running containers mount from a block device: a file server that is away would never answer.
  void add_claims(NodeReading& node, const FindPod& find) const;

 private:
  struct Walked {
    MonoTime at;
    PodDiskUse use;
  };
  const AgentOptions& options_;
  runtime::Runtime& runtime_;
  const Clock& clock_;
  Guarded<std::map<std::string, Walked>> walked_;  // by sandbox
};

}  // namespace skerry::agent
