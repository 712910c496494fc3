#include "agent/volumes/local.h"

#include <sys/stat.h>

#include <filesystem>

#include "agent/files.h"
#include "agent/volumes/disk_file.h"
#include "agent/volumes/mounting.h"
#include "agent/volumes/uses.h"
#include "api/estate.h"
#include "api/local_path.h"
#include "api/node_affinity.h"
#include "base/strings.h"
#include "os/project_quota.h"

namespace skerry::agent {
namespace {

std::string local_path_of(const VolumeUse& use) { return clean_path("/" + json::str(use.source, "path")); }
std::string folder_of_volume(const std::string& path) { return clean_path(path + "/.."); }
std::string disk_file_of(const std::string& path) { return path + ".img"; }
std::string note_of_made(const std::string& path) { return "volume-made" + path; }
bool is_provisioned(const VolumeUse& use) { return !api::local_path::node_of(use.volume).empty(); }

// Also for a PersistentVolume that was written by hand, for data that has outlived its own.
bool has_disk_file(const std::string& path) {
  return path.substr(path.rfind('/')).starts_with("/pvc-") && exists(disk_file_of(path));
}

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

}  // namespace

Result<ReadyVolume> LocalVolumes::set_up(const VolumeUse& use) {
  const std::string path = local_path_of(use);
  TRY(check_node(use.volume));
  if (copies_.holds(volume_id(use))) return Error(Reason::kServiceUnavailable, "it is being copied by a backup");
  if (is_provisioned(use) && !has_disk_file(path) && !exists(path)) TRY(make(path, use));
  if (is_provisioned(use)) note_if_replicated(path, use);
  if (is_block_device(path)) return use_device(path, use);
  if (use.block) return Error(Reason::kInvalid, "path " + in_quotes(path) + " is no block device");
  std::error_code ignored;
  if (has_disk_file(path)) {
    const int64_t bytes = TRY(disk_file_size_of(path, use));
    TRY(mount_disk_file(disk_file_of(path), bytes, use));
    remove_volume_link(path);
    std::filesystem::create_symlink(use.directory, path, ignored);  // only people need it
    return ReadyVolume{use.directory, true};
  }
  // The link may have outlived its disk file.
  if (!std::filesystem::is_directory(path, ignored) || std::filesystem::read_symlink(path, ignored) == use.directory)
    return Error(Reason::kNotFound,
                 "path " + in_quotes(path) + " does not exist, or is neither a directory nor a block device");
  if (is_provisioned(use)) TRY(limit(path, use));
  return use_directory(path, use);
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
  if (!last) return {};
  if (const std::string path = local_path_of(use); has_disk_file(path)) remove_volume_link(path);
  return unmount(use.directory);
}

Status LocalVolumes::erase(const std::string& path) {
  if (!exists(folder_of_volume(path)))
    return mirror_.load_note(note_of_made(path))
               ? internal_error(folder_of_volume(path) + " is not there: is its disk mounted?")
               : Status();
  (void)os::limit_project(path, 0);
  TRY(remove_tree(path));
  TRY(remove_disk_file(disk_file_of(path)));
  TRY(os::sync_directory(folder_of_volume(path)));
  mirror_.save_note(note_of_made(path), std::nullopt);
  mirror_.save_note(api::estate::kVolumeNotes + path, std::nullopt);
  return {};
}

// A pod that names its node has not been through the scheduler.
Status LocalVolumes::check_node(const Json& volume) const {
  if (const std::string node = api::local_path::node_of(volume); !node.empty())
    return node == node_name_ ? Status() : Error(Reason::kInvalid, "its data lies on node " + in_quotes(node));
  const api::ObjectPtr self = mirror_.source(api::kNodes).get(node_name_);
  if (!self) return Error(Reason::kServiceUnavailable, "this node's labels are not known yet");
  if (api::matches_node_selector(json::find(volume, {"spec", "nodeAffinity", "required"}), self->json())) return {};
  return Error(Reason::kInvalid, "NodeAffinity check failed: no matching NodeSelectorTerms");
}

// It is copied also while no pod has it, and its PersistentVolume is not in the mirror (estate/inventory.h).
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
  const auto noted = mirror_.load_note(api::estate::kVolumeNotes + path);
  if (noted == text || (!text && noted == "{}")) return;
  mirror_.save_note(api::estate::kVolumeNotes + path, text.value_or("{}"));  // without a note its copies would go on
  const api::ObjectPtr self = mirror_.source(api::kNodes).get(node_name_);
  if (text && self && json::str(self->json(), {"metadata", "annotations", api::estate::kEnabled}).empty())
    events_.record(event_subject("PersistentVolumeClaim", use.claim), "Warning", "NotReplicated",
                   "The volume has no copy until `skerry swap enable` is run for node " + node_name_);
}

Status LocalVolumes::make(const std::string& path, const VolumeUse& use) {
  // An empty volume in place of one whose disk is missing would pass for a database without rows.
  if (mirror_.load_note(note_of_made(path)))
    return Error(Reason::kNotFound, "the data that was at " + path +
                                        " is not there: is its disk mounted? To begin anew, delete the claim");
  const std::string folder = folder_of_volume(path);
  TRY(make_directories(folder_of_volume(folder), 0755));
  TRY(make_directories(folder, 0700));
  const bool quotas = os::has_project_quotas(folder);
  if (!quotas && check_disk_files()) {
    const int64_t bytes = TRY(disk_file_size_of(path, use));
    TRY(make_disk_file(disk_file_of(path), bytes, use));
  } else {
    const std::string fresh = path + ".new";
    TRY(remove_tree(fresh));
    TRY(make_directories(fresh, 0777));
    if (quotas) TRY(os::begin_project(fresh));
    TRY(os::rename_file(fresh, path));
    TRY(os::sync_directory(folder));
  }
  mirror_.save_note(note_of_made(path), "yes");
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
                     folder_of_volume(path) + ": its disk is full before this volume of " +
                     capacity_of(use).to_string() + " is");
}

}  // namespace skerry::agent
