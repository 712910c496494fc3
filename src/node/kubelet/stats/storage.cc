#include "node/kubelet/stats/storage.h"

#include <algorithm>

#include "lib/base/absence.h"
#include "lib/base/disk_info.h"
#include "lib/os/mounts.h"
#include "node/common/pod_facts.h"

namespace skerry::agent {
namespace {

Json file_system_stats(const DiskInfo& disk, WallTime now) {
  return {{"time", format_rfc3339(now)},
          {"availableBytes", disk.available},
          {"capacityBytes", disk.total},
          {"usedBytes", disk.total - disk.available},
          {"inodes", disk.inodes},
          {"inodesFree", disk.inodes_free},
          {"inodesUsed", disk.inodes - disk.inodes_free}};
}

void summarize_disk_use(PodReading& pod, const PodDiskUse& use, const Json& disk) {
  const auto part = [&](const DiskUse& used) {
    Json stats = disk;
    stats["usedBytes"] = used.bytes;
    stats["inodesUsed"] = used.inodes;
    return stats;
  };
  pod.storage["ephemeral-storage"] = part(use.total);
  for (const auto& [name, used] : use.volumes) pod.storage["volume"].emplace_back(part(used))["name"] = name;
  for (ContainerReading& c : pod.containers)
    if (const auto of = use.containers.find(c.name); of != use.containers.end())
      c.storage = {{"rootfs", part(of->second.rootfs)}, {"logs", part(of->second.logs)}};
}

bool lies_on_device(const std::string& path, const std::vector<os::MountEntry>& mounts) {
  const os::MountEntry* nearest = nullptr;
  for (const auto& mount : mounts)
    if ((mount.mount_point == "/" || (path + "/").starts_with(mount.mount_point + "/")) &&
        (!nearest || mount.mount_point.size() >= nearest->mount_point.size()))
      nearest = &mount;
  return nearest && nearest->source.starts_with("/dev/") && !nearest->type.starts_with("fuse");
}

// Empty if no running container has it.
std::string host_path_of_volume(const std::string& volume, const Json& pod,
                                const std::vector<runtime::ContainerInfo>& containers) {
  for (const auto& c : containers)
    for (const Json& wanted : json::list_of(find_container(pod, c.config.name), "volumeMounts")) {
      if (c.state != runtime::ContainerState::kRunning || json::str(wanted, "name") != volume) continue;
      const auto mount =
          std::ranges::find(c.config.mounts, json::str(wanted, "mountPath"), &runtime::Mount::container_path);
      if (mount != c.config.mounts.end()) return mount->host_path;
    }
  return "";
}

}  // namespace

void StorageReader::add_ephemeral(NodeReading& node) {
  const Absence waits;
  const auto disk = disk_info(options_.data_dir);
  if (!disk) return;
  const Json whole = node.storage["fs"] = file_system_stats(*disk, node.stats.at);
  uint64_t images = 0;
  for (const auto& image : runtime_.list_images()) images += image.size_bytes;
  (node.storage["runtime"]["imageFs"] = whole)["usedBytes"] = images;

  auto walked = walked_.lock();
  std::erase_if(*walked, [&](auto& entry) { return clock_.mono() - entry.second.at > seconds(60); });
  for (const auto& sandbox : runtime_.list_sandboxes()) {
    const auto pod = std::ranges::find(node.pods, sandbox.id, &PodReading::id);
    if (pod == node.pods.end()) continue;
    if (!walked->contains(sandbox.id))
      (*walked)[sandbox.id] = {clock_.mono(), pod_disk_use(runtime_, options_, sandbox.config)};
    summarize_disk_use(*pod, walked->at(sandbox.id).use, whole);
  }
}

void StorageReader::add_claims(NodeReading& node, const FindPod& find) const {
  const auto mounts = os::list_mounts();
  for (PodReading& pod : node.pods) {
    const auto object = find(pod.ns, pod.name);
    if (!object || !mounts) continue;
    for (const Json& volume : json::list_of(json::find(*object, "spec"), "volumes")) {
      const std::string name = json::str(volume, "name");
      const std::string claim = volume.contains("ephemeral")
                                    ? pod.name + "-" + name
                                    : json::str(volume, {"persistentVolumeClaim", "claimName"});
      const std::string path =
          claim.empty() ? "" : host_path_of_volume(name, *object, runtime_.pod_containers(pod.uid));
      if (path.empty() || !lies_on_device(path, *mounts)) continue;
      if (const auto disk = disk_info(path))
        pod.storage["volume"]
            .emplace_back(file_system_stats(*disk, node.stats.at))
            .update({{"name", name}, {"pvcRef", {{"name", claim}, {"namespace", pod.ns}}}});
    }
  }
}

}  // namespace skerry::agent
