#include "kube/api/volume_recovery.h"

#include "kube/api/local_path.h"
#include "kube/api/pod.h"
#include "kube/api/replication_reports.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_generation.h"
#include "kube/api/volume_inventory.h"

namespace skerry::api::volume_data {

const Json& unavailability(const Json& claim) {
  if (const Json& newer = find_condition(claim, volume_generation::kSuperseded); !newer.is_null()) return newer;
  const Json &data = find_condition(claim, kUnavailable), &file_system = find_condition(claim, kFileSystemFailed);
  if (data.is_null() && file_system.is_null()) return find_condition(claim, volume_inventory::kMissing);
  const std::string reason = json::str(data, "reason");
  const bool says_less = reason.empty() || reason == kBeingRestored || reason == kRestoreIncomplete;
  return says_less && !file_system.is_null() ? file_system : data;
}

bool is_unavailable(const Json& claim) { return json::str(unavailability(claim), "status") == "True"; }

bool has_file_system_fault(const Json& claim) {
  const std::string reason = json::str(unavailability(claim), "reason");
  return reason == kFileSystemError || reason == kMountFailed;
}

bool needs_fresh_volume(const Json& claim) {
  if (json::str(claim, {"status", "phase"}) == "Lost") return true;
  const std::string reason = json::str(unavailability(claim), "reason");
  if (reason == volume_generation::kSuperseded) return false;
  if (volume_inventory::may_be_on_peers(claim)) return true;
  // Nothing is left of such a local-path volume, so its node creates it again.
  if (reason == kLost) return !json::find(claim, {"metadata", "annotations"}).contains(local_path::kData);
  if (reason == kNodeMissing || reason == kMountFailed) return true;
  return reason != replication::kUnconfirmed && condition_is_true(claim, replication::kDataDamaged);
}

Status check_state_is_known(const Json& claim) {
  const Json& condition = unavailability(claim);
  const std::string reason = json::str(condition, "reason");
  // During a restore, only its own mount can end the error.
  const bool awaits_check = reason == kFileSystemError && !is_being_restored(claim) && !needs_fresh_volume(claim);
  if (!awaits_check && reason != replication::kUnconfirmed && reason != volume_generation::kSuperseded) return {};
  return Error(Reason::kServiceUnavailable, "the data of claim " + json::str(claim, {"metadata", "name"}) +
                                                " may be intact: " + json::str(condition, "message"));
}

std::string preserving_mark(const Json& claim, const std::string& id) {
  return id + "/" + json::str(claim, {"spec", "volumeName"});
}

std::string preserved_volume(const Json& claim) {
  const std::string mark = json::str(claim, {"metadata", "annotations", kRestoring});
  const size_t slash = mark.find('/');
  return slash == std::string::npos ? "" : mark.substr(slash + 1);
}

bool awaits_swap(const Json& claim) {
  const std::string volume = preserved_volume(claim);
  return !volume.empty() && volume == json::str(claim, {"spec", "volumeName"});
}

bool is_staging_claim(const Json& claim) {
  return !json::str(claim, {"metadata", "annotations", kStagingFor}).empty() &&
         json::str(claim, {"metadata", "name"}).starts_with(staging_claim_name(""));
}

std::string staging_claim_name(const std::string& claim_uid) { return "restore-" + claim_uid; }

}  // namespace skerry::api::volume_data
