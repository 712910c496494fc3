// KubeletPaths: shows the volumes of pods where kubelet keeps them, for backup tools and other programs on the node.
//
//   <kubelet-dir>/pods/<uid>/volumes/kubernetes.io~<plugin>/<name>         a bind mount of the volume
//   <kubelet-dir>/pods/<uid>/volumeDevices/kubernetes.io~<plugin>/<name>   a link to a block volume's device
//   <kubelet-dir>/pods/<uid>/tmpfs/                                        the pod's tmpfs mounts, which monitors skip
//   here
//
// Containers do not use the first two, and a tmpfs can be elsewhere, so a failure here stops no pod. Only empty
// directories and links are ever removed. CSI drivers mount their file systems in the same tree themselves.
//
// <agent-dir>/kubelet-paths records what has been made, for `skerry killall`, which does not know the kubelet-dir.
//
// Threads: any, with one caller at a time for each volume of a pod.
#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"
#include "node/volumes/driver.h"

namespace skerry::agent {

class KubeletPaths {
 public:
  KubeletPaths() = default;  // shows nothing
  KubeletPaths(std::string kubelet_dir, const std::string& agent_dir, bool holds_tmpfs = false)
      : kubelet_dir_(std::move(kubelet_dir)),
        agent_dir_(agent_dir),
        records_(agent_dir + "/kubelet-paths"),
        holds_tmpfs_(holds_tmpfs) {}

  // Volumes that are the pod's own. `kind` is the key in the pod's spec, such as "emptyDir". Idempotent.
  void publish(const std::string& pod_uid, const std::string& kind, const std::string& name,
               const std::string& directory) const;
  // Creates a directory at or below which a tmpfs of the pod can be mounted. Empty if that is not possible.
  std::string tmpfs_directory(const std::string& pod_uid, const std::string& name) const;
  void withdraw_own(const std::string& pod_uid) const;
  // Withdraws the volumes of all other pods than these.
  void retain(const std::vector<std::string>& pod_uids) const;

  // Volumes of drivers. These calls block while a file server does not respond.
  void publish(const VolumeUse& use, const std::string& path) const;
  void withdraw(const VolumeUse& use) const;

  // Withdraws all that the agent with this directory has published.
  static Status withdraw_all(const std::string& agent_dir);

 private:
  bool is_usable() const;
  void show(const std::string& pod_uid, const std::string& place, const std::string& source, bool device) const;
  Status prepare(const std::string& pod_uid, const std::string& place) const;
  std::string pod_directory(const std::string& pod_uid) const { return kubelet_dir_ + "/pods/" + pod_uid; }
  Status withdraw_plugins(const std::string& pod_uid, bool of_drivers) const;
  void prune(const std::string& pod_uid) const;

  std::string kubelet_dir_, agent_dir_, records_;
  bool holds_tmpfs_ = false;
};

}  // namespace skerry::agent
