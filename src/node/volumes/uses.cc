#include "node/volumes/uses.h"

#include "kube/api/pod_mounts.h"
#include "kube/api/replication.h"
#include "kube/api/saving_holder.h"
#include "kube/api/storage.h"
#include "kube/api/volume_copy.h"
#include "kube/api/volume_data.h"
#include "kube/auth/certificates.h"
#include "lib/base/strings.h"

namespace skerry::agent {
namespace {

// Of a PersistentVolume's spec, or a pod's volume.
std::string source_kind(const Json& holder) {
  for (const auto& [key, value] : json::object_or_empty(holder).items())
    if (value.is_object() && key != "capacity" && key != "claimRef" && key != "nodeAffinity") return key;
  return "";
}

Json pod_for_drivers(const Json& pod) {
  Json part;
  for (const char* key : {"name", "namespace", "uid"}) part["metadata"][key] = json::find(pod, {"metadata", key});
  for (const char* key : {"serviceAccountName", "securityContext"}) part["spec"][key] = json::find(pod, {"spec", key});
  if (!holding_container(pod)) return part;
  part["holder"] = true;
  if (json::find(pod, {"metadata", "annotations"}).contains(api::volume_copy::kSavesOnly))
    part[api::volume_copy::kSavesOnly] = true;
  if (json::find(pod, {"metadata", "annotations"}).contains(api::volume_data::kRestoring)) part["restores"] = true;
  return part;
}

// Adds "claim" and "volume" to the record.
Status follow_claim(const api::Meta& pod, const std::string& name, bool ephemeral, const Lookup& lookup, Json& record) {
  const api::storage::Claim claim(TRY(lookup({api::kPersistentVolumeClaims, pod.ns, name})));
  if (const std::string why = ephemeral ? api::storage::not_made_for(pod, claim.meta()) : ""; !why.empty())
    return Error(Reason::kInvalid, why);
  if (claim.phase != "Bound" || claim.volume.empty()) return Error(Reason::kServiceUnavailable, "PVC is not bound");
  const api::storage::Volume volume(TRY(lookup({api::kPersistentVolumes, "", claim.volume})));
  // Anybody can write a volume's name into a claim.
  if (volume.claim_uid != claim.meta().uid)
    return Error(Reason::kInvalid, "PV " + claim.volume + " is not bound to this claim");
  record["claim"] = claim.object->json();
  record["volume"] = volume.object->json();
  return {};
}

Status check_volume_mode(const Json& pod, const VolumeUse& use) {
  const std::string wrong = use.block ? "volumeMounts" : "volumeDevices";
  for (const char* list : {"initContainers", "containers", "ephemeralContainers"})
    for (const Json& container : json::list_of(json::find(pod, "spec"), list))
      for (const Json& entry : json::list_of(container, wrong))
        if (json::str(entry, "name") == use.name)
          return Error(Reason::kInvalid, "volume " + use.name + " has volumeMode " +
                                             (use.block ? "Block" : "Filesystem") + ", but is specified in " + wrong);
  return {};
}

}  // namespace

Result<VolumeUse> use_of(const Json& pod, const Json& volume, const Lookup& lookup) {
  const std::string name = json::str(volume, "name");
  std::string kind = source_kind(volume);
  Json source = json::find(volume, kind);
  Json record = {{"name", name}, {"pod", pod_for_drivers(pod)}, {"readOnly", json::boolean(source, "readOnly")}};
  if (const bool ephemeral = kind == "ephemeral"; ephemeral || kind == "persistentVolumeClaim") {
    const api::Meta meta = api::parse_meta(pod);
    const std::string claim = ephemeral ? meta.name + "-" + name : json::str(source, "claimName");
    if (Status found = follow_claim(meta, claim, ephemeral, lookup, record); !found)
      return Error(found.error().reason,
                   "error processing PVC " + meta.ns + "/" + claim + ": " + found.error().message);
    kind = source_kind(record["volume"]["spec"]);
    source = json::find(record, {"volume", "spec", kind});
    if (api::replication::is_synchronous(record["volume"])) kind = kSynchronousKind;
  }
  if (kind == "local" && !api::has_writable_mount(json::find(pod, "spec"), name)) record["pod"]["onlyReads"] = true;
  record["kind"] = kind;
  record["source"] = std::move(source);
  VolumeUse use = use_from(record);
  TRY(check_volume_mode(pod, use));
  return use;
}

// Admission may have put others beside it.
const Json* holding_container(const Json& pod) {
  for (const Json& container : json::list_of(json::find(pod, "spec"), "containers"))
    if (join(json::strings(json::find(container, "command")), " ") == api::volume_copy::kHolder) return &container;
  return nullptr;
}

bool has_volume_on_server(const Json& pod, const Lookup& lookup) {
  for (const Json& volume : json::list_of(json::find(pod, "spec"), "volumes")) {
    std::string kind = source_kind(volume);
    if (kind == "ephemeral" || kind == "persistentVolumeClaim")
      if (const auto use = use_of(pod, volume, lookup)) kind = use->kind;
    if (kind == "nfs" || kind == "iscsi") return true;
  }
  return false;
}

std::string volume_id(const VolumeUse& use) {
  if (use.volume.is_null()) return use.pod_uid + "_" + use.name;
  if (use.kind != "csi") return json::str(use.volume, {"metadata", "uid"});
  // Several PersistentVolumes may name the same one, by a handle of any form.
  return auth::sha256_hex(json::str(use.source, "driver") + "^" + json::str(use.source, "volumeHandle"));
}

api::Quantity capacity_of(const VolumeUse& use) {
  return api::Quantity::from_json(json::find(use.volume, {"spec", "capacity", "storage"}));
}

bool has_to_grow(const VolumeUse& use) {
  const Json& told = json::find(use.claim, {"status", "capacity", "storage"});
  return !use.read_only && !told.is_null() && capacity_of(use) > api::Quantity::from_json(told);
}

Json record_of(const VolumeUse& use) {
  return {{"name", use.name},     {"kind", use.kind},   {"source", use.source},     {"pod", use.pod},
          {"volume", use.volume}, {"claim", use.claim}, {"readOnly", use.read_only}};
}

VolumeUse use_from(const Json& record) {
  const Json& group = json::find(record, {"pod", "spec", "securityContext", "fsGroup"});
  return {.pod_uid = json::str(record, {"pod", "metadata", "uid"}),
          .name = json::str(record, "name"),
          .kind = json::str(record, "kind"),
          .source = json::find(record, "source"),
          .pod = json::find(record, "pod"),
          .volume = json::find(record, "volume"),
          .claim = json::find(record, "claim"),
          .read_only = json::boolean(record, "readOnly") || json::boolean(record, {"source", "readOnly"}),
          .block = json::str(record, {"volume", "spec", "volumeMode"}) == "Block",
          .mount_options = json::strings(json::find(record, {"volume", "spec", "mountOptions"})),
          .fs_group = group.is_number_integer() ? std::optional(group.get<int64_t>()) : std::nullopt};
}

client::ObjectReference event_subject(const char* kind, const Json& object) {
  const api::Meta meta = api::parse_meta(object);
  return {"v1", kind, meta.ns, meta.name, meta.uid, "", ""};
}

}  // namespace skerry::agent
