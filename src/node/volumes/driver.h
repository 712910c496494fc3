// VolumeDriver: one kind of volume whose data is not the pod's own: local, nfs, iscsi, csi.
//
// DrivenVolumes (driven.h) calls it, never in a pod's pass: a call may block, for a bounded time. Calls for one volume
// come one at a time, whichever pods they are for; calls for different volumes at once. Every call must be idempotent.
// An Error becomes an event of the pod and is tried again with back-off, and at once after DrivenVolumes::try_again()
// or a change of something the pod refers to. ServiceUnavailable means "not yet", and is told only if it lasts.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::agent {

// VolumeUse::kind of a synchronously replicated volume, whose PersistentVolume looks like a CSI driver's.
inline constexpr const char* kSynchronousKind = "synchronous";

// One volume of one pod. It is on the disk from before set_up() until tear_down() has succeeded, so a driver needs no
// records of its own.
struct VolumeUse {
  std::string pod_uid{}, name{};  // of the volume in the pod
  std::string kind{};             // "csi"
  Json source{};                  // what stands under that key: in the PersistentVolume's spec, or inline in the pod
  Json pod{};                     // only metadata.{name,namespace,uid} and spec.{serviceAccountName,securityContext}
  Json volume{};                  // the PersistentVolume; null: inline
  Json claim{};                   // null: inline
  bool read_only = false;
  bool block = false;  // volumeMode: Block
  std::vector<std::string> mount_options{};
  std::optional<int64_t> fs_group{};
  // An empty directory that all uses of this volume on the node share, to mount on. It goes after the last tear_down().
  std::string directory{};
};

struct ReadyVolume {
  std::string path;             // what containers get: a directory, or with `block` a device
  bool takes_fs_group = false;  // the caller gives its files to the pod's fsGroup, as fsGroupChangePolicy says
  // If not zero, set_up() is called again after that time. The pod keeps what it has, whatever comes of it.
  std::chrono::milliseconds again_after{0};
};

class VolumeDriver {
 public:
  virtual ~VolumeDriver() = default;
  // Again in each life of the agent: the machine may have booted, or the pod may be running with the volume.
  virtual Result<ReadyVolume> set_up(const VolumeUse& use) = 0;
  // After set_up(), when the PersistentVolume has more capacity than the claim's status says. The caller tells the
  // claim and the pod (status.capacity, conditions, events).
  virtual Status expand(const VolumeUse& use, int64_t bytes) = 0;
  // Whether it needs expand() although the claim shows its full capacity, as after a restore from before an expansion.
  virtual bool is_too_small(const VolumeUse& /*use*/) { return false; }
  // Also after a set_up() that failed or was cut short. `last`: no other pod here has the volume. A pod that is
  // deleted stays in the API until this has succeeded.
  virtual Status tear_down(const VolumeUse& use, bool last) = 0;
  // If true, unstage() follows the last tear_down(). No pod waits for it. It is retried, also after a restart, until it
  // succeeds or another pod has taken the volume over.
  virtual bool stages() const { return false; }
  virtual Status unstage(const VolumeUse& /*use*/) { return {}; }
};

}  // namespace skerry::agent
