#include "node/volumes/mount_guard.h"

#include <utility>

#include "kube/api/local_path.h"
#include "kube/api/node_storage.h"
#include "kube/api/pod.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_recovery.h"
#include "lib/base/shutdown.h"
#include "lib/os/if_present.h"
#include "lib/os/mounts.h"
#include "node/common/files.h"
#include "node/volumes/directories.h"
#include "node/volumes/disk_file.h"
#include "node/volumes/image_copy.h"
#include "node/volumes/uses.h"

namespace skerry::agent {
namespace {

namespace volume_data = api::volume_data;

// A fault that returns this often has not been repaired.
constexpr size_t kMostRecentFaults = 4;
constexpr std::chrono::minutes kRecentFaultAge{5};

// It follows the number in kRepair.
constexpr const char* kWithoutCopy = "-without-copy";

std::optional<WallTime> mount_failed_since(const Json& claim) {
  return condition_since(claim, volume_data::kFileSystemFailed, volume_data::kMountFailed);
}

// The value of kRepair, or an empty string if that does not refer to the present failure.
std::string repair_request(const Json& claim) {
  const auto since = mount_failed_since(claim);
  const std::string value = json::str(claim, {"metadata", "annotations", volume_data::kRepair});
  return since && (value == occurrence_token(*since) || value == occurrence_token(*since) + kWithoutCopy) ? value : "";
}

std::string repair_command(const Json& claim, const std::string& request) {
  const api::Meta meta = api::parse_meta(claim);
  return "`kubectl annotate --overwrite -n " + meta.ns + " pvc " + meta.name + " " + volume_data::kRepair + "=" +
         request + "`";
}

}  // namespace

MountGuard::MountGuard(const AgentOptions& options, Mirror& mirror, client::EventRecorder& events,
                       client::Client& uplink, Executor& uplink_work)
    : node_name_(options.node_name),
      storage_directory_(storage_directory_of(options)),
      synchronous_directory_(synchronous_directory_of(options)),
      mirror_(mirror),
      events_(events),
      clock_(uplink_work.clock()),
      conditions_(uplink, uplink_work) {}

Status MountGuard::mount(const std::string& file, int64_t bytes, const VolumeUse& use) {
  if (TRY(os::has_mount_at(use.directory))) return {};
  if (const std::string copy = copy_path(use, "resize-" + std::to_string(bytes)); exists(copy))
    events_.record(event_subject("PersistentVolumeClaim", use.claim), "Warning", "ResizeInterrupted",
                   "Node " + node_name_ + " has a copy of the volume from before an interrupted resize in " + copy);
  auto& [outage, faults] = history_of(use);
  std::erase_if(faults, [&](MonoTime time) { return clock_.mono() - time > kRecentFaultAge; });
  if (const std::string request = repair_request(current_claim(use)); !outage.was_forced && !request.empty()) {
    TRY(force_repair(file, use, request));
    outage.was_forced = true;
    faults.clear();
  } else if (faults.size() > kMostRecentFaults) {
    return internal_error("its file system fails again after each check");
  } else if (outage.has_fault) {
    TRY(repair_disk_file(file, Repair::kSafe));
  } else if (outage.failures == 1) {
    (void)repair_disk_file(file, Repair::kSafe);  // The cause may be another, so the mount decides.
  }
  TRY(grows_offline(file, bytes) ? grow_and_mount(file, bytes, use) : mount_disk_file(file, bytes, use));
  if (outage.has_fault || outage.was_forced)
    events_.record(event_subject("PersistentVolumeClaim", use.claim), "Warning", "FileSystemRecovered",
                   "Node " + node_name_ + " has mounted the volume again" +
                       (outage.was_forced ? ". The repair may have deleted files, or moved them to lost+found" : ""));
  return {};
}

std::string MountGuard::copy_path(const VolumeUse& use, const std::string& suffix) const {
  return storage_directory_ + kImageCopyDirectory + json::str(use.volume, {"metadata", "name"}) + "-" + suffix + ".img";
}

Status MountGuard::save_copy(const std::string& file, const VolumeUse& use, const std::string& copy) const {
  const std::string volume = json::str(use.volume, {"metadata", "name"});
  const std::string stored = use.kind == kSynchronousKind ? synchronous_directory_ + "/" + volume + "/data.img" : file;
  return copy_image(file, stored, copy);
}

// The copy of an attempt that was interrupted stays. Without a copy, the volume keeps its size.
Status MountGuard::grow_and_mount(const std::string& file, int64_t bytes, const VolumeUse& use) {
  const std::string request = "resize-" + std::to_string(bytes), copy = copy_path(use, request);
  const client::ObjectReference claim = event_subject("PersistentVolumeClaim", use.claim);
  if (json::str(current_claim(use), {"metadata", "annotations", volume_data::kRepair}) == request + kWithoutCopy)
    return mount_disk_file(file, bytes, use);
  const bool was_interrupted = TRY(os::is_present(copy));
  if (const Status copied = save_copy(file, use, copy); !copied) {
    events_.record(claim, "Warning", "FileSystemResizeFailed",
                   "Node " + node_name_ + " cannot copy the volume before it runs resize2fs: " +
                       copied.error().message + ". To do without a copy, run " +
                       repair_command(use.claim, request + kWithoutCopy) + ", and replace the pods");
    return mount_disk_file(file, 0, use);
  }
  TRY(mount_disk_file(file, bytes, use));
  return was_interrupted ? Status() : os::remove_file(copy);
}

Status MountGuard::force_repair(const std::string& file, const VolumeUse& use, const std::string& request) {
  if (request.ends_with(kWithoutCopy)) return repair_disk_file(file, Repair::kForced);
  const std::string copy = copy_path(use, request);
  const client::ObjectReference claim = event_subject("PersistentVolumeClaim", use.claim);
  if (const Status copied = save_copy(file, use, copy); !copied) {
    const std::string message =
        "Node " + node_name_ + " cannot copy the volume before its repair: " + copied.error().message +
        ". To repair it without a copy, run " + repair_command(use.claim, request + kWithoutCopy);
    events_.record(claim, "Warning", "RepairPostponed", message);
    return internal_error(message);
  }
  events_.record(claim, "Warning", "CopiedBeforeRepair",
                 "Node " + node_name_ + " keeps the volume as it was before the repair in " + copy +
                     " until you delete that file");
  return repair_disk_file(file, Repair::kForced);
}

void MountGuard::report_fault(const VolumeUse& use, const std::string& fault, const std::string& remedy) {
  History& history = history_of(use);
  if (!std::exchange(history.outage.has_fault, true)) history.faults.push_back(clock_.mono());
  report(use, true_condition(volume_data::kFileSystemFailed, volume_data::kFileSystemError, clock_.now(),
                             fault + " on node " + node_name_ + ". " + remedy));
}

// The remedies come before the cause, because a hub shows only the start of a message.
Error MountGuard::report_failure(const VolumeUse& use, const Error& cause) {
  Outage& outage = history_of(use).outage;
  if (is_shutting_down() || ++outage.failures == 1) return internal_error(cause.message);
  const api::Meta claim = api::parse_meta(use.claim);
  if (outage.condition.is_null()) {
    const WallTime since = mount_failed_since(current_claim(use)).value_or(clock_.now());
    outage.condition = true_condition(volume_data::kFileSystemFailed, volume_data::kMountFailed, since,
                                      "it cannot be mounted. If it is damaged, run `skerry backup restore`, or allow a "
                                      "repair that may delete files: " +
                                          repair_command(use.claim, occurrence_token(since)) + ". On node " +
                                          node_name_ + ": " + api::node_storage::printable_cause(cause.message));
  }
  // The image of a local-path volume has been put back.
  if (const Json current = current_claim(use);
      use.kind != kSynchronousKind && condition_since(current, volume_data::kUnavailable, volume_data::kLost))
    conditions_.report(current, volume_data::kUnavailable, Json());
  report(use, outage.condition);
  return {Reason::kGone,
          "claim " + claim.name + " cannot be mounted: " + api::node_storage::printable_cause(cause.message)};
}

void MountGuard::report_mounted(const VolumeUse& use) {
  history_of(use).outage = {};
  const Json claim = current_claim(use);
  // A restore that has found the volume unusable has made no backup of it, and so must not write to it.
  const bool awaits_swap = volume_data::is_being_restored(claim) && !is_for_restore(use);
  // The path of a manual volume is another disk on each node.
  const bool is_same_data = use.kind == kSynchronousKind || !api::local_path::node_of(use.volume).empty() ||
                            api::node_storage::has_reported_fault(node_name_, claim);
  if (api::condition_is_true(claim, volume_data::kFileSystemFailed) && !awaits_swap && is_same_data)
    conditions_.report(claim, volume_data::kFileSystemFailed, Json());
  else conditions_.withdraw(use.claim, volume_data::kFileSystemFailed);
}

// Null if the claim has another volume by now.
Json MountGuard::current_claim(const VolumeUse& use) const {
  const api::Meta meta = api::parse_meta(use.claim);
  const auto mirrored = mirror_.lookup({api::kPersistentVolumeClaims, meta.ns, meta.name});
  const Json claim = mirrored ? (*mirrored)->json() : use.claim;
  return json::str(claim, {"spec", "volumeName"}) == json::str(use.volume, {"metadata", "name"}) ? claim : Json();
}

void MountGuard::report(const VolumeUse& use, const Json& condition) {
  const Json claim = current_claim(use);
  const std::string reason = json::str(condition, "reason");
  // Another node's report of the same kind stays, or two nodes would overwrite each other without end.
  if (claim.is_null() || json::str(api::find_condition(claim, volume_data::kFileSystemFailed), "reason") == reason)
    return;
  conditions_.report(claim, volume_data::kFileSystemFailed, condition);
  events_.record(event_subject("PersistentVolumeClaim", claim), "Warning", reason, json::str(condition, "message"));
}

}  // namespace skerry::agent
