// PersistentVolumeClaims, also as templates.
#include "kube/api/validate/pod_rules.h"
#include "kube/api/volume_data.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

constexpr std::string_view kStorageClassAnnotation = "volume.beta.kubernetes.io/storage-class";

void check_data_source(const Spot& source) {
  if (!source) return;
  source.need_all("name kind");
  if (const Spot group = source["apiGroup"]; !group.empty()) group.check(dns_subdomain_problem);
  else if (!source["kind"].is("PersistentVolumeClaim"))
    source["kind"].told_at(source).invalid("must be 'PersistentVolumeClaim' when referencing the default apiGroup");
  if (!source["namespace"].empty()) source["namespace"].check(dns_label_problem);
}

void check_data_sources(const Spot& spec) {
  const Spot older = spec["dataSource"], newer = spec["dataSourceRef"];
  check_data_source(older);
  check_data_source(newer);
  if (!older || !newer) return;
  if (!newer["namespace"].empty())
    return older.told_at(spec).invalid("may not be specified when dataSourceRef.namespace is specified");
  for (const char* key : {"apiGroup", "kind", "name"})
    if (older[key].json() != newer[key].json()) return older.told_at(spec).invalid("must match dataSourceRef");
}

// The spec without what may still change in the claim `was`.
Json fixed_part_of_claim(const Spot& claim, const Spot& was, bool gets_class) {
  Json spec = json::object_or_empty(claim["spec"].json());
  // Unlike in Kubernetes, a restore can give a claim another volume (control/controllers/storage/volume_swap.h).
  const bool is_swapped = was["status.phase"].is("Lost") && volume_data::is_being_restored(was.json());
  if (was["spec.volumeName"].empty() || is_swapped) spec.erase("volumeName");
  if (gets_class) spec.erase("storageClassName");
  if (was["status.phase"].is("Bound"))
    spec["resources"]["requests"]["storage"] = spec["volumeAttributesClassName"] = nullptr;
  // An earlier release stored whichever of the two it was given.
  if (!was["spec.dataSource"] != !was["spec.dataSourceRef"])
    spec.erase(was["spec.dataSource"] ? "dataSourceRef" : "dataSource");
  return spec;
}

void check_claim_update(const Spot& claim, const Spot& was) {
  const Spot annotations = claim["metadata.annotations"], had = was["metadata.annotations"];
  const Spot noted = annotations.member(kStorageClassAnnotation), was_noted = had.member(kStorageClassAnnotation);
  const Spot named = claim["spec.storageClassName"];
  const bool gets_class = named && !was["spec.storageClassName"] && (!was_noted || was_noted.text() == named.text());
  if (noted.text() != was_noted.text() && (noted || !gets_class))
    noted.invalid_text(noted.text(), "field is immutable");
  if (fixed_part_of_claim(claim, was, gets_class) != fixed_part_of_claim(was, was, gets_class))
    claim["spec"].forbidden(
        "spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims");
  const Spot size = claim["spec.resources.requests.storage"];
  if (size.amount() < was["spec.resources.requests.storage"].amount() &&
      size.amount() <= was["status.capacity.storage"].amount())
    size.forbidden("field can not be less than status.capacity");
  claim["spec.volumeMode"].told_at(claim["volumeMode"]).immutable(was["spec.volumeMode"]);
  const Spot attributes = claim["spec.volumeAttributesClassName"];
  if (attributes.empty() && attributes.json() != was["spec.volumeAttributesClassName"].json() &&
      was["status.currentVolumeAttributesClassName"])
    attributes.forbidden(std::string("update to ") + (attributes ? "empty string" : "nil") +
                         " is forbidden when status.currentVolumeAttributesClassName is not nil");
}

bool check_allocated_name(const Spot& map, std::string_view name) {
  if (!map.check(qualified_name_problem, name)) return false;
  if (name == "storage" || (name.find('/') != name.npos && name.find("kubernetes.io/") == name.npos)) return true;
  map.errors().not_supported(map.path(), name, {"storage"});
  return false;
}

void check_claim_status(const Spot& claim) {
  constexpr const char* kSteps =
      "ControllerResizeInProgress ControllerResizeInfeasible NodeResizeInProgress NodeResizeInfeasible "
      "NodeResizePending";
  const Spot amounts = claim["status.allocatedResources"], steps = claim["status.allocatedResourceStatuses"];
  for (const Spot& amount : claim["status.capacity"]) check_stored_amount(amount);
  for (const Spot& amount : amounts)
    if (check_allocated_name(amounts, amount.name())) check_stored_amount(amount);
  for (const Spot& step : steps) {
    check_allocated_name(steps, step.name());
    if (!step.is(kSteps)) steps.errors().not_supported(steps.path(), step.name(), split(kSteps, ' '));
  }
}

}  // namespace

void check_stored_amount(const Spot& amount) {
  if (amount.amount().negative())
    amount.errors().invalid(amount.path(), amount.amount().value(), "must be a valid resource quantity");
}

void check_access_modes(const Spot& modes) {
  bool alone = false, shared = false;
  for (const Spot& mode : modes) {
    mode.told_at(modes).one_of("ReadOnlyMany ReadWriteMany ReadWriteOnce ReadWriteOncePod");
    alone |= mode.is("ReadWriteOncePod");
    shared |= mode.is("ReadOnlyMany ReadWriteMany ReadWriteOnce");
  }
  if (alone && shared) modes.forbidden("may not use ReadWriteOncePod with other access modes");
}

void check_claim_spec(const Spot& spec) {
  spec["accessModes"].need("at least 1 access mode is required");
  check_access_modes(spec["accessModes"]);
  spec["selector"].apply(validate_label_selector);
  const Spot resources = spec["resources"], size = resources["requests.storage"].told_at(resources.key("storage"));
  if (size.need() && size.amount() <= Quantity()) size.invalid("must be greater than zero");
  for (const Spot& amounts : {resources["requests"], resources["limits"]})
    warn_of_fractional_bytes(amounts.key("storage"));
  for (const char* key : {"storageClassName", "volumeAttributesClassName"})
    if (!spec[key].empty()) spec[key].check(dns_subdomain_problem);
  spec["volumeMode"].one_of("Block Filesystem");
  check_data_sources(spec);
}

void validate_claim(FieldErrors& errors, const Json& object, const Json* old) {
  const Spot claim(errors, "", object);
  warn_of_class_annotation(claim["metadata.annotations"]);
  tell_new_faults(errors, object, old, [](const Spot& any) { check_claim_spec(any["spec"]); });
  if (old != nullptr) check_claim_update(claim, Spot(errors, "", *old));
}

void validate_claim_status(FieldErrors& errors, const Json& object, const Json& old) {
  tell_new_faults(errors, object, &old, check_claim_status);
}

void warn_of_class_annotation(const Spot& annotations) {
  if (const Spot annotation = annotations.key(kStorageClassAnnotation))
    annotation.warn("deprecated since v1.8; use \"storageClassName\" attribute instead");
}

}  // namespace skerry::api
