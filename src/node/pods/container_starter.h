// ContainerStarter starts a container in a sandbox that is ready. It gathers the container's devices, images and
// environment, builds its configuration, and has the runtime create and start it. If something is missing, it notes why
// the container waits and returns; the pod is synced again when it is worth another attempt.
//
// There is one for the node, because pods share image pulls. Thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "lib/base/fair_shares.h"
#include "node/images/images.h"
#include "node/pods/env.h"
#include "node/pods/image_repair.h"
#include "node/pods/network_gate.h"
#include "node/pods/pod_sync.h"
#include "node/pods/restart_backoff.h"

namespace skerry::agent {

class ContainerStarter {
 public:
  ContainerStarter(const PodDependencies& deps, NetworkGate& network, ImageRepair& image_repair, EnqueuePod enqueue);

  // Returns the ID of the container if it has started.
  std::optional<std::string> start(PodSync& sync, const std::string& name, const MountedVolumes& volumes,
                                   RestartBackoff& backoff);
  // Whether the image of `user`, a volume or a container, is present and verified. It is pulled once in the pod's
  // lifetime. If the pull has failed, `sync.waiting[waiter]` says why.
  bool pull_once(PodSync& sync, const Json& user, const std::string& waiter);
  void forget(const std::string& uid) { images_.forget_pod(uid); }

 private:
  // The inputs of one attempt to start a container, as far as they have been gathered.
  struct Attempt {
    const std::string& name;
    const Json& container;
    MountedVolumes volumes;
    uint32_t number = 0;
    DeviceGrant devices{};
    runtime::ImageInfo image{};
    std::map<std::string, runtime::ImageInfo> volume_images{};  // The key is the name of the volume.
    std::optional<FairShares::Share> slot{};
    Environment environment{};
    std::string host_devices{};
  };

  // Each of these returns false if the container has to wait.
  static bool gather_host_paths(PodSync& sync, Attempt& attempt);
  bool pull_unverified(PodSync& sync, const Json& user, const std::string& waiter, runtime::ImageInfo& image);
  bool verify_image(PodSync& sync, const Json& user, const std::string& waiter, const runtime::ImageInfo& image);
  bool verify_images(PodSync& sync, const Attempt& attempt);
  static bool gather_devices(PodSync& sync, Attempt& attempt);
  bool gather_images(PodSync& sync, Attempt& attempt);
  bool check_remote_volumes(PodSync& sync, Attempt& attempt);
  static bool gather_environment(PodSync& sync, Attempt& attempt);

  static Result<runtime::ContainerConfig> configure(const PodSync& sync, const Attempt& attempt);
  Result<std::string> create(const PodSync& sync, const Attempt& attempt, const runtime::ContainerConfig& config);
  Result<std::string> launch(const PodSync& sync, const Attempt& attempt);

  NetworkGate& network_;
  ImageRepair& image_repair_;
  const EnqueuePod enqueue_;
  Images images_;
  // A start blocks for as long as the server of an NFS or iSCSI volume does. Such starts may occupy two sync threads
  // for one namespace, and half of the threads in total.
  FairShares remote_volume_slots_{6, 2};
};

}  // namespace skerry::agent
