// What a pod takes of the node's disk: its ephemeral storage. Found by walking its directories, so it waits for the
// disk and is for who has a reason to ask.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "node/common/options.h"
#include "node/runtime/runtime.h"

namespace skerry::agent {

struct DiskUse {
  int64_t bytes = 0, inodes = 0;
  int64_t fresh_bytes = 0, fresh_inodes = 0;  // of files that were written in the last minutes
  DiskUse operator+(const DiskUse& other) const {
    return {bytes + other.bytes, inodes + other.inodes, fresh_bytes + other.fresh_bytes,
            fresh_inodes + other.fresh_inodes};
  }
};

// Of a tree that a hostile pod may be changing: follows no link and enters no other file system. Nothing if it is
// missing.
DiskUse disk_use_below(const std::string& directory);

struct PodDiskUse {
  struct Container {
    DiskUse rootfs, logs;
  };
  std::map<std::string, Container> containers;  // by name; the root file system is that of the newest attempt
  std::map<std::string, DiskUse> volumes;       // emptyDirs on the disk, by name
  DiskUse total;                                // with the files that the node mounts into containers
};
PodDiskUse pod_disk_use(runtime::Runtime& runtime, const AgentOptions& options, const runtime::SandboxConfig& pod);

}  // namespace skerry::agent
