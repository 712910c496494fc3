// What a pod needs before any of its containers can start: its volumes, and a sandbox that is attached to the network.
//
// There is one of each class for each pod, and only the pod's sync calls them. A step that returns false has requeued
// the pod.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "lib/base/backoff.h"
#include "node/pods/network_gate.h"
#include "node/pods/pod_sync.h"
#include "node/pods/secondary_networks.h"
#include "node/volumes/volumes.h"

namespace skerry::agent {

// The delay after a failed step. The volumes and the sandbox share it.
class SetupBackoff {
 public:
  // Records a warning event and requeues the pod.
  void fail(PodSync& sync, const std::string& reason, const std::string& message);
  // Returns true, and requeues the pod, if the next attempt is not due yet.
  bool postpones(PodSync& sync) const;
  void reset() { backoff_.reset(""); }

 private:
  Backoffs backoff_{milliseconds(500), seconds(60)};
};

class VolumeSetup {
 public:
  explicit VolumeSetup(SetupBackoff& backoff) : backoff_(backoff) {}

  // Mounts the volumes, or refreshes them if they are `stale`. Returns whether they are usable: a pod whose refresh
  // fails continues with the old contents.
  bool prepare(PodSync& sync, bool stale);
  // Requires that prepare() has returned true.
  const MountedVolumes& mounted() const;
  // The volumes have been released or cleared, so the next prepare() must mount them again.
  void invalidate() { mounted_.reset(); }

 private:
  void mount(PodSync& sync);
  bool waits_for_references(PodSync& sync, const Error& error);

  SetupBackoff& backoff_;
  std::optional<MountedVolumes> mounted_;
  std::optional<MonoTime> unresolved_since_;  // Set while an object or token that a volume needs has not arrived.
};

class SandboxSetup {
 public:
  SandboxSetup(SetupBackoff& backoff, const NetworkGate& network) : backoff_(backoff), network_(network) {}

  bool create(PodSync& sync, uint32_t attempt);
  // Gives a ready sandbox its addresses, host ports and network files, once in each run of the agent.
  bool attach(PodSync& sync);
  // The host's name servers or hosts file have changed.
  void mark_files_stale() { files_stale_ = true; }
  // Why a running pod lacks one of its secondary networks, or "".
  const std::string& network_fault() const { return network_fault_; }
  // Stops a ready sandbox and detaches it from the network.
  bool stop(PodSync& sync);
  // For a pod that has finished. Its sandbox may have ended in a power cut, or before the pod network existed.
  void release_addresses(const PodSync& sync);

 private:
  void detach(const PodSync& sync);
  void wait_for_network(PodSync& sync);
  bool waits_for_definition(PodSync& sync);
  Result<bool> join_pod_network(PodSync& sync);
  bool fail(PodSync& sync, const Error& error);

  SetupBackoff& backoff_;
  const NetworkGate& network_;
  std::optional<MonoTime> no_network_since_, no_definition_since_;
  NetworkStatus network_status_;
  bool attached_ = false, detached_ = false, files_stale_ = false;
  std::string network_fault_;
};

// Whether the container uses the volume, as a mount or as a block device.
bool mounts_volume(const Json& container, const std::string& volume);
bool is_volume_used(const Json& pod, const std::string& volume);

}  // namespace skerry::agent
