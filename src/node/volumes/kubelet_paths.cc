#include "node/volumes/kubelet_paths.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdio>
#include <optional>
#include <tuple>

#include "kube/layout/kubelet_marker.h"
#include "lib/base/log.h"
#include "node/common/files.h"

namespace skerry::agent {
namespace {

struct KubeletPlugin {
  std::string_view kind, directory;
  bool has_driver;
};
constexpr KubeletPlugin kKubeletPlugins[] = {{"emptyDir", "kubernetes.io~empty-dir", false},
                                             {"configMap", "kubernetes.io~configmap", false},
                                             {"secret", "kubernetes.io~secret", false},
                                             {"downwardAPI", "kubernetes.io~downward-api", false},
                                             {"projected", "kubernetes.io~projected", false},
                                             {"local", "kubernetes.io~local-volume", true},
                                             {kSynchronousKind, "kubernetes.io~local-volume", true},
                                             {"nfs", "kubernetes.io~nfs", true},
                                             {"iscsi", "kubernetes.io~iscsi", true},
                                             {"csi", "kubernetes.io~csi", true}};

// The PersistentVolume of a synchronous volume has spec.csi, so Velero looks for volumes/*/<name>/mount. That is a link
// and not a second mount, because an earlier release would leave it behind.
constexpr const char* kCsiStyleLinks = "/volumes/skerry.io~synchronous/";

void remove_csi_style_link(const std::string& pod_directory, const std::string& name) {
  ::unlink((pod_directory + kCsiStyleLinks + name + "/mount").c_str());
  ::rmdir((pod_directory + kCsiStyleLinks + name).c_str());
}

// Among the records, which are otherwise named after pod UIDs. Each holds the kubelet-dir.
constexpr const char* kLastKubeletDir = ".last";

// Relative to the pod's directory; empty if the volume is not shown.
std::string kubelet_place(std::string_view kind, const std::string& name, bool device) {
  const auto* plugin = std::ranges::find(kKubeletPlugins, kind, &KubeletPlugin::kind);
  if (plugin == std::end(kKubeletPlugins) || (kind == "csi" && !device)) return "";
  return (device ? "volumeDevices/" : "volumes/") + std::string(plugin->directory) + "/" + name;
}

std::string kubelet_name(const VolumeUse& use) { return json::str(use.volume, {"metadata", "name"}, use.name); }
std::string kubelet_place(const VolumeUse& use) { return kubelet_place(use.kind, kubelet_name(use), use.block); }

// From cached attributes, so that it does not wait for a file server that is unreachable.
bool is_same_inode(const std::string& one, const std::string& other) {
  const auto identity = [](const std::string& path) -> std::optional<std::tuple<uint32_t, uint32_t, uint64_t>> {
    struct statx st {};
    if (::statx(AT_FDCWD, path.c_str(), AT_STATX_DONT_SYNC, STATX_INO, &st) != 0) return std::nullopt;
    return std::tuple{st.stx_dev_major, st.stx_dev_minor, st.stx_ino};
  };
  const auto first = identity(one);
  return first && first == identity(other);
}

Status clear_kubelet_place(const std::string& path) {
  TRY(unmount(path));
  return std::remove(path.c_str()) == 0 || errno == ENOENT ? Status() : errno_error("remove " + path, errno);
}

Status bind_kubelet_place(const std::string& source, const std::string& path) {
  TRY(make_directories(path, 0750));
  return os::bind_mount(source, path);
}

// Kubelet takes the volumes of pods that it does not know for orphans, and deletes the files in their emptyDirs.
bool belongs_to_kubelet(const std::string& kubelet_dir) {
  const std::string mark = kubelet_dir + "/cpu_manager_state";
  if (!exists(mark)) return false;
  if (static std::atomic<bool> warned{false}; !warned.exchange(true))
    LOG_WARN("agent", "the volumes of pods are not shown in "
                          << kubelet_dir << ", because a kubelet has used it: set kubelet-dir, or delete " << mark
                          << " if that kubelet will not run again");
  return true;
}

// Empty if no volume of the pod is mounted in a kubelet directory.
std::string kubelet_dir_by_mounts(const std::string& pod_uid) {
  const std::string below = "/pods/" + pod_uid + "/volumes/kubernetes.io~";
  for (const os::MountEntry& mount : os::list_mounts().value_or(std::vector<os::MountEntry>()))
    if (const size_t at = mount.mount_point.find(below); at != std::string::npos)
      return mount.mount_point.substr(0, at);
  return "";
}

void log_kubelet_path_error(const Status& status) {
  if (!status) LOG_WARN("agent", "cannot provide a volume under the kubelet directory: " << status.error().message);
}

}  // namespace

void KubeletPaths::publish(const std::string& pod_uid, const std::string& kind, const std::string& name,
                           const std::string& directory) const {
  show(pod_uid, kubelet_place(kind, name, false), directory, false);
}

void KubeletPaths::publish(const VolumeUse& use, const std::string& path) const {
  show(use.pod_uid, kubelet_place(use), path, use.block);
  const std::string pod = pod_directory(use.pod_uid), parent = pod + kCsiStyleLinks + kubelet_name(use);
  if (use.kind != kSynchronousKind || use.block || kubelet_dir_.empty() || !exists(pod + "/" + kubelet_place(use)))
    return;
  log_kubelet_path_error(make_directories(parent, 0750));
  if (::symlink(("../../../" + kubelet_place(use)).c_str(), (parent + "/mount").c_str()) != 0 && errno != EEXIST)
    log_kubelet_path_error(errno_error("link " + parent + "/mount", errno));
}

bool KubeletPaths::is_usable() const {
  return !exists(agent_dir_ + app::kNoKubeletVolumesMarker) && !belongs_to_kubelet(kubelet_dir_);
}

void KubeletPaths::show(const std::string& pod_uid, const std::string& place, const std::string& source,
                        bool device) const {
  if (kubelet_dir_.empty() || place.empty()) return;
  const std::string path = pod_directory(pod_uid) + "/" + place;
  if ((is_same_inode(source, path) && exists(records_ + "/" + pod_uid)) || !is_usable()) return;
  const auto make = [&]() -> Status {
    TRY(prepare(pod_uid, path));
    TRY(clear_kubelet_place(path));
    if (!device) return bind_kubelet_place(source, path);
    return ::symlink(source.c_str(), path.c_str()) == 0 ? Status() : errno_error("link " + path, errno);
  };
  // The teardown of another volume of the pod may remove a parent directory while it is still empty.
  if (!make()) log_kubelet_path_error(make());
}

Status KubeletPaths::prepare(const std::string& pod_uid, const std::string& place) const {
  TRY(make_directories(records_, 0700));
  for (const std::string& record : {records_ + "/" + kLastKubeletDir, records_ + "/" + pod_uid})
    if (read_file(record).value_or(std::string()) != kubelet_dir_) TRY(write_file_atomic(record, kubelet_dir_));
  TRY(make_directories(kubelet_dir_, 0755));
  return make_directories(place.substr(0, place.rfind('/')), 0750);  // Other users must not read Secrets.
}

std::string KubeletPaths::tmpfs_directory(const std::string& pod_uid, const std::string& name) const {
  if (!holds_tmpfs_ || kubelet_dir_.empty() || !is_usable()) return "";
  const std::string path = pod_directory(pod_uid) + "/tmpfs/" + name;
  return prepare(pod_uid, path) && make_directories(path, 0700) ? path : "";
}

void KubeletPaths::withdraw(const VolumeUse& use) const {
  if (kubelet_dir_.empty()) return;
  if (const std::string place = kubelet_place(use); !place.empty())
    log_kubelet_path_error(clear_kubelet_place(pod_directory(use.pod_uid) + "/" + place));
  if (use.kind == kSynchronousKind) remove_csi_style_link(pod_directory(use.pod_uid), kubelet_name(use));
  prune(use.pod_uid);
}

void KubeletPaths::withdraw_own(const std::string& pod_uid) const {
  if (!kubelet_dir_.empty() && exists(records_ + "/" + pod_uid))
    log_kubelet_path_error(withdraw_plugins(pod_uid, false));
}

Status KubeletPaths::withdraw_plugins(const std::string& pod_uid, bool of_drivers) const {
  Status result;
  if (const std::string tmpfs = pod_directory(pod_uid) + "/tmpfs"; exists(tmpfs)) {
    result = unmount_below(tmpfs);
    if (result) result = remove_tree(tmpfs);
  }
  for (const KubeletPlugin& plugin : kKubeletPlugins)
    for (const bool device : {false, true}) {
      const std::string place = kubelet_place(plugin.kind, "", device);
      if (place.empty() || (plugin.has_driver && !of_drivers)) continue;
      const std::string directory = pod_directory(pod_uid) + "/" + place;
      for (const std::string& name : list_directory(directory))
        if (Status cleared = clear_kubelet_place(directory + name); !cleared) result = cleared;
    }
  if (const std::string pod = pod_directory(pod_uid); of_drivers)
    for (const std::string& name : list_directory(pod + kCsiStyleLinks)) remove_csi_style_link(pod, name);
  prune(pod_uid);
  return result;
}

void KubeletPaths::prune(const std::string& pod_uid) const {
  const std::string pod = pod_directory(pod_uid);
  for (const std::string& group : {pod + "/volumes/", pod + "/volumeDevices/"}) {
    for (const std::string& plugin : list_directory(group)) ::rmdir((group + plugin).c_str());
    ::rmdir(group.c_str());
  }
  if (::rmdir(pod.c_str()) == 0 || errno == ENOENT) (void)os::remove_file(records_ + "/" + pod_uid);
}

void KubeletPaths::retain(const std::vector<std::string>& pod_uids) const {
  if (kubelet_dir_.empty()) return;
  for (const std::string& uid : list_directory(records_))
    if (uid != kLastKubeletDir && std::ranges::count(pod_uids, uid) == 0)
      log_kubelet_path_error(withdraw_plugins(uid, true));
}

Status KubeletPaths::withdraw_all(const std::string& agent_dir) {
  const std::string records = KubeletPaths("", agent_dir).records_;
  const auto recorded = [&](const std::string& name) {
    return read_file(records + "/" + name).value_or(std::string());
  };
  Status result;
  std::string last = recorded(kLastKubeletDir);
  for (const std::string& uid : list_directory(records)) {
    if (uid == kLastKubeletDir) continue;
    std::string kubelet_dir = recorded(uid);
    if (!kubelet_dir.starts_with('/')) kubelet_dir = kubelet_dir_by_mounts(uid);  // The record is damaged.
    if (kubelet_dir.empty()) continue;
    if (!last.starts_with('/')) last = kubelet_dir;
    if (Status withdrawn = KubeletPaths(kubelet_dir, agent_dir).withdraw_plugins(uid, true); !withdrawn)
      result = withdrawn;
  }
  if (last.starts_with('/') && !exists(last + "/plugins")) {
    ::rmdir((last + "/pods").c_str());
    ::rmdir(last.c_str());
  }
  return result;
}

}  // namespace skerry::agent
