#include "node/volumes/volume_fencing.h"

#include <unistd.h>

#include <algorithm>

#include "lib/base/disk_info.h"
#include "lib/base/thread.h"
#include "lib/os/links.h"
#include "lib/os/loop_device.h"
#include "node/common/files.h"
#include "node/replication/pod_killer.h"
#include "node/volumes/swap_records.h"
#include "node/volumes/uses.h"

namespace skerry::agent {

std::vector<VolumeUse> VolumeFencing::uses_of(const VolumeUse& use) const {
  std::vector<VolumeUse> uses = volumes_.uses(use.kind);
  std::erase_if(uses, [&](const VolumeUse& other) { return other.directory != use.directory; });
  return uses;
}

bool VolumeFencing::can_recover(const std::string& file, const VolumeUse& use) const {
  constexpr uint64_t kSpaceForCheck = 64 << 20;
  const auto disk = disk_info(file);
  return disk && disk->available >= std::min(kSpaceForCheck, disk->total / 20) && ::access(file.c_str(), W_OK) == 0 &&
         std::ranges::none_of(uses_of(use), is_for_backup);
}

void VolumeFencing::kill_pods(const VolumeUse& use) const {
  volumes_.fence(use);
  std::vector<std::string> pods;
  for (const VolumeUse& user : uses_of(use)) pods.push_back(user.pod_uid);
  kill_containers(pods);
}

void VolumeFencing::kill_containers(const std::vector<std::string>& pod_uids) const {
  if (const auto cgroups = os::Cgroups::detect(options_.root_cgroup)) replication::kill_pods(*cgroups, pod_uids);
}

Status VolumeFencing::check_superseded(const VolumeUse& use) const {
  Status admitted = SwapRecords(options_).admit(use.volume, use.claim);
  if (admitted) return {};
  const bool is_mounted = volumes_.path_of(use.pod_uid, use.name).has_value();
  // A running pod needs the caller's checks of its volume most when the disk fails.
  if (!admitted.error().is(Reason::kGone)) return is_mounted ? Status() : admitted;
  if (is_mounted) volumes_.fence(use);
  // At each attempt, because a container may have been starting, or may have outlived the agent.
  kill_containers({use.pod_uid});
  return admitted;
}

Status VolumeFencing::release(const std::string& file, const VolumeUse& use) const {
  constexpr milliseconds kExitTimeout{2000}, kExitPoll{50};
  kill_pods(use);
  for (const VolumeUse& user : uses_of(use))
    if (const std::string sub_paths = options_.data_dir + "/pods/" + user.pod_uid + "/subpaths"; exists(sub_paths))
      TRY(unmount_below(os::real_path(sub_paths)));
  TRY(unmount(use.directory));
  for (milliseconds waited{0}; waited < kExitTimeout; waited += kExitPoll) {
    if (!TRY(os::find_loop_device(file))) return {};
    sleep_for(kExitPoll);
  }
  return Error(Reason::kGone,
               "its file system cannot be checked, because another pod or process still has " + file + " mounted");
}

}  // namespace skerry::agent
