#include "control/controllers/storage/returning_volume.h"

#include "control/controllers/storage/local_path_plan.h"
#include "control/controllers/storage/synchronous_volume.h"
#include "kube/api/local_path.h"
#include "kube/api/replication_reports.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_generation.h"
#include "kube/api/volume_recovery.h"
#include "lib/base/strings.h"

namespace skerry::controllers {

Result<Json> rebuilt_volume(const std::string& name, const Json& claim, const Json& storage_class, const Json& node,
                            const std::vector<api::volume_generation::SavedVolume>& reports, WallTime now) {
  constexpr std::string_view kPrefix = "pvc-";
  if (!name.starts_with(kPrefix) || !is_dns_label(name))
    return Error(Reason::kInvalid, in_quotes(name) + " is not the name of a provisioned volume");
  const std::string uid = json::str(claim, {"metadata", "uid"}), origin_uid = name.substr(kPrefix.size());
  Json origin = claim;  // The claim for which it was provisioned.
  origin["metadata"]["uid"] = origin_uid;
  if (origin_uid != uid) origin["metadata"]["name"] = api::volume_data::staging_claim_name(uid);
  const std::string provisioner = json::str(storage_class, "provisioner"), host = json::str(node, {"metadata", "name"});
  Json volume;
  if (provisioner == api::local_path::kProvisioner) {
    volume = TRY(local_path_volume(origin, storage_class, node));
    volume["metadata"]["annotations"][state_annotation(api::volume_data::State::kCreated)] = "true";
  } else if (provisioner == api::replication::kDriver) {
    volume = TRY(synchronous_volume(origin, storage_class, host, {}, {}));
    // The copies answer with the true record, as after any restore of the datastore (restored_record.h).
    api::replication::Record record{.version = 1, .formatted = true, .copies = {{.node = host}}};
    for (const auto& saved : reports)
      if (saved.name == name && record.find(saved.node) == nullptr &&
          record.copies.size() < api::replication::kMostCopiesInRecord)
        record.copies.push_back({.node = saved.node});
    api::replication::set_record(volume, record);
    api::replication::set_restore(volume, std::to_string(now.time_since_epoch() / seconds(1)));
  } else {
    return Error(Reason::kInvalid, "the provisioner of the claim's StorageClass is not built in");
  }
  return returning_volume(std::move(volume), claim);
}

Result<Json> returning_volume(Json volume, const Json& claim) {
  const api::Meta meta = api::parse_meta(claim);
  Json& reference = volume["spec"]["claimRef"];
  const std::string owner = json::str(reference, "name");
  if (json::str(reference, "namespace") != meta.ns ||
      (owner != meta.name && owner != api::volume_data::staging_claim_name(meta.uid)))
    return Error(Reason::kInvalid, "the volume belongs to another claim");
  reference["name"] = meta.name;
  reference["uid"] = std::string(api::volume_generation::kReturnsTo) + meta.uid;
  volume["spec"]["persistentVolumeReclaimPolicy"] = "Retain";
  return volume;
}

}  // namespace skerry::controllers
