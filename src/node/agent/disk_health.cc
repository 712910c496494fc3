#include "node/agent/disk_health.h"

#include <unistd.h>

#include <cerrno>
#include <utility>

#include "kube/api/local_path.h"

namespace skerry::agent {
namespace {

constexpr seconds kDiskHangTimeout{120};
// A longer time between two checks means that the machine was paused, which says nothing about its disks.
constexpr seconds kLongestCheckInterval{60};
constexpr std::chrono::hours kDiskWriteInterval{24};  // An idle node spares its flash memory.

// A full disk is DiskPressure, and the other errors say nothing about the disk.
bool is_lack_of_resources(const Error& error) {
  for (const int number : {ENOSPC, EDQUOT, EMFILE, ENFILE, ENOMEM})
    if (error.message.ends_with(errno_error("", number).message)) return true;
  return false;
}

}  // namespace

DiskHealth::DiskHealth(NodeCore& core, std::vector<std::string> directories)
    : core_(core),
      directories_(std::move(directories)),
      disk_(core.options().data_dir + "/disk-probe.db", kDiskWriteInterval) {
  directories_.push_back(core.options().log_dir + "/pods");
  directories_.push_back(core.options().node_annotations.at(api::local_path::kRoot));
}

void DiskHealth::check() {
  const MutexLock lock(mutex_);
  const MonoTime now = core_.clock().mono();
  const auto paused = now - std::exchange(last_check_, now) - kLongestCheckInterval;
  if (running_since_) {
    if (paused.count() > 0) *running_since_ += paused;
    if (now - *running_since_ >= kDiskHangTimeout) core_.status().set_disk_fault("a disk of the node does not respond");
    return;
  }
  running_since_ = now;
  core_.tasks().post([this] {
    const Status probed = probe();
    const MutexLock finished(mutex_);
    running_since_.reset();
    if (probed) fault_.clear();
    else if (!is_lack_of_resources(probed.error())) fault_ = probed.error().message;
    core_.status().set_disk_fault(fault_);
  });
}

Status DiskHealth::probe() {
  for (const std::string& directory : directories_)
    if (::access(directory.c_str(), W_OK) != 0 && (errno == EROFS || errno == EIO))
      return errno_error(directory, errno);
  return disk_.run(core_.clock().mono(), /*is_requested=*/false);
}

}  // namespace skerry::agent
