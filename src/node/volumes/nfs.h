// NfsVolumes: exports of file servers, mounted by the machine's mount.nfs, once for all pods that have the same volume.
#pragma once

#include "node/volumes/driver.h"

namespace skerry::agent {

// Invalid where the source says anything else than a host and a path. Pure.
Result<std::vector<std::string>> nfs_mount_command(const VolumeUse& use);

class NfsVolumes final : public VolumeDriver {
 public:
  Result<ReadyVolume> set_up(const VolumeUse& use) override;
  Status expand(const VolumeUse&, int64_t) override { return {}; }  // its size is the file server's matter
  Status tear_down(const VolumeUse& use, bool last) override;
};

}  // namespace skerry::agent
