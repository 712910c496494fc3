// ConfigMaps, Secrets, namespaces, nodes, quotas, storage and other small kinds.
#include <algorithm>
#include <set>

#include "api/kinds.h"
#include "api/quantity.h"
#include "api/validate_names.h"
#include "base/strings.h"

namespace skerry::api {
namespace {

constexpr size_t kMaxData = 1024 * 1024;

size_t text_size(const Json& value) { return value.is_string() ? value.get_ref<const std::string&>().size() : 0; }

// An immutable ConfigMap or Secret keeps its data and stays immutable.
void validate_frozen_data(FieldErrors& errors, const Json& object, const Json& old,
                          std::initializer_list<const char*> keys) {
  if (!json::boolean(old, "immutable")) return;
  if (!json::boolean(object, "immutable")) errors.forbidden("immutable", "field is immutable when `immutable` is set");
  for (const char* key : keys)
    if (json::find(object, key) != json::find(old, key))
      errors.forbidden(key, "field is immutable when `immutable` is set");
}

void require_key(FieldErrors& errors, const Json& secret, const char* key) {
  if (!json::object_or_empty(json::find(secret, "data")).contains(key)) errors.required(keyed("data", key));
}

void validate_json_key(FieldErrors& errors, const Json& secret, const char* key) {
  const Json& value = json::find(secret, {"data", key});
  if (!value.is_string()) return errors.required(keyed("data", key));
  auto text = base64_decode(value.get_ref<const std::string&>());
  if (!text || !json::parse_json(*text))
    errors.invalid(keyed("data", key), "<secret contents redacted>", "invalid JSON");
}

}  // namespace

void validate_config_map(FieldErrors& errors, const Json& object, const Json* old) {
  const Json& data = json::object_or_empty(json::find(object, "data"));
  const Json& binary = json::object_or_empty(json::find(object, "binaryData"));
  size_t size = 0;
  for (const auto& [key, value] : data.items()) {
    check(errors, keyed("data", key), key, config_key_problem(key));
    if (binary.contains(key)) errors.invalid(keyed("data", key), key, "duplicate of key present in binaryData");
    size += text_size(value);
  }
  for (const auto& [key, value] : binary.items()) {
    check(errors, keyed("binaryData", key), key, config_key_problem(key));
    size += text_size(value) / 4 * 3;
  }
  if (size > kMaxData) errors.too_long("", kMaxData);
  if (old != nullptr) validate_frozen_data(errors, object, *old, {"data", "binaryData"});
}

void validate_secret(FieldErrors& errors, const Json& object, const Json* old) {
  size_t size = 0;
  for (const auto& [key, value] : json::object_or_empty(json::find(object, "data")).items()) {
    check(errors, keyed("data", key), key, config_key_problem(key));
    size += text_size(value) / 4 * 3;
  }
  if (size > kMaxData) errors.too_long("data", kMaxData);
  std::string type = json::str(object, "type");
  if (type == "kubernetes.io/service-account-token") {
    if (json::str(object, {"metadata", "annotations", "kubernetes.io/service-account.name"}).empty())
      errors.required("metadata.annotations[kubernetes.io/service-account.name]");
  } else if (type == "kubernetes.io/dockercfg") {
    validate_json_key(errors, object, ".dockercfg");
  } else if (type == "kubernetes.io/dockerconfigjson") {
    validate_json_key(errors, object, ".dockerconfigjson");
  } else if (type == "kubernetes.io/basic-auth") {
    const Json& data = json::object_or_empty(json::find(object, "data"));
    if (!data.contains("username") && !data.contains("password")) {
      require_key(errors, object, "username");
      require_key(errors, object, "password");
    }
  } else if (type == "kubernetes.io/ssh-auth") {
    require_key(errors, object, "ssh-privatekey");
  } else if (type == "kubernetes.io/tls") {
    require_key(errors, object, "tls.crt");
    require_key(errors, object, "tls.key");
  }
  if (old == nullptr) return;
  validate_immutable(errors, "type", json::find(object, "type"), json::find(*old, "type"));
  validate_frozen_data(errors, object, *old, {"data"});
}

void validate_namespace(FieldErrors& errors, const Json& object, const Json*) {
  const Json& finalizers = list_of(json::find(object, "spec"), "finalizers");
  for (size_t i = 0; i < finalizers.size(); ++i) {
    if (!finalizers[i].is_string()) continue;
    const std::string& name = finalizers[i].get_ref<const std::string&>();
    if (name != "kubernetes" && name.find('/') == std::string::npos)
      errors.invalid(index("spec.finalizers", i), name,
                     "name is neither a standard finalizer name nor is it fully qualified");
  }
}

void validate_node(FieldErrors& errors, const Json& object, const Json* old) {
  const Json& spec = json::find(object, "spec");
  const Json& taints = list_of(spec, "taints");
  std::set<std::string> seen;
  for (size_t i = 0; i < taints.size(); ++i) {
    std::string at = index("spec.taints", i), key = json::str(taints[i], "key"), value = json::str(taints[i], "value"),
                effect = json::str(taints[i], "effect");
    check(errors, child(at, "key"), key, qualified_name_problem(key));
    check(errors, child(at, "value"), value, label_value_problem(value));
    validate_choice(errors, child(at, "effect"), json::find(taints[i], "effect"),
                    {"NoExecute", "NoSchedule", "PreferNoSchedule"}, true);
    if (!seen.insert(key + ":" + effect).second) errors.duplicate(at, taints[i]);
  }
  for (const char* map : {"capacity", "allocatable"})
    for (const auto& [name, amount] : json::object_or_empty(json::find(object, {"status", map})).items())
      if (Quantity::from_json(amount).negative())
        errors.invalid(keyed(child("status", map), name), amount, "must be greater than or equal to 0");
  if (old == nullptr) return;
  std::string before = json::str(*old, {"spec", "podCIDR"}), now = json::str(spec, "podCIDR");
  const Json &ranges = list_of(json::find(*old, "spec"), "podCIDRs"), &ranges_now = list_of(spec, "podCIDRs");
  if ((!before.empty() && before != now) || (!ranges.empty() && ranges != ranges_now))
    errors.forbidden("spec.podCIDRs", "node updates may not change podCIDR except from \"\" to valid");
  before = json::str(*old, {"spec", "providerID"}), now = json::str(spec, "providerID");
  if (!before.empty() && before != now)
    errors.forbidden("spec.providerID", "node updates may not change providerID except from \"\" to valid");
}

void validate_lease(FieldErrors& errors, const Json& object, const Json*) {
  const Json& spec = json::find(object, "spec");
  if (const Json& d = json::find(spec, "leaseDurationSeconds"); d.is_number() && d <= 0)
    errors.invalid("spec.leaseDurationSeconds", d, "must be greater than 0");
  if (const Json& t = json::find(spec, "leaseTransitions"); t.is_number() && t < 0)
    errors.invalid("spec.leaseTransitions", t, "must be greater than or equal to 0");
}

void validate_resource_quota(FieldErrors& errors, const Json& object, const Json* old) {
  const Json& spec = json::find(object, "spec");
  for (const auto& [name, amount] : json::object_or_empty(json::find(spec, "hard")).items()) {
    check(errors, keyed("spec.hard", name), name, qualified_name_problem(name));
    if (Quantity::from_json(amount).negative())
      errors.invalid(keyed("spec.hard", name), amount, "must be greater than or equal to 0");
  }
  if (old != nullptr)
    validate_immutable(errors, "spec.scopes", json::find(spec, "scopes"), json::find(*old, {"spec", "scopes"}));
}

void validate_limit_range(FieldErrors& errors, const Json& object, const Json*) {
  const Json& limits = list_of(json::find(object, "spec"), "limits");
  std::set<std::string> types;
  for (size_t i = 0; i < limits.size(); ++i) {
    std::string at = index("spec.limits", i), type = json::str(limits[i], "type");
    if (type.empty()) errors.required(child(at, "type"));
    else if (!types.insert(type).second) errors.duplicate(child(at, "type"), type);
    auto amount = [&](const char* map, const std::string& name) -> const Json& {
      return json::find(limits[i], {map, name});
    };
    std::set<std::string> names;
    for (const char* map : {"max", "min", "default", "defaultRequest", "maxLimitRequestRatio"})
      for (const auto& [name, value] : json::object_or_empty(json::find(limits[i], map)).items()) names.insert(name);
    if (type == "Pod")
      for (const char* map : {"default", "defaultRequest"})
        if (!json::object_or_empty(json::find(limits[i], map)).empty())
          errors.forbidden(child(at, map), "may not be specified when `type` is 'Pod'");
    for (const auto& name : names) {
      auto not_above = [&](const char* low, const char* high) {
        const Json& l = amount(low, name);
        const Json& h = amount(high, name);
        if (!l.is_null() && !h.is_null() && Quantity::from_json(l) > Quantity::from_json(h))
          errors.invalid(keyed(child(at, low), name), l,
                         std::string(low) + " value " + Quantity::from_json(l).to_string() + " is greater than " +
                             high + " value " + Quantity::from_json(h).to_string());
      };
      not_above("min", "max");
      not_above("min", "defaultRequest");
      not_above("defaultRequest", "max");
      not_above("defaultRequest", "default");
      not_above("default", "max");
    }
  }
}

void validate_priority_class(FieldErrors& errors, const Json& object, const Json* old) {
  std::string name = json::str(object, {"metadata", "name"});
  int64_t value = json::integer(object, "value");
  if (name.starts_with("system-")) {
    bool known = (name == "system-node-critical" && value == 2000001000) ||
                 (name == "system-cluster-critical" && value == 2000000000);
    if (!known)
      errors.forbidden("metadata.name",
                       "priority class names with 'system-' prefix are reserved for system use only. error: " + name +
                           " is not a known system priority class");
  } else if (value > 1000000000) {
    errors.forbidden("value", "maximum allowed value of a user defined priority is 1000000000");
  }
  validate_choice(errors, "preemptionPolicy", json::find(object, "preemptionPolicy"), {"Never", "PreemptLowerPriority"},
                  false);
  if (old == nullptr) return;
  if (json::integer(*old, "value") != value) errors.forbidden("value", "may not be changed in an update.");
  validate_immutable(errors, "preemptionPolicy", json::find(object, "preemptionPolicy"),
                     json::find(*old, "preemptionPolicy"));
}

namespace {

void validate_signer_name(FieldErrors& errors, const std::string& signer) {
  constexpr std::string_view kField = "spec.signerName";
  if (signer.empty()) return errors.required(kField);
  if (signer == "kubernetes.io/legacy-unknown")
    return errors.invalid(kField, signer, "the legacy signerName is not allowed via this API version");
  const size_t slash = signer.find('/');
  if (slash == std::string::npos || signer.find('/', slash + 1) != std::string::npos)
    return errors.invalid(kField, signer,
                          "must be a fully qualified domain and path of the form 'example.com/signer-name'");
  const std::string domain = signer.substr(0, slash), path = signer.substr(slash + 1);
  if (domain.find('.') == std::string::npos)
    errors.invalid(kField, domain, "should be a domain with at least two segments separated by dots");
  for (const std::string& part : {domain, path})
    if (std::string problem = dns_subdomain_problem(part); !problem.empty()) errors.invalid(kField, part, problem);
}

// Conditions say once what was decided, and of Approved and Denied only one.
void validate_decisions(FieldErrors& errors, const Json& object, const Json* old) {
  constexpr std::string_view kField = "status.conditions";
  const Json& conditions = json::array_or_empty(json::find(object, {"status", "conditions"}));
  auto count = [](const Json& in, std::string_view type) {
    return std::count_if(in.begin(), in.end(), [&](const Json& c) { return json::str(c, "type") == type; });
  };
  std::set<std::string> seen;
  for (size_t i = 0; i < conditions.size(); ++i) {
    const std::string type = json::str(conditions[i], "type"), status = json::str(conditions[i], "status");
    const std::string path = index(kField, i);
    const bool decides = type == "Approved" || type == "Denied" || type == "Failed";
    if (type.empty()) errors.required(child(path, "type"));
    if (status.empty()) errors.required(child(path, "status"));
    else if (decides && status != "True") errors.not_supported(child(path, "status"), status, {"True"});
    else if (status != "True" && status != "False" && status != "Unknown")
      errors.not_supported(child(path, "status"), status, {"False", "True", "Unknown"});
    const std::string other = type == "Approved" ? "Denied" : type == "Denied" ? "Approved" : "";
    if (!other.empty() && seen.contains(other))
      errors.invalid(child(path, "type"), type, "Approved and Denied conditions are mutually exclusive");
    if (!seen.insert(type).second) errors.duplicate(child(path, "type"), type);
  }
  if (old == nullptr) return;
  const Json& before = json::array_or_empty(json::find(*old, {"status", "conditions"}));
  for (const char* type : {"Approved", "Denied", "Failed"})
    if (count(conditions, type) < count(before, type))
      errors.forbidden(kField, "updates may not remove a condition of type \"" + std::string(type) + "\"");
  const std::string had = json::str(*old, {"status", "certificate"});
  if (!had.empty() && had != json::str(object, {"status", "certificate"}))
    errors.forbidden("status.certificate", "updates may not modify existing certificate content");
}

}  // namespace

// Whether the request is one is asked where there are means to read it: admission/signers.cc.
void validate_signing_request(FieldErrors& errors, const Json& object, const Json* old) {
  validate_decisions(errors, object, old);
  if (old != nullptr) return;  // the rest stays as it is
  const Json& spec = json::find(object, "spec");
  const Json& usages = list_of(spec, "usages");
  if (usages.empty()) errors.required("spec.usages");
  std::set<std::string> seen;
  for (size_t i = 0; i < usages.size(); ++i)
    if (usages[i].is_string() && !seen.insert(usages[i].get<std::string>()).second)
      errors.duplicate(index("spec.usages", i), usages[i]);
  validate_signer_name(errors, json::str(spec, "signerName"));
  if (const Json& e = json::find(spec, "expirationSeconds"); e.is_number() && e < 600)
    errors.invalid("spec.expirationSeconds", e, "may not specify a duration less than 600 seconds (10 minutes)");
}

void validate_event(FieldErrors& errors, const Json& object, const Json*) {
  std::string ns = json::str(object, {"metadata", "namespace"}),
              about = json::str(object, {"involvedObject", "namespace"});
  if (about.empty()
          ? ns != "default" && ns != "kube-system" && !ns.empty() && json::find(object, "eventTime").is_string()
          : about != ns)
    errors.invalid("involvedObject.namespace", about, "does not match event.namespace");
}

void validate_runtime_class(FieldErrors& errors, const Json& object, const Json* old) {
  check(errors, "handler", json::str(object, "handler"), dns_label_problem(json::str(object, "handler")));
  if (old != nullptr) validate_immutable(errors, "handler", json::find(object, "handler"), json::find(*old, "handler"));
}

}  // namespace skerry::api
