#include "kube/api/storage.h"

#include <algorithm>
#include <tuple>

#include "kube/api/corev1.h"
#include "kube/api/pod_traits.h"
#include "lib/base/strings.h"

namespace skerry::api::storage {
namespace {

constexpr const char* kOlderClass = "volume.beta.kubernetes.io/storage-class";

const Json& annotations_of(const Json& object) { return json::find(object, {"metadata", "annotations"}); }

Terms terms_of(const Json& object, const Json& amounts) {
  const Json& spec = json::find(object, "spec");
  std::vector<std::string> modes = json::strings(json::find(spec, "accessModes"));
  std::sort(modes.begin(), modes.end());
  modes.erase(std::unique(modes.begin(), modes.end()), modes.end());
  return {.storage_class = json::str(annotations_of(object), kOlderClass, json::str(spec, "storageClassName")),
          .attributes_class = json::str(spec, "volumeAttributesClassName"),
          .access_modes = std::move(modes),
          .size = Quantity::from_json(json::find(amounts, "storage")),
          .block = json::str(spec, "volumeMode") == "Block"};
}

std::string claim_key_in(const Json& volume) {
  const Json& claim = json::find(volume, {"spec", "claimRef"});
  return claim.is_null() ? "" : json::str(claim, "namespace") + "/" + json::str(claim, "name");
}

std::string unmet(const Volume& volume, const Terms& asked, bool in_any_class) {
  const Terms& has = volume.terms;
  if (volume.meta().deleting) return "the volume is marked for deletion " + in_quotes(volume.meta().name);
  if (has.size < asked.size) return "requested PV is too small";
  if (!in_any_class && has.storage_class != asked.storage_class) return "storageClassName does not match";
  if (has.attributes_class != asked.attributes_class) return "volumeAttributesClassName does not match";
  if (has.block != asked.block) return "incompatible volumeMode";
  const auto &offered = has.access_modes, &wanted = asked.access_modes;
  return std::includes(offered.begin(), offered.end(), wanted.begin(), wanted.end()) ? "" : "incompatible accessMode";
}

}  // namespace

Claim::Claim(ObjectPtr claim) : object(std::move(claim)), key(object->key()) {
  const Json value = object->json();
  const Json &spec = json::find(value, "spec"), &annotations = annotations_of(value);
  terms = terms_of(value, json::find(spec, {"resources", "requests"}));
  if (const Json& given = json::find(spec, "selector"); !given.is_null())
    selector = LabelSelector::from_json(given).value_or(LabelSelector::from_map(nullptr));
  volume = json::str(spec, "volumeName");
  selected_node = json::str(annotations, kSelectedNode);
  phase = json::str(value, {"status", "phase"});
  names_class = json::find(spec, "storageClassName").is_string() || annotations.contains(kOlderClass);
  completed = annotations.contains(kBindCompleted);
}

Volume::Volume(ObjectPtr volume) : object(std::move(volume)) {
  const Json value = object->json();
  const Json& spec = json::find(value, "spec");
  terms = terms_of(value, json::find(spec, "capacity"));
  claim = claim_key_in(value);
  claim_uid = json::str(spec, {"claimRef", "uid"});
  phase = json::str(value, {"status", "phase"});
  reclaim_policy = json::str(spec, "persistentVolumeReclaimPolicy");
  provisioned_by = json::str(annotations_of(value), kProvisionedBy);
  csi_driver = json::str(spec, {"csi", "driver"});
  csi_handle = json::str(spec, {"csi", "volumeHandle"});
  nodes = json::find(spec, {"nodeAffinity", "required"});
  bound_by_controller = annotations_of(value).contains(kBoundByController);
}

Class::Class(const Object& storage_class) {
  const Json value = storage_class.json();
  provisioner = json::str(value, "provisioner");
  waits_for_pod = json::str(value, "volumeBindingMode") == "WaitForFirstConsumer";
  topologies = json::list_of(value, "allowedTopologies");
}

std::string mismatch(const Volume& volume, const Claim& claim) { return unmet(volume, claim.terms, false); }

std::vector<const Volume*> volumes_for(const Claim& claim, std::span<const Volume> volumes) {
  std::vector<const Volume*> found;
  for (const Volume& volume : volumes) {
    if (volume.is_for(claim) && unmet(volume, claim.terms, true).empty()) return {&volume};
    if (volume.claim.empty() && volume.phase == "Available" && mismatch(volume, claim).empty() &&
        claim.selector.matches(volume.meta().labels))
      found.push_back(&volume);
  }
  const auto rank = [](const Volume* v) {
    return std::tuple(v->terms.access_modes.size(), v->terms.size.value(), std::string_view(v->meta().name));
  };
  std::sort(found.begin(), found.end(), [&](auto* a, auto* b) { return rank(a) < rank(b); });
  return found;
}

Json given_to(const Volume& volume, const Claim& claim) {
  Json value = volume.object->json();
  const Meta& to = claim.meta();
  value["spec"]["claimRef"] = {{"apiVersion", "v1"}, {"kind", "PersistentVolumeClaim"},
                               {"namespace", to.ns}, {"name", to.name},
                               {"uid", to.uid},      {"resourceVersion", std::to_string(to.revision)}};
  if (!volume.is_for(claim)) value["metadata"]["annotations"][kBoundByController] = "yes";
  return value;
}

std::vector<std::string> claim_of_volume(const Object& volume) {
  const std::string key = claim_key_in(volume.json());
  return {key.empty() ? kFree : key};
}

std::vector<PodClaim> claims_of_pod(const Object& pod) {
  if (is_known_to_lack(pod, PodTrait::kVolumeClaims)) return {};
  std::vector<PodClaim> claims;
  for (const auto& volume : corev1::Pod(pod).spec().volumes()) {
    const std::string name = volume.name();
    if (const auto source = volume.persistent_volume_claim()) claims.push_back({name, source.claim_name(), false});
    else if (volume.ephemeral()) claims.push_back({name, pod.meta().name + "-" + name, true});
  }
  return claims;
}

std::vector<std::string> claim_keys_of_pod(const Object& pod) {
  std::vector<std::string> keys;
  for (const PodClaim& claim : claims_of_pod(pod)) keys.push_back(make_key(pod.meta().ns, claim.name));
  return keys;
}

std::string not_made_for(const Meta& pod, const Meta& claim) {
  if (const OwnerReference* owner = claim.controller(); owner && owner->uid == pod.uid) return "";
  return "PVC " + make_key(claim.ns, claim.name) + " was not created for pod " + make_key(pod.ns, pod.name) +
         " (pod is not owner)";
}

}  // namespace skerry::api::storage
