#include "node/runtime/mount_order.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <filesystem>
#include <map>
#include <numeric>
#include <set>

#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::runtime {
namespace {

constexpr int kMaxLinksInMountPath = 40;  // As in Linux.
constexpr int kMaxResolutionRounds = 4;

std::string link_in_image(const std::string& rootfs, const std::string& path) {
  const auto link = os::open_in_root(rootfs, path, O_PATH | O_NOFOLLOW);
  char target[PATH_MAX];
  const ssize_t size = link ? ::readlinkat(link->get(), "", target, sizeof target) : 0;
  return size > 0 ? std::string(target, static_cast<size_t>(size)) : "";
}

// Follows the image's links in the clean `path`, except those that one of the `mount_points` hides.
std::string resolve_mount_point(const std::string& rootfs, std::string path,
                                const std::set<std::string>& mount_points) {
  for (size_t end = 0, links = 0; end < path.size() && links < kMaxLinksInMountPath;) {
    const std::string parent = path.substr(0, end);
    if (mount_points.contains(parent)) break;
    end = std::min(path.find('/', end + 1), path.size());
    const std::string target = link_in_image(rootfs, path.substr(0, end));
    if (target.empty()) continue;
    path = clean_path((target.starts_with('/') ? "" : parent + "/") + target + path.substr(end));
    end = 0;
    ++links;
  }
  return path;
}

// Where a mount ends up decides which links it hides, so this is repeated until nothing changes.
std::vector<std::string> resolve_mount_points(const std::vector<Mount>& mounts, const std::string& rootfs) {
  std::vector<std::string> places(mounts.size());
  std::ranges::transform(mounts, places.begin(), &Mount::container_path);
  for (int round = 0; round < kMaxResolutionRounds; ++round) {
    std::set<std::string> hiding{"/dev", "/proc", "/sys"};
    for (size_t i = 0; i < mounts.size(); ++i)
      if (!mounts[i].declared) hiding.insert(places[i]);  // An image's volume has the image's links.
    std::vector<std::string> next(mounts.size());
    for (size_t i = 0; i < mounts.size(); ++i) next[i] = resolve_mount_point(rootfs, mounts[i].container_path, hiding);
    if (next == places) break;
    places = std::move(next);
  }
  return places;
}

// Only a pod's own volumes are relabelled.
bool keeps_written_data(const Mount& mount) {
  return !mount.relabel && !mount.read_only && !mount.declared && mount.image.empty();
}

}  // namespace

Result<std::vector<Mount>> order_mounts(std::vector<Mount> mounts, const std::string& rootfs) {
  std::vector<std::string> written(mounts.size());
  for (size_t i = 0; i < mounts.size(); ++i)
    written[i] = std::exchange(mounts[i].container_path, clean_path(mounts[i].container_path));
  const std::vector<std::string> places = resolve_mount_points(mounts, rootfs);

  std::map<std::string, size_t> visible;
  for (size_t i = 0; i < mounts.size(); ++i)
    if (!mounts[i].declared) visible[places[i]] = i;
  for (size_t i = 0; i < mounts.size(); ++i) {
    if (!keeps_written_data(mounts[i])) continue;
    const size_t top = visible.at(places[i]);
    std::error_code ignored;
    if (top != i && !std::filesystem::equivalent(mounts[i].host_path, mounts[top].host_path, ignored))
      return Error(Reason::kInvalid, "the volume at " + in_quotes(written[i]) + " would be hidden by the one at " +
                                         in_quotes(written[top]) + ": both paths are " + places[i] +
                                         " in the container. Remove one of the two volumeMounts");
  }

  // The image's volumes come first: a link in a volume of the pod may lead into one of them.
  std::vector<size_t> order(mounts.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::stable_sort(order, {}, [&](size_t i) {
    return std::pair(!mounts[i].declared, places[i] == "/" ? 0 : std::ranges::count(places[i], '/'));
  });
  std::vector<Mount> ordered;
  ordered.reserve(mounts.size());
  for (const size_t i : order) {
    // The runtime cannot create a mount point through a link whose target another mount has hidden.
    mounts[i].container_path = places[i];
    ordered.push_back(std::move(mounts[i]));
  }
  return ordered;
}

bool is_shared_dev(const Mount& mount) {
  return clean_path(mount.container_path) == "/dev" && mount.propagation == Mount::Propagation::kBidirectional;
}

}  // namespace skerry::runtime
