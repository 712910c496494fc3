#include "node/runtime/declared_volumes.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <set>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/links.h"
#include "node/runtime/rootfs_copy.h"

namespace skerry::runtime {
namespace {

constexpr size_t kMaxDeclaredVolumes = 100;

// Each volume is a copy and a mount, and an image may come from anyone.
Status check_declared_volumes(const std::vector<std::string>& declared) {
  if (declared.size() > kMaxDeclaredVolumes)
    return Error(Reason::kInvalid, "the image declares more than 100 volumes: remove some of its VOLUME instructions");
  for (const std::string& path : declared)
    if (path.size() >= PATH_MAX || path.find('\0') != path.npos)
      return Error(Reason::kInvalid, "a VOLUME of the image is not a valid path: it has a NUL or more than 4095 bytes");
  return {};
}

std::string path_of_descriptor(const os::Fd& fd) { return "/proc/self/fd/" + std::to_string(fd.get()); }

// Resolves the image's own links, such as /var/run, in the part of `path` that exists. `root` has no links.
std::string resolve_in_image(const std::string& root, const std::string& path) {
  const std::string clean = clean_path("/" + path);
  for (size_t end = clean.size(); end > 1; end = clean.rfind('/', end - 1)) {
    const auto found = os::open_in_root(root, clean.substr(0, end), O_PATH);
    if (!found) continue;
    const std::string real = os::real_path(path_of_descriptor(*found));
    if (!real.starts_with(root)) break;
    return clean_path("/" + real.substr(root.size()) + clean.substr(end));
  }
  return clean;
}

}  // namespace

std::vector<std::string> uncovered_volume_paths(const std::vector<std::string>& declared,
                                                const std::vector<std::string>& mounted) {
  std::set<std::string> paths;
  for (const std::string& given : declared) {
    const std::string path = clean_path("/" + given);
    const auto covers = [&](const std::string& mount) {
      return (path + "/").starts_with(clean_path("/" + mount) + "/");
    };
    if (path != "/" && std::ranges::none_of(mounted, covers)) paths.insert(path);
  }
  return {paths.begin(), paths.end()};
}

Result<std::vector<Mount>> create_declared_volumes(const std::vector<std::string>& declared,
                                                   const std::vector<Mount>& pod_mounts, const std::string& rootfs,
                                                   const std::string& directory, uint32_t root_id) {
  std::vector<Mount> volumes;
  if (declared.empty()) return volumes;
  TRY(check_declared_volumes(declared));
  const std::string root = os::real_path(rootfs);
  // Images declare /sys/fs/cgroup or /dev/shm as a hint. A directory there would hide what the runtime mounts.
  std::vector<std::string> mounted{"/dev", "/proc", "/sys"}, wanted;
  for (const Mount& mount : pod_mounts) mounted.push_back(mount.container_path);
  for (const std::string& path : uncovered_volume_paths(declared, mounted))
    wanted.push_back(resolve_in_image(root, path));
  for (std::string& path : mounted) path = resolve_in_image(root, path);

  for (const std::string& path : uncovered_volume_paths(wanted, mounted)) {
    const auto source = os::open_in_root(root, path, O_PATH | O_DIRECTORY);
    if (!source && os::open_in_root(root, path, O_PATH)) continue;  // A file cannot be a volume.
    const std::string volume = directory + "/" + std::to_string(volumes.size());
    TRY(os::make_dirs(volume, 0755));
    if (chown(volume.c_str(), root_id, root_id) != 0) return errno_error("chown " + volume, errno);
    if (source) {
      if (Status copied = copy_layers({path_of_descriptor(*source) + "/."}, volume); !copied)
        return internal_error("cannot fill the image's volume " + in_quotes(path) + ": " + copied.error().message);
    }
    volumes.push_back({.host_path = volume, .container_path = path, .declared = true});
  }
  return volumes;
}

}  // namespace skerry::runtime
