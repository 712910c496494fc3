// IscsiVolumes: disks of iSCSI targets, reached by the machine's iscsiadm and iscsid. One path is used: that of the
// first portal which answers. A session serves all disks of its target, so calls must come one at a time.
#pragma once

#include "node/sync/mirror.h"
#include "node/sync/node_state.h"
#include "node/volumes/driven.h"

namespace skerry::agent {

inline constexpr const char* kIscsiSessions = "/sys/class/iscsi_session";

struct IscsiDisk {
  std::string target{}, interface {
  }, initiator{};
  std::vector<std::string> portals{};  // host:port
  int64_t lun = 0;
};
// Invalid where a field could be taken for anything else, by iscsiadm or in a path. Pure.
Result<IscsiDisk> iscsi_disk_of(const Json& source);
// "/dev/sdb", as the kernel's sessions below `sessions` say; empty: there is none.
std::string iscsi_device_of(const IscsiDisk& disk, const std::string& sessions = kIscsiSessions);

class IscsiVolumes final : public VolumeDriver {
 public:
  IscsiVolumes(const DrivenVolumes& volumes, Mirror& mirror, NodeState& state)
      : volumes_(volumes), mirror_(mirror), state_(state) {}

  Result<ReadyVolume> set_up(const VolumeUse& use) override;
  Status expand(const VolumeUse& use, int64_t bytes) override;
  Status tear_down(const VolumeUse& use, bool last) override;

 private:
  Status unmount_completely(const VolumeUse& use, const IscsiDisk& disk) const;
  Status log_in(const IscsiDisk& disk, const std::string& portal, const VolumeUse& use);

  const DrivenVolumes& volumes_;
  Mirror& mirror_;
  NodeState& state_;
};

}  // namespace skerry::agent
