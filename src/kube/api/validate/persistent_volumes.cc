// PersistentVolumes, also as the part of a VolumeAttachment.
#include "kube/api/validate/pod_rules.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

void check_any_volume_spec(const Spot& spec, const Spot& name) {
  spec["accessModes"].need();
  check_access_modes(spec["accessModes"]);
  check_volume_source(spec, name, true);
  const Spot attributes = spec["volumeAttributesClassName"];
  if (!attributes) return;
  if (attributes.need("an empty string is disallowed")) attributes.check(dns_subdomain_problem);
  spec["csi"].need("has to be specified when using volumeAttributesClassName");
}

void check_volume_capacity(const Spot& capacity) {
  capacity.need();
  if (!capacity["storage"] || capacity.size() > 1)
    capacity.errors().not_supported(capacity.path(), capacity.json(), {"storage"});
  for (const Spot& amount : capacity) {
    check_stored_amount(amount);
    if (amount.amount() <= Quantity()) amount.invalid("must be greater than zero");
  }
}

bool takes_mount_options(const Spot& spec) {
  for (const Spot& entry : spec)
    if (is_among(entry.name(),
                 "gcePersistentDisk awsElasticBlockStore glusterfs nfs rbd quobyte iscsi cinder cephfs azureFile "
                 "vsphereVolume azureDisk photonPersistentDisk"))
      return true;
  return false;
}

void check_persistent_volume(const Spot& volume) {
  const Spot spec = volume["spec"], policy = spec["persistentVolumeReclaimPolicy"],
             nodes = spec["nodeAffinity.required"];
  check_any_volume_spec(spec, volume["metadata.name"]);
  check_volume_capacity(spec["capacity"]);
  policy.one_of("Delete Recycle Retain");
  if (policy.is("Recycle")) {
    if (clean_path(spec["hostPath.path"].text()) == "/")
      policy.forbidden("may not be 'recycle' for a hostPath mount of '/'");
    policy.warn(
        "The Recycle reclaim policy is deprecated. Instead, the recommended approach is to use dynamic provisioning.");
  }
  if (nodes) check_node_selector(nodes, true);
  else if (spec["nodeAffinity"]) nodes.required("must specify required node constraints");
  spec["storageClassName"].allow(dns_subdomain_problem);
  spec["volumeMode"].one_of("Block Filesystem");
  warn_of_class_annotation(volume["metadata.annotations"]);
  if (!takes_mount_options(spec))
    volume["metadata.annotations"].forbid_all("volume.beta.kubernetes.io/mount-options",
                                              "may not specify mount options for this volume type");
}

Json fixed_source(const Spot& spec, const Spot& old) {
  Json source;
  for (const Spot& entry : spec)
    if (entry.json().is_object() && !is_among(entry.name(), "capacity claimRef nodeAffinity"))
      source[std::string(entry.name())] = entry.json();
  if (spec["csi"] && !old["csi.controllerExpandSecretRef"]) source["csi"].erase("controllerExpandSecretRef");
  return source;
}

// The same, but that labels may have got their newer names.
bool is_same_affinity(const Spot& now, const Spot& old) {
  if (now.name() == "key" && now.text() == newer_node_label(old.text())) return true;
  if (now.size() == 0 || now.size() != old.size()) return now.json() == old.json();
  for (const Spot& part : now)
    if (!is_same_affinity(part, now.json().is_array() ? old.at(part.position()) : old.key(part.name()))) return false;
  return true;
}

}  // namespace

void check_inline_volume(const Spot& spec) {
  check_any_volume_spec(spec, spec["name"]);
  spec.forbid_all("claimRef capacity nodeAffinity storageClassName",
                  "may not be specified in the context of inline volumes");
  spec["csi"].need("has to be specified in the context of inline volumes");
  if (const Spot policy = spec["persistentVolumeReclaimPolicy"]; policy && !policy.is("Retain"))
    policy.forbidden("may only be Retain in the context of inline volumes");
  if (const Spot mode = spec["volumeMode"]; mode && !mode.is("Filesystem"))
    mode.forbidden("may not specify volumeMode other than Filesystem in the context of inline volumes");
}

void validate_persistent_volume(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_persistent_volume);
  if (old == nullptr) return;
  const Spot spec(errors, "", json::find(object, "spec")), was(errors, "", json::find(*old, "spec"));
  if (fixed_source(spec, was) != fixed_source(was, was))
    errors.forbidden("spec.persistentvolumesource", "spec.persistentvolumesource is immutable after creation");
  spec["volumeMode"].immutable(was["volumeMode"]);
  if (was["nodeAffinity"] && !is_same_affinity(spec["nodeAffinity"], was["nodeAffinity"]))
    spec["nodeAffinity"].invalid("field is immutable, except for updating from beta label to GA");
  if (was["volumeAttributesClassName"] && !spec["volumeAttributesClassName"])
    errors.forbidden("spec.volumeAttributesClassName", "update from non-nil value to nil is forbidden");
}

}  // namespace skerry::api
