// Volumes: the directories of pods on this node, and what is in them.
//
//   <pods>/<uid>/volumes/<name>       emptyDir on disk
//   <pods>/<uid>/memory               a tmpfs for ConfigMap, Secret, downward API and projected volumes together:
//                                     they wear no flash and leave nothing behind
//   <pods>/<uid>/tmpfs/<name>         emptyDir in memory, a tmpfs each
//   <pods>/<uid>/subpaths/<c>/<n>     subPath mounts, bound to what the path named when it was looked up
//   <pods>/<uid>/containers/<c>/<n>   termination message files
//
// Persistent volumes lie and are mounted elsewhere (driven.h). All kinds are also shown at kubelet's paths
// (kubelet_paths.h). Where those can be used, `memory` and `tmpfs` are links to them.
//
// Calls for one pod are made by its worker, one at a time.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/json/json.h"
#include "lib/os/mounts.h"
#include "node/common/pod_facts.h"
#include "node/sync/mirror.h"
#include "node/sync/tokens.h"
#include "node/volumes/atomic_writer.h"
#include "node/volumes/host_path.h"
#include "node/volumes/kubelet_paths.h"

namespace skerry::agent {

class DrivenVolumes;
class NodeMetrics;
class PodCertificates;

struct MountedVolumes {
  std::map<std::string, std::string> paths;      // volume name -> directory or file on the host
  std::set<std::string> read_only{};             // whatever a container asks for
  std::map<std::string, HostPath> host_paths{};  // Those of `paths` that each start of a container has to check.
  std::map<std::string, std::string>
      stand_ins{};  // The empty directories for missing devices, by host path with subPath.
};

class Volumes {
 public:
  // Without `driven` there are no kinds of volumes that need a driver.
  Volumes(std::string pods_directory, Tokens& tokens, const Clock& clock, DrivenVolumes* driven = nullptr,
          NodeMetrics* metrics = nullptr, KubeletPaths kubelet_paths = {});

  // Enables the projected sources podCertificate and clusterTrustBundle. Call it before the first set_up().
  void project_from(PodCertificates& certificates, const Mirror& mirror);

  // Creates what is missing and brings contents up to date. Idempotent. Errors name the volume, as a FailedMount event
  // does; ServiceUnavailable where something is not known yet. Waits for no server.
  Result<MountedVolumes> set_up(const Json& pod, const PodFacts& facts, const Lookup& lookup);
  // Begins to tear down what drivers have set up for a pod that has stopped. False: it is woken when that is done.
  bool release(const std::string& pod_uid);
  // Whether a driver has killed the pod's containers since the last call.
  bool take_fenced(const std::string& pod_uid);
  // Deletes the emptyDirs of a pod that has stopped and will start again.
  Status clear_empty_dirs(const std::string& uid);
  // Unmounts and removes the pod's directory with all that is in it.
  Status tear_down(const std::string& pod_uid);
  // Directories of pods that are not in the list go (after a crash).
  void retain(const std::vector<std::string>& pod_uids);
  // `sub_path` below the volume, created if it is missing, never through a link that leaves it; bound to a place of its
  // own, whose path is returned.
  Result<std::string> bind_sub_path(const std::string& pod_uid, const std::string& container, size_t index,
                                    const std::string& volume_path, const std::string& sub_path,
                                    os::BindPropagation propagation = os::BindPropagation::kFromSource);
  const KubeletPaths& kubelet_paths() const { return kubelet_paths_; }
  std::string pod_directory(const std::string& pod_uid) const { return pods_directory_ + "/" + pod_uid; }

 private:
  struct Context;
  std::string place_for_tmpfs(const std::string& pod_uid, const std::string& name) const;
  Result<std::string> set_up_one(Context& context, const Json& volume);
  static std::string add_host_path(Context& context, const std::string& name, const Json& source);
  Result<std::string> set_up_persistent(Context& context, const Json& volume);
  Result<std::string> set_up_empty_dir(Context& context, const std::string& name, const Json& source);
  Result<std::string> set_up_files(Context& context, const std::string& name, const Json& volume);
  Status add_projected(Context& context, const Json& projected, Payload& out);

  const std::string pods_directory_;
  Tokens& tokens_;
  const Clock& clock_;
  DrivenVolumes* const driven_;
  NodeMetrics* const metrics_;
  const KubeletPaths kubelet_paths_;
  PodCertificates* certificates_ = nullptr;
  const Mirror* mirror_ = nullptr;
};

}  // namespace skerry::agent
