#include "node/plugins/plugins.h"

#include <fcntl.h>
#include <sys/mount.h>

#include <filesystem>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "node/common/files.h"

namespace skerry::agent {
namespace {

bool lies_in_directory(const std::string& path, const std::string& directory) {
  return (path + "/").starts_with(directory == "/" ? directory : directory + "/");
}

// What a driver mounts in its container reaches the node only in a shared mount.
Status share_mounts_below(const std::string& directory) {
  std::error_code failed;
  const std::string path = std::filesystem::canonical(directory, failed);
  if (failed) return errno_error(directory, failed.value());
  const auto mounts = TRY(os::list_mounts());
  os::MountEntry holder;
  for (auto& mount : mounts)
    if (lies_in_directory(path, mount.mount_point) && mount.mount_point.size() >= holder.mount_point.size())
      holder = mount;
  if (holder.shared) return {};
  if (holder.mount_point != path) {
    const os::Fd covered(::open(path.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    TRY(os::bind_mount(path, path, true, os::BindPropagation::kBothWays));
    // The volumes of pods have been copied. Their covered originals would keep file systems and directories busy.
    for (auto& mount : mounts)
      if (lies_in_directory(mount.mount_point, path + "/pods"))
        (void)unmount("/proc/self/fd/" + std::to_string(covered.get()) + mount.mount_point.substr(path.size()));
  }
  return os::mount_at("", path, "", MS_SHARED | MS_REC, "");
}

}  // namespace

void Plugins::start() {
  if (directory_.empty() || !(exists(directory_ + "/plugins_registry") || exists(directory_ + "/device-plugins")))
    return;
  if (Status opened = open(); !opened) LOG_WARN("plugins", opened.error().message);
}

void Plugins::stop() {
  std::unique_lock l(mutex_);
  stopped_ = true;
  const auto registry = std::move(registry_);
  l.unlock();
}

Status Plugins::open_for(const Json& pod) {
  if (directory_.empty()) return {};
  for (auto& volume : json::array_or_empty(json::find(pod, {"spec", "volumes"})))
    if (lies_in_directory(clean_path(json::str(volume, {"hostPath", "path"})), directory_)) return open();
  return {};
}

Status Plugins::open() {
  std::lock_guard l(mutex_);
  if (registry_ || stopped_) return {};
  TRY(make_directories(directory_));
  for (const char* name : {"/plugins_registry", "/plugins", "/pods", "/device-plugins"})
    TRY(make_directories(directory_ + name, 0750));
  TRY(share_mounts_below(directory_));
  registry_ = TRY(grpc::PluginRegistry::watch(directory_ + "/plugins_registry", handlers_, clock_));
  for (auto& opened : opened_) opened();
  return {};
}

}  // namespace skerry::agent
