// Storage: the node's part of persistent volumes, put together. It has threads only while it has work.
#pragma once

#include "node/common/options.h"
#include "node/sync/node_state.h"
#include "node/volumes/claim_sizes.h"
#include "node/volumes/copies.h"
#include "node/volumes/driven.h"
#include "node/volumes/iscsi.h"
#include "node/volumes/local.h"
#include "node/volumes/nfs.h"
#include "node/volumes/reclaim.h"
#include "node/volumes/snapshots.h"
#include "node/volumes/synchronous.h"

namespace skerry::agent {

class Storage {
 public:
  struct Parts {  // all outlive stop()
    const AgentOptions& options;
    client::Client& uplink;
    Executor& uplink_work;
    Mirror& mirror;  // not started yet
    NodeState& state;
    client::EventRecorder& events;
    std::function<void(const std::string& pod_uid)> wake;
    std::function<std::vector<Json>()> pods;
    runtime::Runtime& runtime;
  };
  explicit Storage(const Parts& parts);
  ~Storage() { stop(); }
  // Waits for the drivers. What is mounted stays.
  void stop();
  // When the host shuts down, after the pods have stopped. The host would unmount synchronous volumes only after it has
  // stopped the network, and so lose what their pods have not synced.
  void shut_down();

  DrivenVolumes& volumes() { return volumes_; }
  VolumeCopies& copies() { return copies_; }

 private:
  Executor work_;
  ClaimSizes sizes_;
  DrivenVolumes volumes_;
  VolumeCopies copies_;
  DataGuard guard_;
  MountGuard mounts_;
  StorageReport report_;
  VolumeFencing fencing_;
  LocalVolumes local_;
  NfsVolumes nfs_;
  IscsiVolumes iscsi_;
  SynchronousCopies synchronous_copies_;
  SynchronousMonitor monitor_;
  SynchronousVolumes synchronous_;
  Reclaim reclaim_;
  VolumeSnapshots snapshots_;
};

}  // namespace skerry::agent
