#include "node/volumes/synchronous.h"

#include <fcntl.h>
#include <linux/major.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <cerrno>
#include <utility>

#include "kube/api/node_storage.h"
#include "kube/api/pod.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_recovery.h"
#include "lib/base/strings.h"
#include "lib/os/loop_device.h"
#include "lib/os/mounts.h"
#include "lib/os/tools.h"
#include "node/common/files.h"
#include "node/volumes/disk_file.h"
#include "node/volumes/filling.h"
#include "node/volumes/uses.h"

namespace skerry::agent {
namespace {

using replication::Attachment;
using replication::ProcessState;

// How long a new volume waits for all its copies before it starts degraded.
constexpr seconds kWaitForFirstCopies{10};
// The process reports every change, so this only has to be set for such a report to lead to set_up().
constexpr std::chrono::hours kRecheckInterval{1};

std::string synchronous_name(const VolumeUse& use) { return json::str(use.volume, {"metadata", "name"}); }
int64_t device_size_of(const VolumeUse& use) {
  return disk_file_size(capacity_of(use).value(), api::replication::kLargestVolume);
}

// Whether the use's directory has the file system of the file that the process serves now.
Result<bool> is_mounted_from_device(const VolumeUse& use) {
  if (!TRY(os::has_mount_at(use.directory)) || !TRY(refresh_device_file(device_file_of(use)))) return false;
  const auto loop = TRY(os::find_loop_device(device_file_of(use)));
  if (!loop) return false;
  struct stat directory {};
  struct stat device {};
  if (::stat(use.directory.c_str(), &directory) != 0 || ::fstat(loop->fd.get(), &device) != 0)
    return errno_error("examine " + use.directory, errno);
  return directory.st_dev == device.st_rdev;
}

// Makes every access fail, including reads from the page cache. ext4 and XFS have the same ioctl.
void shut_down_file_system(const std::string& directory) {
  const os::Fd root(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  struct stat own {};
  struct stat parent {};
  // It must never reach the node's own file system.
  if (!root || ::fstat(root.get(), &own) != 0 || ::stat(clean_path(directory + "/..").c_str(), &parent) != 0 ||
      major(own.st_dev) != LOOP_MAJOR || own.st_dev == parent.st_dev)
    return;
  uint32_t without_flushing = 2;
  (void)::ioctl(root.get(), _IOR('X', 125, uint32_t), &without_flushing);
}

Status sync_file_system(const std::string& directory) {
  const os::Fd root(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  return root && ::syncfs(root.get()) == 0 ? Status() : errno_error("sync " + directory, errno);
}

Status erase_device(const std::string& file, uint64_t size) {
  const os::Fd device(::open(file.c_str(), O_WRONLY | O_CLOEXEC));
  return device &&
                 ::fallocate(device.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, static_cast<off_t>(size)) == 0
             ? Status()
             : errno_error("erase " + file, errno);
}

// Why pods cannot have the volume yet.
Error not_attached(const ProcessState& state) {
  if (state.attachment == Attachment::kDetached) return internal_error(state.explanation);
  return {Reason::kServiceUnavailable, state.explanation};
}

}  // namespace

bool can_hold_synchronous_volumes() {
  return exists("/dev/fuse") && exists("/dev/loop-control") && os::has_tool("mkfs.ext4");
}

Result<bool> refresh_device_file(const std::string& path) {
  struct statx file {};
  if (::statx(AT_FDCWD, path.c_str(), AT_STATX_FORCE_SYNC, STATX_BASIC_STATS, &file) == 0) return true;
  // FUSE gives the last two once the process has closed its connection.
  if (errno == ENOENT || errno == ENOTCONN || errno == ECONNABORTED) return false;
  return errno_error("examine " + path, errno);
}

void sync_synchronous_volumes(const std::string& agent_dir) {
  for (const std::string& name : list_directory(agent_dir + "/volumes"))
    if (name.ends_with(kDeviceSuffix))
      (void)sync_file_system(agent_dir + "/volumes/" + name.substr(0, name.size() - kDeviceSuffix.size()));
}

Result<ProcessState> SynchronousVolumes::attach(const VolumeUse& use) {
  replication::Command command;
  command.record = TRY(api::replication::record_of(use.volume));
  if (const auto* own = command.record->find(parts_.options.node_name); own == nullptr || own->removing)
    return Error(Reason::kInvalid, "node " + parts_.options.node_name + " has no copy of the volume");
  command.attach = {static_cast<uint64_t>(device_size_of(use)), device_file_of(use),
                    parts_.copies.pods_of(synchronous_name(use))};
  return parts_.copies.processes().send(synchronous_name(use), std::move(command));
}

Result<ReadyVolume> SynchronousVolumes::set_up(const VolumeUse& use) {
  if (use.block) return Error(Reason::kInvalid, "synchronous volumes do not support volumeMode Block");
  TRY(parts_.fencing.check_superseded(use));
  TRY(detach_if_faulty(use));
  const bool is_live = TRY(is_mounted_from_device(use));
  const bool is_dead = !is_live && TRY(os::has_mount_at(use.directory));
  if (is_dead) {
    parts_.fencing.kill_pods(use);
    shut_down_file_system(use.directory);
  }
  const Result<ProcessState> state = attach(use);
  // The process could not mount its file.
  if (state && state->attachment == Attachment::kDetached) return report_failure(use, not_attached(*state));
  if (!state || state->attachment != Attachment::kServing) {
    const Error error = state ? not_attached(*state) : state.error();
    if (is_dead) return Error(Reason::kGone, "the volume was fenced on this node: " + error.message);
    const bool lacks_data = api::volume_data::is_unavailable(use.claim) && !is_for_backup(use);
    return lacks_data && !is_live ? Error(Reason::kGone, error.message) : error;
  }
  parts_.monitor.label_copy(use.volume);
  if (!state->record.formatted) {
    if (!state->proposal || !state->proposal->formatted) TRY(make_file_system(use, *state));
    return Error(Reason::kServiceUnavailable, "the server has not yet recorded that the volume has a file system");
  }
  if (!is_live) {
    parts_.report.refresh();
    const Status mounted = mount(use, *state);
    if (is_dead)
      parts_.fencing.kill_pods(use);  // A container may have been starting, on the old file system or on none.
    if (!mounted) return Error(Reason::kGone, mounted.error().message);
  }
  parts_.mounts.report_mounted(use);
  parts_.report.has_mounted(synchronous_name(use));
  TRY(check_restore_finished(use));
  return ReadyVolume{use.directory, true, kRecheckInterval};
}

// A file system may live on in other mount namespaces. Only detaching ensures that it writes nothing during its repair.
Status SynchronousVolumes::detach_if_faulty(const VolumeUse& use) const {
  const std::string fault = is_mount_point(use.directory) ? file_system_fault(use) : "";
  // The errors of a file system whose device was fenced say nothing about the volume.
  const std::string device = device_file_of(use);
  if (fault.empty() || !TRY(refresh_device_file(device)) || !TRY(os::find_loop_device(device))) return {};
  parts_.mounts.report_fault(use, fault, "The node stops its pods to check it");
  parts_.fencing.kill_pods(use);
  (void)sync_file_system(use.directory);
  shut_down_file_system(use.directory);
  TRY(parts_.copies.processes().send(synchronous_name(use), {.detach = true}, CopyProcesses::IfAbsent::kNotFound));
  return {};
}

Status SynchronousVolumes::mount(const VolumeUse& use, const ProcessState& state) const {
  TRY(unmount(use.directory));
  Status mounted = parts_.mounts.mount(device_file_of(use), static_cast<int64_t>(state.size), use);
  if (mounted || !refresh_device_file(device_file_of(use)).value_or(false)) return mounted;
  return report_failure(use, mounted.error());
}

Error SynchronousVolumes::report_failure(const VolumeUse& use, const Error& cause) const {
  Error error = parts_.mounts.report_failure(use, cause);
  if (error.is(Reason::kGone))
    parts_.report.cannot_mount(synchronous_name(use), api::node_storage::printable_cause(cause.message));
  return error;
}

// No pod has had the volume, so an attempt that was interrupted is simply repeated.
Status SynchronousVolumes::make_file_system(const VolumeUse& use, const ProcessState& state) {
  const std::string name = synchronous_name(use), device = device_file_of(use);
  const MonoTime since = waiting_since_.lock()->try_emplace(name, parts_.clock.mono()).first->second;
  if (state.record.count_in_sync() < state.record.copies.size() && parts_.clock.mono() - since < kWaitForFirstCopies)
    return Error(Reason::kServiceUnavailable, "waiting for the other copies of the new volume");
  TRY(unmount(use.directory));
  TRY(erase_device(device, state.size));
  TRY(format_disk_file(device, static_cast<int64_t>(state.size)));
  TRY(mount_disk_file(device, 0, use));
  if (::chmod(use.directory.c_str(), 0777) != 0) return errno_error("chmod " + use.directory, errno);
  TRY(fill_from_snapshot(use, use.directory));
  TRY(sync_file_system(use.directory));
  TRY(parts_.copies.processes().send(name, {.formatted = true}, CopyProcesses::IfAbsent::kNotFound));
  waiting_since_.lock()->erase(name);
  return {};
}

Status SynchronousVolumes::expand(const VolumeUse& use, int64_t /*bytes*/) {
  const ProcessState state = TRY(attach(use));
  if (state.attachment != Attachment::kServing) return not_attached(state);
  if (std::cmp_less(state.size, device_size_of(use)) || !TRY(refresh_device_file(device_file_of(use))))
    return Error(Reason::kServiceUnavailable, "the volume's copies have not grown yet");
  return grow_disk_file(device_file_of(use), static_cast<int64_t>(state.size), use);
}

Status SynchronousVolumes::tear_down(const VolumeUse& use, bool last) {
  if (!last) return {};
  const std::string name = synchronous_name(use);
  // The file system may live on in another mount namespace, and detaching cuts it off.
  if (is_mounted_from_device(use).value_or(true)) (void)sync_file_system(use.directory);
  TRY(unmount(use.directory));
  waiting_since_.lock()->erase(name);
  parts_.mounts.forget(use);
  const auto detached = parts_.copies.processes().send(name, {.detach = true}, CopyProcesses::IfAbsent::kNotFound);
  if (!detached && !detached.error().is(Reason::kNotFound)) return detached.error();
  TRY(unmount(device_file_of(use)));  // A process that was killed has left it mounted.
  return os::remove_file(device_file_of(use));
}

}  // namespace skerry::agent
