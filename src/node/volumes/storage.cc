#include "node/volumes/storage.h"

#include "lib/base/log.h"
#include "lib/os/links.h"
#include "node/volumes/directories.h"

namespace skerry::agent {
namespace {

constexpr size_t kStorageThreads = 22 + SynchronousCopies::kThreads;  // as many as all queues take together

}  // namespace

Storage::Storage(const Parts& p)
    : work_(kStorageThreads, p.uplink_work.clock(), "volumes"),
      sizes_(p.uplink, p.uplink_work),
      volumes_({os::real_path(p.options.data_dir + "/volumes"), p.state, p.events, work_, p.wake,
                [this](const VolumeUse& use) { sizes_.tell(use); }, p.options.metrics.get(),
                KubeletPaths(p.options.kubelet_dir, p.options.data_dir)}),
      copies_(p.options.data_dir + "/copies", snapshot_directory_of(p.options), synchronous_directory_of(p.options),
              volumes_),
      guard_(p.options.node_name, p.mirror, p.state, p.events, p.uplink, p.uplink_work),
      mounts_(p.options, p.mirror, p.events, p.uplink, p.uplink_work),
      report_(p.options, p.uplink, p.mirror, p.state, p.uplink_work),
      fencing_(p.options, volumes_),
      local_(p.options, p.mirror, p.state, p.events, copies_, guard_, mounts_, fencing_, report_),
      iscsi_(volumes_, p.mirror, p.state),
      synchronous_copies_({p.options, p.uplink, p.mirror, volumes_, work_}),
      monitor_(p.options, p.mirror, p.events, volumes_, work_),
      synchronous_({p.options, synchronous_copies_, fencing_, mounts_, report_, monitor_, p.uplink_work.clock()}),
      reclaim_({p.options.node_name, p.uplink, p.mirror, p.events, volumes_, local_, work_}),
      snapshots_({p.options.node_name, p.uplink, p.mirror, copies_, work_, p.pods, p.runtime}) {
  volumes_.add_driver("local", local_);
  volumes_.add_driver(kSynchronousKind, synchronous_);
  volumes_.add_driver("nfs", nfs_);
  volumes_.add_driver("iscsi", iscsi_, 1);
  p.mirror.on_reference([this](const std::string& pod_uid) { volumes_.try_again(pod_uid); });
}

void Storage::shut_down() {
  volumes_.stop();
  for (const VolumeUse& use : volumes_.uses(kSynchronousKind))
    if (const Status unmounted = synchronous_.tear_down(use, true); !unmounted)
      LOG_WARN("volumes", "cannot unmount " << use.directory << ": " << unmounted.error().message);
  synchronous_copies_.shut_down();
}

void Storage::stop() {
  snapshots_.stop();
  reclaim_.stop();
  monitor_.stop();
  synchronous_copies_.stop();
  volumes_.stop();
  local_.stop();
  guard_.stop();
  mounts_.stop();
  report_.stop();
  sizes_.stop();
  work_.stop();
}

}  // namespace skerry::agent
