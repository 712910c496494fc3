// Storage: the node's part of persistent volumes, put together. It has threads only while it has work.
#pragma once

#include "agent/options.h"
#include "agent/volumes/claim_sizes.h"
#include "agent/volumes/copies.h"
#include "agent/volumes/driven.h"
#include "agent/volumes/iscsi.h"
#include "agent/volumes/local.h"
#include "agent/volumes/nfs.h"
#include "agent/volumes/reclaim.h"

namespace skerry::agent {

class Storage {
 public:
  struct Parts {  // all outlive stop()
    const AgentOptions& options;
    client::Client& uplink;
    Executor& uplink_work;
    Mirror& mirror;  // not started yet
    client::EventRecorder& events;
    std::function<void(const std::string& pod_uid)> wake;
  };
  explicit Storage(const Parts& parts);
  ~Storage() { stop(); }
  // Waits for the drivers. What is mounted stays.
  void stop();

  DrivenVolumes& volumes() { return volumes_; }
  VolumeCopies& copies() { return copies_; }

 private:
  Executor work_;
  ClaimSizes sizes_;
  DrivenVolumes volumes_;
  VolumeCopies copies_;
  DataGuard guard_;
  LocalVolumes local_;
  NfsVolumes nfs_;
  IscsiVolumes iscsi_;
  Reclaim reclaim_;
};

}  // namespace skerry::agent
