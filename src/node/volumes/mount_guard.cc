#include "node/volumes/mount_guard.h"

#include <utility>

#include "kube/api/pod.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_recovery.h"
#include "lib/base/shutdown.h"
#include "node/common/files.h"
#include "node/volumes/disk_file.h"
#include "node/volumes/uses.h"

namespace skerry::agent {
namespace {

namespace volume_data = api::volume_data;

// A fault that returns this often has not been repaired.
constexpr size_t kMostRecentFaults = 4;
constexpr std::chrono::minutes kRecentFaultAge{5};

std::optional<WallTime> mount_failed_since(const Json& claim) {
  const Json& condition = api::find_condition(claim, volume_data::kUnavailable);
  if (json::str(condition, "reason") != volume_data::kMountFailed) return std::nullopt;
  return parse_rfc3339(json::str(condition, "lastTransitionTime"));
}

std::string repair_token(WallTime since) { return std::to_string(since.time_since_epoch() / seconds(1)); }

bool asks_for_repair(const Json& claim) {
  const auto since = mount_failed_since(claim);
  return since && json::str(claim, {"metadata", "annotations", volume_data::kRepair}) == repair_token(*since);
}

Json fault_condition(const char* reason, WallTime since, const std::string& message) {
  return {{"type", volume_data::kUnavailable},
          {"status", "True"},
          {"reason", reason},
          {"lastTransitionTime", format_rfc3339(since)},
          {"message", message}};
}

}  // namespace

std::string mount_failure_text(const Error& cause) {
  constexpr size_t kLongestCause = 500;
  std::string text = cause.message.substr(0, kLongestCause);
  for (char& c : text)
    if (c < ' ' || c > '~') c = ' ';
  return text;
}

MountGuard::MountGuard(std::string node_name, Mirror& mirror, client::EventRecorder& events, client::Client& uplink,
                       Executor& uplink_work)
    : node_name_(std::move(node_name)),
      mirror_(mirror),
      events_(events),
      clock_(uplink_work.clock()),
      conditions_(uplink, uplink_work) {}

Status MountGuard::mount(const std::string& file, int64_t bytes, const VolumeUse& use) {
  if (is_mount_point(use.directory)) return {};
  auto& [outage, faults] = history_of(use);
  std::erase_if(faults, [&](MonoTime time) { return clock_.mono() - time > kRecentFaultAge; });
  if (!outage.was_forced && asks_for_repair(current_claim(use))) {
    TRY(repair_disk_file(file, Repair::kForced));
    outage.was_forced = true;
    faults.clear();
  } else if (faults.size() > kMostRecentFaults) {
    return internal_error("its file system fails again after each check");
  } else if (outage.has_fault) {
    TRY(repair_disk_file(file, Repair::kSafe));
  } else if (outage.failures == 1) {
    (void)repair_disk_file(file, Repair::kSafe);  // The cause may be another, so the mount decides.
  }
  TRY(mount_disk_file(file, bytes, use));
  if (outage.has_fault || outage.was_forced)
    events_.record(event_subject("PersistentVolumeClaim", use.claim), "Warning", "FileSystemRecovered",
                   "Node " + node_name_ + " has mounted the volume again" +
                       (outage.was_forced ? ". The repair may have deleted files, or moved them to lost+found" : ""));
  return {};
}

void MountGuard::report_fault(const VolumeUse& use, const std::string& fault) {
  History& history = history_of(use);
  if (std::exchange(history.outage.has_fault, true)) return;
  history.faults.push_back(clock_.mono());
  const api::Meta pod = api::parse_meta(use.pod);
  const std::string remedy = use.kind == kSynchronousKind ? "Node " + node_name_ + " stops its pods to check it"
                                                          : "Run `kubectl delete pod -n " + pod.ns + " " + pod.name +
                                                                "`, and delete any other pod that has it. Node " +
                                                                node_name_ + " checks it when the next pod starts";
  report(use, fault_condition(volume_data::kFileSystemError, clock_.now(), fault + ". " + remedy));
}

// The remedies come before the cause, because a hub shows only the start of a message.
Error MountGuard::report_failure(const VolumeUse& use, const Error& cause) {
  Outage& outage = history_of(use).outage;
  if (is_shutting_down() || ++outage.failures == 1) return internal_error(cause.message);
  const api::Meta claim = api::parse_meta(use.claim);
  if (outage.condition.is_null()) {
    const WallTime since = mount_failed_since(current_claim(use)).value_or(clock_.now());
    outage.condition = fault_condition(
        volume_data::kMountFailed, since,
        "it cannot be mounted. If it is damaged, run `skerry backup restore`, or allow a repair that may delete files: "
        "`kubectl annotate --overwrite -n " +
            claim.ns + " pvc " + claim.name + " " + volume_data::kRepair + "=" + repair_token(since) + "`. On node " +
            node_name_ + ": " + mount_failure_text(cause));
  }
  report(use, outage.condition);
  return {Reason::kGone, "claim " + claim.name + " cannot be mounted: " + mount_failure_text(cause)};
}

void MountGuard::report_mounted(const VolumeUse& use) {
  history_of(use).outage = {};
  const Json claim = current_claim(use);
  // A restore that has found the volume unusable has made no backup of it, and so must not write to it.
  const bool awaits_swap = volume_data::is_being_restored(claim) && !is_for_restore(use);
  if (volume_data::has_file_system_fault(claim) && !awaits_swap)
    conditions_.report(claim, volume_data::kUnavailable, Json());
  else conditions_.withdraw(use.claim, volume_data::kUnavailable);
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
  if (claim.is_null() || json::str(api::find_condition(claim, volume_data::kUnavailable), "reason") == reason) return;
  conditions_.report(claim, volume_data::kUnavailable, condition);
  events_.record(event_subject("PersistentVolumeClaim", claim), "Warning", reason, json::str(condition, "message"));
}

}  // namespace skerry::agent
