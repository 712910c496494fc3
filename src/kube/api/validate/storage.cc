// The kinds of storage.k8s.io.
#include "kube/api/validate/pod_rules.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

void check_provisioner(const Spot& name) {
  if (name.need()) name.check(qualified_name_problem, to_lower(name.text()));
}

void check_map_bytes(const Spot& map) {
  constexpr size_t kMost = 256 * 1024;
  size_t bytes = 0;
  for (const Spot& entry : map) bytes += entry.name().size() + entry.text().size();
  if (bytes > kMost) map.errors().too_long(map.path(), kMost);
}

void check_class_parameters(const Spot& parameters) {
  if (parameters.size() > 512) return parameters.errors().too_long(parameters.path(), 512);
  if (parameters.key("")) parameters.invalid_text("", "field can not be empty.");
  check_map_bytes(parameters);
}

void forbid_class_updates(FieldErrors& errors, const Json& object, const Json& old) {
  for (const char* key : {"parameters", "provisioner", "driverName", "reclaimPolicy"})
    if (json::find(object, key) != json::find(old, key))
      errors.forbidden(key, std::string("updates to ") + key + " are forbidden.");
}

// Returns what the term asks, in a form that no order changes.
std::string check_topology_term(const Spot& expressions) {
  Json asked;
  Texts keys;
  for (const Spot& expression : expressions) {
    const Spot key = expression["key"];
    Texts values;
    expression["values"].need();
    for (const Spot& value : expression["values"]) value.unique(values);
    key.check(qualified_name_problem);
    key.unique(keys);
    key.warn(node_label_advice(key.text()));
    Json& listed = asked[key.text()];
    for (std::string_view value : values) listed.push_back(value);
  }
  return json::dump(asked);
}

void check_storage_class(const Spot& object) {
  check_provisioner(object["provisioner"]);
  check_class_parameters(object["parameters"]);
  if (!object["reclaimPolicy"].empty()) object["reclaimPolicy"].one_of("Delete Retain");
  object["volumeBindingMode"].one_of("Immediate WaitForFirstConsumer");
  std::set<std::string> terms;
  for (const Spot& term : object["allowedTopologies"]) {
    const Spot expressions = term["matchLabelExpressions"];
    if (expressions.empty() || !terms.insert(check_topology_term(expressions)).second) expressions.duplicate("");
  }
}

void check_attributes_class(const Spot& object) {
  check_provisioner(object["driverName"]);
  object["parameters"].need("must contain at least one key/value pair");
  check_class_parameters(object["parameters"]);
}

void check_csi_driver(const Spot& object) {
  const Spot spec = object["spec"], modes = spec["volumeLifecycleModes"], tokens = spec["tokenRequests"];
  spec["fsGroupPolicy"].one_of("File None ReadWriteOnceWithFSType");
  for (const Spot& mode : modes) mode.told_at(modes).one_of("Persistent Ephemeral");
  Texts audiences;
  for (const Spot& token : tokens) {
    token["audience"].unique(audiences);
    check_token_lifetime(token["expirationSeconds"]);
  }
  if (const Spot period = spec["nodeAllocatableUpdatePeriodSeconds"]; period && period.number() < 10)
    period.invalid("must be greater than or equal to 10 seconds");
  if (const Spot hidden = spec["serviceAccountTokenInSecrets"]; hidden && tokens.empty())
    hidden.invalid("serviceAccountTokenInSecrets is set but no tokenRequests are specified");
}

void check_csi_node(const Spot& object) {
  Texts names;
  for (const Spot& driver : object["spec.drivers"]) {
    check_driver_name(driver["name"]);
    driver["name"].unique(names);
    if (const Spot id = driver["nodeID"]; id.need() && id.text().size() > 256)
      id.invalid("must be 256 characters or less");
    driver["allocatable.count"].not_negative();
    Texts keys;
    for (const Spot& listed : driver["topologyKeys"]) {
      const Spot key = listed.told_at(driver);
      key.need();
      key.unique(keys);
      key.check(qualified_name_problem);
    }
  }
}

void check_storage_capacity(const Spot& object) {
  const Spot nodes = object["nodeTopology"], labels = nodes["matchLabels"];
  nodes.apply(validate_label_selector);
  object["storageClassName"].check(dns_subdomain_problem);
  object["capacity"].not_negative();
  for (const Spot& label : labels) labels.member(label.name()).warn(node_label_advice(label.name()));
  for (const Spot& expression : nodes["matchExpressions"]) warn_of_node_label(expression["key"]);
}

void check_attachment(const Spot& object) {
  constexpr const char* kOne = "must specify exactly one of inlineVolumeSpec and persistentVolumeName";
  const Spot source = object["spec.source"], name = source["persistentVolumeName"];
  object["spec.attacher"].need();
  if (source.size() > 1) source.forbidden(kOne);
  else if (name) name.need("must specify non empty persistentVolumeName");
  else if (source.need(kOne)) check_inline_volume(source["inlineVolumeSpec"]);
  object["spec.nodeName"].check(dns_subdomain_problem);
}

}  // namespace

void validate_storage_class(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_storage_class);
  if (old == nullptr) return;
  forbid_class_updates(errors, object, *old);
  validate_immutable(errors, "volumeBindingMode", json::find(object, "volumeBindingMode"),
                     json::find(*old, "volumeBindingMode"));
}

void validate_attributes_class(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_attributes_class);
  if (old != nullptr) forbid_class_updates(errors, object, *old);
}

void validate_csi_driver(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_csi_driver);
  if (old == nullptr) return;
  const Spot now(errors, "", object), was(errors, "", *old);
  now["spec.attachRequired"].told_at(now["spec.attachedRequired"]).immutable(was["spec.attachRequired"]);
  now["spec.volumeLifecycleModes"].immutable(was["spec.volumeLifecycleModes"]);
}

void validate_csi_node(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_csi_node);
  if (old == nullptr) return;
  const Spot now(errors, "", object), was(errors, "", *old), drivers = now["spec.drivers"], had = was["spec.drivers"];
  if (drivers.json() == had.json()) return;
  const Positions known = had.positions("name");
  for (const Spot& driver : drivers) {
    const auto same = known.find(driver["name"].text());
    if (same == known.end()) continue;
    const Spot before = had.at(same->second);
    if (driver["nodeID"].text() != before["nodeID"].text() ||
        list_of(driver.json(), "topologyKeys") != list_of(before.json(), "topologyKeys"))
      driver.told_at(drivers).invalid("field is immutable");
  }
}

void validate_storage_capacity(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_storage_capacity);
  if (old == nullptr) return;
  for (const char* key : {"nodeTopology", "storageClassName"})
    validate_immutable(errors, key, json::find(object, key), json::find(*old, key));
}

void validate_attachment(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_attachment);
  const Spot spec(errors, "spec", json::find(object, "spec"));
  if (old != nullptr) return validate_immutable(errors, "spec", spec.json(), json::find(*old, "spec"));
  check_driver_name(spec["attacher"]);
  spec["source.persistentVolumeName"].allow(dns_subdomain_problem);
}

void validate_attachment_status(FieldErrors& errors, const Json& object, const Json&) {
  const Spot status(errors, "status", json::find(object, "status"));
  check_map_bytes(status["attachmentMetadata"]);
  for (const Spot& error : {status["attachError"], status["detachError"]}) {
    error["message"].no_longer_than(1024);
    error["errorCode"].between(0, INT32_MAX);
  }
}

}  // namespace skerry::api
