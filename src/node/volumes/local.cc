#include "node/volumes/local.h"

#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <utility>

#include "kube/api/estate.h"
#include "kube/api/local_path.h"
#include "kube/api/node_affinity.h"
#include "kube/api/volume_snapshot.h"
#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/fstab.h"
#include "lib/os/loop_device.h"
#include "lib/os/mounts.h"
#include "lib/os/project_quota.h"
#include "lib/os/sysinfo.h"
#include "node/common/files.h"
#include "node/volumes/directories.h"
#include "node/volumes/disk_file.h"
#include "node/volumes/filling.h"
#include "node/volumes/image_copy.h"
#include "node/volumes/mounting.h"
#include "node/volumes/swap_records.h"
#include "node/volumes/uses.h"

namespace skerry::agent {
namespace {

// Checks are frequent at first, so that the cluster soon knows that a new volume has files.
constexpr milliseconds kFirstDataCheck{250}, kDataCheckInterval{10'000};

std::string local_path_of(const VolumeUse& use) { return clean_path("/" + json::str(use.source, "path")); }
std::string folder_of_volume(const std::string& path) { return clean_path(path + "/.."); }
std::string user_of(const VolumeUse& use) { return use.pod_uid + "/" + use.name; }
bool is_provisioned(const VolumeUse& use) { return !api::local_path::node_of(use.volume).empty(); }

bool is_block_device(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::is_block_file(path, ignored);
}

Result<std::filesystem::space_info> space_beside(const std::string& path) {
  std::error_code failed;
  const auto space = std::filesystem::space(folder_of_volume(path), failed);
  if (failed) return errno_error("the disk of " + path, failed.value());
  return space;
}

Result<int64_t> disk_file_size_of(const std::string& path, const VolumeUse& use) {
  const auto space = TRY(space_beside(path));
  return disk_file_size(capacity_of(use).value(), static_cast<int64_t>(space.capacity));
}

void remove_volume_link(const std::string& path) {
  std::error_code ignored;
  if (std::filesystem::is_symlink(path, ignored)) std::filesystem::remove(path, ignored);
}

// The link may have outlived its disk file.
bool has_directory(const std::string& path, const VolumeUse& use) {
  std::error_code ignored;
  return std::filesystem::is_directory(path, ignored) && std::filesystem::read_symlink(path, ignored) != use.directory;
}

bool has_data(const std::string& path, const VolumeUse& use) {
  if (!has_disk_file(path)) return has_directory(path, use);
  // A file that cannot be examined counts as data: it must not be replaced.
  struct stat file {};
  return ::stat(disk_file_of(path).c_str(), &file) == 0 ? file.st_size > 0 : errno != ENOENT;
}

// Where a volume of another claim with the same namespace and name has its data beside `path`. Empty if none has.
std::string earlier_volume_of(const std::string& path) {
  constexpr size_t kPrefix = std::string_view("pvc-").size() + 36;  // The claim's uid; "_NAMESPACE_NAME" follows.
  const std::string folder = folder_of_volume(path), own = path.substr(path.rfind('/') + 1);
  if (own.size() <= kPrefix) return "";
  for (const std::string& name : os::list_directory(folder).value_or(std::vector<std::string>())) {
    if (name.size() <= kPrefix || name.starts_with(own)) continue;
    const std::string other = name.substr(0, kPrefix) + own.substr(kPrefix);
    if (name == other || name == disk_file_of(other)) return folder + "/" + other;
  }
  return "";
}

std::string disk_file_fault(const std::string& path, const VolumeUse& use) {
  return has_disk_file(path) ? file_system_fault(use) : "";
}

Status unmount_volume(const std::string& path, const VolumeUse& use) {
  std::error_code ignored;
  if (has_disk_file(path) || std::filesystem::read_symlink(path, ignored) == use.directory) remove_volume_link(path);
  return unmount_below(use.directory);
}

// It has a file for each use of a manual volume, which says what that pod was given. Pods outlive the agent.
std::string identities_of(const VolumeUse& use) { return use.directory + ".given/"; }
std::string identity_file_of(const VolumeUse& use) { return identities_of(use) + use.pod_uid + "_" + use.name; }

void note_given(const VolumeUse& use, const std::string& identity) {
  const std::string boot = os::boot_id() + " ";
  if (!read_file(identity_file_of(use)).value_or(std::string()).starts_with(boot) &&
      os::make_dirs(identities_of(use), 0700))
    (void)os::write_file_atomic(identity_file_of(use), boot + identity, 0600);
}

// Whether any pod has another directory than the one that is there now.
bool was_directory_replaced(const std::string& directory, const VolumeUse& use) {
  struct stat st {};
  if (::stat(directory.c_str(), &st) != 0) return false;
  const std::string boot = os::boot_id() + " ";
  const std::string identity = std::to_string(st.st_dev) + " " + std::to_string(st.st_ino);
  note_given(use, identity);
  return std::ranges::any_of(list_directory(identities_of(use)), [&](const std::string& name) {
    const std::string given = read_file(identities_of(use) + name).value_or(std::string());
    return given.starts_with(boot) && given != boot + identity;
  });
}

}  // namespace

Result<ReadyVolume> LocalVolumes::set_up(const VolumeUse& use) {
  const std::string path = local_path_of(use);
  TRY(check_node(use.volume));
  TRY(fencing_.check_superseded(use));
  if (is_provisioned(use) && !is_block_device(path) && !use.block) return set_up_provisioned(path, use);
  Result<ReadyVolume> ready = set_up_manual(path, use);
  if (use.block) return ready;
  if (!ready && ready.error().is(Reason::kNotFound) && !is_block_device(path))
    mounts_.report_fault(use, path + " does not exist", "Is its disk mounted?");
  if (!ready) return ready;
  monitor_manual(is_block_device(path) || has_disk_file(path) ? use.directory : path, use);
  ready->again_after = kDataCheckInterval;
  return ready;
}

// A PersistentVolume that a user has written.
Result<ReadyVolume> LocalVolumes::set_up_manual(const std::string& path, const VolumeUse& use) {
  if (copies_.holds(volume_id(use)))
    return Error(Reason::kServiceUnavailable, "it is being copied by a backup or a snapshot");
  if (is_block_device(path)) return use_device(path, use, state_);
  if (use.block) return Error(Reason::kInvalid, "path " + in_quotes(path) + " is not a block device");
  if (!has_disk_file(path) && !has_directory(path, use))
    return Error(Reason::kNotFound,
                 "path " + in_quotes(path) + " does not exist, or is neither a directory nor a block device");
  if (!is_for_restore(use) && !is_for_backup(use)) TRY(check_not_half_restored(path));
  const bool mounted = is_mount_point(use.directory);
  if (mounted && !TRY(is_mounted_from(path, use))) {
    const std::string fault = path + " was replaced or unmounted";
    const std::string remedy = "Put it back, or copy out what its pods have written since, and delete them all";
    mounts_.report_fault(use, fault, remedy);
    return Error(Reason::kGone, fault + ". " + remedy);
  }
  if (!has_disk_file(path)) return use_directory(path, use);
  if (!mounted) TRY(mount_from_disk_file(path, use));
  note_given(use, "mount");
  return ReadyVolume{use.directory, true};
}

void LocalVolumes::monitor_manual(const std::string& directory, const VolumeUse& use) {
  // A file system that this node has mounted gets another device number each time.
  if (directory != use.directory && was_directory_replaced(directory, use))
    mounts_.report_fault(use, directory + " was replaced or unmounted",
                         "Put it back, or replace all pods that have it");
  else monitor_directory(directory, use);
}

// Only the host can repair its file system, so pods keep the volume.
void LocalVolumes::monitor_directory(const std::string& directory, const VolumeUse& use) {
  const std::string fault = directory_fault(directory, use);
  const bool only_reads =
      use.read_only || use.pod.contains("onlyReads") ||
      json::strings(json::find(use.claim, {"spec", "accessModes"})) == std::vector<std::string>{"ReadOnlyMany"};
  if (fault.empty()) mounts_.report_mounted(use);
  else if (!only_reads || fault != kReadOnlyFault)
    mounts_.report_fault(use, fault, "Repair the disk that has " + local_path_of(use));
}

// Does nothing unless the file system has failed, and can be checked now.
Status LocalVolumes::recover_disk_file(const std::string& path, const VolumeUse& use) {
  if (!has_disk_file(path) || is_for_backup(use)) return {};
  if (is_mount_point(use.directory)) {
    const std::string fault = file_system_fault(use);
    if (fault.empty()) return {};
    mounts_.report_fault(use, fault,
                         "The node restarts its pods to check it, once its disk is writable and has free space");
    if (copies_.holds(volume_id(use)) || !fencing_.can_recover(disk_file_of(path), use)) return {};
  }
  if (!mounts_.has_fault(use)) return {};
  in_use_.lock()->erase(path);
  remove_volume_link(path);
  return fencing_.release(disk_file_of(path), use);
}

Result<ReadyVolume> LocalVolumes::set_up_provisioned(const std::string& path, const VolumeUse& use) {
  if (is_disk_file_unfinished(disk_file_of(path))) TRY(unmount(use.directory));
  if (TRY(os::has_mount_at(use.directory)) && !TRY(is_mounted_from(path, use))) return guard_.detached(use, path);
  TRY(recover_disk_file(path, use));
  const bool mounted = TRY(os::has_mount_at(use.directory));
  bool has_it = false;
  if (auto in_use = in_use_.lock(); in_use->contains(path)) has_it = in_use->at(path).users.contains(user_of(use));
  const std::string fault = mounted ? disk_file_fault(path, use) : "";
  // No further pod gets it before its check. A backup may save what is readable.
  if (!fault.empty() && !is_for_backup(use) && !has_it) return Error(Reason::kGone, fault + ", and awaits a check");
  if (!has_it || !mounted) {
    TRY(guard_.check_restore(use, path));
    if (copies_.holds(volume_id(use)))
      return Error(Reason::kServiceUnavailable, "it is being copied by a backup or a snapshot");
    TRY(mount_provisioned(path, use));
  }
  // A container may have been starting while nothing was mounted.
  if (!mounted && mounts_.has_fault(use)) fencing_.kill_pods(use);
  if (!has_disk_file(path)) monitor_directory(use.directory, use);
  else if (fault.empty()) mounts_.report_mounted(use);
  const Result<bool> has_files = guard_.check_files(use, path, use.directory, mounted);
  if (!has_files) {
    if (!mounted) TRY(unmount_volume(path, use));
    return has_files.error();
  }
  auto in_use = in_use_.lock();
  InUse& volume = (*in_use)[path];
  if (volume.users.insert(user_of(use)).second) {
    volume.use = use;
    volume.interval = {};
    report_.refresh();
  }
  volume.interval =
      *has_files ? kDataCheckInterval : std::clamp(2 * volume.interval, kFirstDataCheck, kDataCheckInterval);
  return ReadyVolume{use.directory, true, volume.interval};
}

Status LocalVolumes::mount_provisioned(const std::string& path, const VolumeUse& use) {
  const bool creates = !has_data(path, use);
  if (creates) {
    // Data that is put back at `path` must not be moved through the link that a power cut has left there.
    if (std::error_code ignored; std::filesystem::read_symlink(path, ignored) == use.directory)
      remove_volume_link(path);
    // A PersistentVolume keeps its path when the data directory moves.
    const std::string storage = clean_path(storage_directory_of(options_));
    const bool has_moved = has_data(storage + path.substr(path.rfind('/')), use);
    // The data would be hidden once the disk is mounted. A claim that lacks its data first has to report that.
    const Status has_disk = os::check_fstab_mounts(folder_of_volume(path));
    if (is_for_restore(use)) TRY(has_disk);
    TRY(guard_.check_creation(use, path, has_moved ? storage : ""));
    TRY(has_disk);
    TRY(make(path, use));
    const bool has_source = json::find(use.volume, {"metadata", "annotations"}).contains(api::volume_snapshot::kSource);
    if (const std::string earlier = earlier_volume_of(path); !earlier.empty() && !is_for_restore(use) && !has_source)
      events_.record(event_subject("PersistentVolumeClaim", use.claim), "Warning", "EarlierVolumeExists",
                     "The claim has a new, empty volume. Node " + node_name_ +
                         " also has the volume of an earlier claim of this name, at " + earlier +
                         ". To use that data, write a PersistentVolume of the kind local with that path");
  }
  note_if_replicated(path, use);
  if (has_disk_file(path)) {
    TRY(mount_from_disk_file(path, use));
  } else {
    TRY(limit(path, use));
    if (!is_mount_point(use.directory))
      TRY(os::bind_mount(path, use.directory, /*recursive=*/false, os::BindPropagation::kBothWays));
    TRY(use_directory(path, use));
  }
  return creates ? guard_.created(use, path, use.directory) : Status();
}

Result<ReadyVolume> LocalVolumes::mount_from_disk_file(const std::string& path, const VolumeUse& use) {
  const int64_t bytes = TRY(disk_file_size_of(path, use));
  const Result<os::Fd> lock = lock_disk_file(disk_file_of(path));
  if (!lock)
    return lock.error().is(Reason::kServiceUnavailable) ? lock.error() : mounts_.report_failure(use, lock.error());
  if (const Status mounted = mounts_.mount(disk_file_of(path), bytes, use); !mounted)
    return mounts_.report_failure(use, mounted.error());
  remove_volume_link(path);
  std::error_code ignored;
  std::filesystem::create_symlink(use.directory, path, ignored);  // only people need it
  return ReadyVolume{use.directory, true};
}

// Whether what is mounted on the use's directory is still the data at `path`.
Result<bool> LocalVolumes::is_mounted_from(const std::string& path, const VolumeUse& use) {
  if (!has_data(path, use)) return false;
  std::error_code ignored;
  if (!has_disk_file(path)) return std::filesystem::equivalent(path, use.directory, ignored);
  struct stat file {};
  if (::stat(disk_file_of(path).c_str(), &file) != 0)
    return errno == ENOENT ? Result<bool>(false) : errno_error("examine " + disk_file_of(path), errno);
  if (auto in_use = in_use_.lock(); in_use->contains(path) && in_use->at(path).inode == file.st_ino) return true;
  if (!TRY(os::find_loop_device(disk_file_of(path)))) return false;
  if (auto in_use = in_use_.lock(); in_use->contains(path)) in_use->at(path).inode = file.st_ino;
  return true;
}

bool LocalVolumes::is_too_small(const VolumeUse& use) {
  if (use.read_only || is_for_backup(use) || !is_provisioned(use)) return false;
  const std::string path = local_path_of(use);
  if (!has_disk_file(path) || copies_.holds(volume_id(use)) || mounts_.has_fault(use)) return false;
  return is_disk_file_smaller(disk_file_of(path), disk_file_size_of(path, use).value_or(0));
}

Status LocalVolumes::expand(const VolumeUse& use, int64_t bytes) {
  const std::string path = local_path_of(use);
  if (is_block_device(path)) return fill_device(path, use, bytes);
  if (is_provisioned(use)) note_if_replicated(path, use);
  warn_of_room(path, use,
               bytes - api::Quantity::from_json(json::find(use.claim, {"status", "capacity", "storage"})).value());
  if (!has_disk_file(path)) return is_provisioned(use) ? limit(path, use) : Status();
  const int64_t size = TRY(disk_file_size_of(path, use));
  return grow_disk_file(disk_file_of(path), size, use);
}

Status LocalVolumes::tear_down(const VolumeUse& use, bool last) {
  if (last) mounts_.forget(use);
  (void)os::remove_tree(last ? clean_path(identities_of(use)) : identity_file_of(use));
  const std::string path = local_path_of(use);
  if (is_block_device(path)) return last ? unmount_volume(path, use) : Status();
  if (!is_provisioned(use)) {
    const bool is_in_the_way = !last && is_mount_point(use.directory) && list_directory(identities_of(use)).empty() &&
                               !is_mounted_from(path, use).value_or(true);
    return last || is_in_the_way ? unmount_volume(path, use) : Status();
  }
  const bool intact = is_mount_point(use.directory) && is_mounted_from(path, use).value_or(true);
  if (intact) (void)guard_.check_files(use, path, use.directory, true);
  report_.refresh();
  bool unused = true;
  if (auto in_use = in_use_.lock(); in_use->contains(path)) {
    in_use->at(path).users.erase(user_of(use));
    unused = in_use->at(path).users.empty();
    if (unused) in_use->erase(path);
  }
  // The pods that wait for a volume must not keep what was mounted in its place.
  return last || (unused && (!intact || !disk_file_fault(path, use).empty())) ? unmount_volume(path, use) : Status();
}

void LocalVolumes::stop() {
  const auto volumes = std::exchange(*in_use_.lock(), {});
  for (const auto& [path, volume] : volumes)
    if (is_mount_point(volume.use.directory) && is_mounted_from(path, volume.use).value_or(false))
      (void)guard_.check_files(volume.use, path, volume.use.directory, true);
}

Status LocalVolumes::erase(const Json& volume, const std::string& path) {
  const SwapRecords swaps(options_);
  TRY(swaps.check_deletion(volume));
  if (!exists(folder_of_volume(path)))
    return TRY(guard_.was_created_here(path))
               ? internal_error(folder_of_volume(path) + " is not there: is its disk mounted?")
               : Status();
  // The mount point of a missing disk is an empty directory, in which every removal succeeds.
  if (!exists(path) && !exists(disk_file_of(path))) TRY(os::check_fstab_mounts(folder_of_volume(path)));
  (void)os::limit_project(path, 0);
  TRY(remove_tree(path));
  TRY(remove_tree(path + ".new"));
  TRY(remove_disk_file(disk_file_of(path)));
  TRY(set_restore_stage(path, RestoreStage::kNone));
  TRY(os::sync_directory(folder_of_volume(path)));
  TRY(swaps.forget(volume));
  TRY(remove_temporary_images(storage_directory_of(options_), json::str(volume, {"metadata", "name"})));
  guard_.forget(path);
  state_.erase(state_keys::kReplicatedVolumes + path);
  return {};
}

// A pod that names its node has not been through the scheduler.
Status LocalVolumes::check_node(const Json& volume) const {
  if (const std::string node = api::local_path::node_of(volume); !node.empty())
    return node == node_name_ ? Status() : Error(Reason::kInvalid, "its data is on node " + in_quotes(node));
  const api::ObjectPtr self = mirror_.source(api::kNodes).get(node_name_);
  if (!self) return Error(Reason::kServiceUnavailable, "this node's labels are not known yet");
  if (api::matches_node_selector(json::find(volume, {"spec", "nodeAffinity", "required"}), self->json())) return {};
  return Error(Reason::kInvalid, "NodeAffinity check failed: no matching NodeSelectorTerms");
}

// It is copied also while no pod has it, and its PersistentVolume is not in the mirror (ops/replace/inventory.h).
void LocalVolumes::note_if_replicated(const std::string& path, const VolumeUse& use) {
  std::optional<std::string> text;
  if (json::str(use.volume, {"metadata", "annotations", api::estate::kReplicated}) == "true") {
    Json note;
    note["id"] = volume_id(use);
    note["namespace"] = json::str(use.claim, {"metadata", "namespace"});
    note["claim"] = json::str(use.claim, {"metadata", "name"});
    note["bytes"] = capacity_of(use).value();
    text = json::dump(note);
  }
  const auto noted = state_.get(state_keys::kReplicatedVolumes + path);
  if (noted == text || (!text && noted == "{}")) return;
  state_.put(state_keys::kReplicatedVolumes + path, text.value_or("{}"));  // without a note its copies would go on
}

Status LocalVolumes::make(const std::string& path, const VolumeUse& use) {
  // A link to a directory that is gone, or a disk file without contents.
  remove_volume_link(path);
  TRY(remove_disk_file(disk_file_of(path)));
  const std::string folder = folder_of_volume(path);
  TRY(make_directories(folder_of_volume(folder), 0755));
  TRY(make_directories(folder, 0700));
  const bool quotas = os::has_project_quotas(folder);
  // A volume whose loss was accepted is empty, whatever it was once filled from.
  const bool is_new = TRY(guard_.is_new(use, path));
  const auto fill = [&](const std::string& root) { return is_new ? fill_from_snapshot(use, root) : Status(); };
  if (!quotas && check_disk_files()) {
    const int64_t bytes = TRY(disk_file_size_of(path, use));
    TRY(make_disk_file(disk_file_of(path), bytes, use, [&] { return fill(use.directory); }));
  } else {
    const std::string fresh = path + ".new";
    TRY(remove_tree(fresh));
    TRY(make_directories(fresh, 0777));
    if (quotas) TRY(os::begin_project(fresh));
    if (Status filled = fill(fresh); !filled) {
      TRY(remove_tree(fresh));
      return filled;
    }
    TRY(os::rename_file(fresh, path));
    TRY(os::sync_directory(folder));
  }
  warn_of_room(path, use, capacity_of(use).value());
  return {};
}

Status LocalVolumes::limit(const std::string& path, const VolumeUse& use) {
  if (os::has_project_quotas(path))
    if (Status set = os::limit_project(path, capacity_of(use).value()); set || !set.error().is(Reason::kNotFound))
      return set;
  const Status files = check_disk_files();
  events_.record(event_subject("PersistentVolumeClaim", use.claim), "Warning", "SizeNotEnforced",
                 "The volume can fill the disk of node " + node_name_ + ": " + path +
                     " is a directory without a project quota" +
                     (files ? "" : ", and no file system can be made in a file: " + files.error().message));
  return {};
}

void LocalVolumes::warn_of_room(const std::string& path, const VolumeUse& use, int64_t more_bytes) {
  const auto space = space_beside(path);
  if (!is_provisioned(use) || !space || static_cast<int64_t>(space->available) >= more_bytes) return;
  events_.record(event_subject("PersistentVolumeClaim", use.claim), "Warning", "VolumeExceedsDisk",
                 "Node " + node_name_ + " has " + std::to_string(space->available >> 20) + "Mi free in " +
                     folder_of_volume(path) + ": its disk will be full before this volume reaches " +
                     capacity_of(use).to_string());
}

}  // namespace skerry::agent
