#include "kube/api/volume_recovery.h"

#include "kube/api/local_path.h"
#include "kube/api/pod.h"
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
  return !reason.empty() && reason != kBeingRestored && reason != kRestoreIncomplete;
}

}  // namespace skerry::api::volume_data
