#include "api/kinds.h"
#include "api/quantity.h"
#include "api/validate/pod_parts.h"
#include "api/validate_names.h"

namespace skerry::api {

void validate_storage_class(FieldErrors& errors, const Json& object, const Json* old) {
  if (json::str(object, "provisioner").empty()) errors.required("provisioner");
  validate_choice(errors, "reclaimPolicy", json::find(object, "reclaimPolicy"), {"Delete", "Retain"}, false);
  validate_choice(errors, "volumeBindingMode", json::find(object, "volumeBindingMode"),
                  {"Immediate", "WaitForFirstConsumer"}, true);
  if (old == nullptr) return;
  for (const char* key : {"parameters", "provisioner", "reclaimPolicy", "volumeBindingMode"})
    if (json::find(object, key) != json::find(*old, key))
      errors.forbidden(key, "updates to " + std::string(key) + " are forbidden.");
}

namespace {
const std::vector<std::string_view> kAccessModes = {"ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce",
                                                    "ReadWriteOncePod"};
}

void validate_claim(FieldErrors& errors, const Json& object, const Json* old) {
  const Json& spec = json::find(object, "spec");
  validate_claim_spec(errors, "spec", spec);
  if (old == nullptr) return;
  Json now = spec, before = json::find(*old, "spec");
  auto thaw = [](Json& s) {
    if (!s.is_object()) return;
    for (const char* key : {"volumeName", "volumeAttributesClassName", "storageClassName"}) s.erase(key);
    if (auto r = s.find("resources"); r != s.end() && r->is_object()) r->erase("requests");
  };
  thaw(now);
  thaw(before);
  std::string class_before = json::str(*old, {"spec", "storageClassName"});
  if (now != before || (!class_before.empty() && class_before != json::str(spec, "storageClassName")))
    errors.forbidden(
        "spec",
        "spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims");
}

void validate_persistent_volume(FieldErrors& errors, const Json& object, const Json*) {
  const Json& spec = json::find(object, "spec");
  if (list_of(spec, "accessModes").empty()) errors.required("spec.accessModes");
  for (const auto& mode : list_of(spec, "accessModes"))
    validate_choice(errors, "spec.accessModes", mode, kAccessModes, true);
  if (json::find(spec, {"capacity", "storage"}).is_null())
    errors.not_supported("spec.capacity", json::object_or_empty(json::find(spec, "capacity")), {"storage"});
  validate_choice(errors, "spec.persistentVolumeReclaimPolicy", json::find(spec, "persistentVolumeReclaimPolicy"),
                  {"Delete", "Recycle", "Retain"}, false);
}

void validate_claim_spec(FieldErrors& errors, std::string_view path, const Json& spec) {
  const Json& modes = list_of(spec, "accessModes");
  if (modes.empty()) errors.required(child(path, "accessModes"), "at least 1 access mode is required");
  for (const auto& mode : modes) validate_choice(errors, child(path, "accessModes"), mode, kAccessModes, true);
  const Json& storage = json::find(spec, {"resources", "requests", "storage"});
  if (storage.is_null()) errors.required(child(path, "resources[storage]"));
  else if (Quantity::from_json(storage) <= Quantity())
    errors.invalid(child(path, "resources[storage]"), storage, "must be greater than zero");
  validate_label_selector(errors, child(path, "selector"), json::find(spec, "selector"));
}

}  // namespace skerry::api
