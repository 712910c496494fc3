#include "node/volumes/swap_records.h"

#include "kube/api/pod.h"
#include "kube/api/replication_reports.h"
#include "kube/api/volume_recovery.h"
#include "lib/os/files.h"
#include "node/common/files.h"
#include "node/volumes/directories.h"

namespace skerry::agent {
namespace {

namespace volume_generation = api::volume_generation;
using volume_generation::generation_of;
using volume_generation::returns_to;

Json read_saved_volume(const std::string& file) {
  return json::parse_json(os::read_file(file).value_or(std::string())).value_or(Json());
}

std::string bound_claim_uid(const Json& volume) { return json::str(volume, {"spec", "claimRef", "uid"}); }

// What `kubectl apply` needs to bring the volume back.
Json returning_manifest(const Json& volume) {
  Json manifest = {{"apiVersion", "v1"}, {"kind", "PersistentVolume"}, {"spec", json::find(volume, "spec")}};
  for (const char* key : {"name", "labels", "annotations", "finalizers"})
    if (const Json& value = json::find(volume, {"metadata", key}); !value.is_null()) manifest["metadata"][key] = value;
  Json& annotations = manifest["metadata"]["annotations"];
  for (const char* key :
       {api::volume_data::kReplacedBy, api::replication::kReports, "kubectl.kubernetes.io/last-applied-configuration"})
    annotations.erase(key);
  // Its record may be out of date by then, like one in a snapshot.
  if (api::replication::is_synchronous(volume))
    annotations[api::replication::kRestored] = std::to_string(generation_of(volume));
  manifest["spec"]["persistentVolumeReclaimPolicy"] = "Retain";
  manifest["spec"]["claimRef"]["uid"] = std::string(volume_generation::kReturnsTo) + bound_claim_uid(volume);
  return manifest;
}

}  // namespace

SwapRecords::SwapRecords(const AgentOptions& options)
    : directory_(storage_directory_of(options) + volume_generation::kDirectory) {}

std::string SwapRecords::file_of(const Json& volume) const {
  return directory_ + json::str(volume, {"metadata", "name"}) + ".json";
}

std::vector<volume_generation::SavedVolume> SwapRecords::list() const {
  std::vector<volume_generation::SavedVolume> saved;
  for (const std::string& name : list_directory(directory_))
    if (const Json volume = read_saved_volume(directory_ + name); file_of(volume) == directory_ + name)
      saved.push_back({json::str(volume, {"metadata", "name"}), returns_to(volume), generation_of(volume)});
  return saved;
}

Status SwapRecords::save(const Json& volume) const {
  const std::string claim = bound_claim_uid(volume);
  const bool is_released = claim.empty() || !returns_to(volume).empty() ||
                           claim == json::str(volume, {"metadata", "annotations", api::volume_data::kReplacedBy});
  if (generation_of(volume) == 0 || is_released) return {};
  const Json before = read_saved_volume(file_of(volume)), manifest = returning_manifest(volume);
  if (before == manifest || generation_of(before) > generation_of(volume)) return {};
  TRY(os::make_dirs(directory_, 0700));
  const Status written = os::write_file_atomic(file_of(volume), json::dump(manifest), 0600);
  // A full disk must not stop the pods of a volume whose swap is recorded.
  if (generation_of(before) == generation_of(volume)) return {};
  return written ? os::sync_directory(directory_ + "..") : written;
}

Status SwapRecords::admit(const Json& volume, const Json& claim) const {
  if (const Json& shown = api::find_condition(claim, volume_generation::kSuperseded); !shown.is_null())
    return Error(Reason::kGone, json::str(shown, "message"));
  const auto saved = list();
  if (const auto* newer = volume_generation::successor_of(volume, saved))
    return Error(Reason::kGone, "the newer volume " + newer->name + " has replaced it. Follow the claim's condition " +
                                    volume_generation::kSuperseded + ", or create the pod again if it has none");
  TRY(check_owner(volume));
  return save(volume);
}

Status SwapRecords::check_owner(const Json& volume) const {
  const Json saved = read_saved_volume(file_of(volume));
  const std::string staging = api::volume_data::staging_claim_name(returns_to(saved));
  if (saved.is_null() || json::str(volume, {"spec", "claimRef", "name"}) != staging) return {};
  return Error(Reason::kGone, "claim " + json::str(saved, {"spec", "claimRef", "name"}) +
                                  " had this volume before the datastore was restored, as " + file_of(volume) +
                                  " shows");
}

Status SwapRecords::check_deletion(const Json& volume) const {
  // A synchronous volume's record still orders the deletion after the volume has returned.
  if (exists(file_of(volume)) && !api::local_path::is_to_be_deleted(volume))
    return Error(Reason::kConflict, "the volume is retained");
  return check_owner(volume);
}

Status SwapRecords::forget(const Json& volume) const { return os::remove_file(file_of(volume)); }

}  // namespace skerry::agent
