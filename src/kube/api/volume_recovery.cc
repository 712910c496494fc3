#include "kube/api/volume_recovery.h"

#include "kube/api/local_path.h"
#include "kube/api/pod.h"
#include "kube/api/replication_reports.h"
#include "kube/api/volume_data.h"

namespace skerry::api::volume_data {

bool has_file_system_fault(const Json& claim) {
  const std::string reason = json::str(find_condition(claim, kUnavailable), "reason");
  return reason == kFileSystemError || reason == kMountFailed;
}

bool needs_fresh_volume(const Json& claim) {
  if (json::str(claim, {"status", "phase"}) == "Lost") return true;
  const std::string reason = json::str(find_condition(claim, kUnavailable), "reason");
  // Nothing is left of such a local-path volume, so its node creates it again.
  if (reason == kLost) return !json::find(claim, {"metadata", "annotations"}).contains(local_path::kData);
  if (reason == kNodeMissing || reason == kMountFailed) return true;
  return reason != replication::kUnconfirmed && condition_is_true(claim, replication::kDataDamaged);
}

Status check_state_is_known(const Json& claim) {
  const Json& condition = find_condition(claim, kUnavailable);
  const std::string reason = json::str(condition, "reason");
  // During a restore, only its own mount can end the error.
  const bool awaits_check = reason == kFileSystemError && !is_being_restored(claim) && !needs_fresh_volume(claim);
  if (!awaits_check && reason != replication::kUnconfirmed) return {};
  return Error(Reason::kServiceUnavailable, "the data of claim " + json::str(claim, {"metadata", "name"}) +
                                                " may be intact: " + json::str(condition, "message"));
}

std::string restore_mark(const Json& claim, const std::string& id) {
  return needs_fresh_volume(claim) ? id + "/" + json::str(claim, {"spec", "volumeName"}) : id;
}

bool has_recovered_during_restore(const Json& claim) {
  const std::string mark = json::str(claim, {"metadata", "annotations", kRestoring});
  return mark.ends_with("/" + json::str(claim, {"spec", "volumeName"})) && !needs_fresh_volume(claim);
}

}  // namespace skerry::api::volume_data
