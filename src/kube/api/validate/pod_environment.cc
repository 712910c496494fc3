// A container's variables, and the references to its pod that they share with volumes.
#include <cstring>
#include "kube/api/validate/pod_rules.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

constexpr const char* kVariableFields =
    "metadata.name metadata.namespace metadata.uid spec.nodeName spec.serviceAccountName status.hostIP status.hostIPs "
    "status.podIP status.podIPs";
constexpr const char* kOneSourceOnly = "may not have more than one field specified at a time";

void check_file_key(const Spot& reference, const PodVolumes& volumes) {
  reference["key"].need(env_name_problem);
  reference["path"].need(backstep_problem);
  const Spot volume = reference["volumeName"];
  volume.need(dns_label_problem);
  if (!volumes.all.contains(volume.text())) volume.not_found();
  else if (!volumes.empty_dirs.contains(volume.text())) volume.invalid("referenced volume must be of type emptyDir");
}

void check_variable_source(const Spot& source, bool has_value, const PodVolumes& volumes) {
  if (const Spot reference = source["fieldRef"]) check_field_reference(reference, kVariableFields);
  if (const Spot reference = source["resourceFieldRef"]) check_resource_reference(reference, false);
  if (const Spot reference = source["fileKeyRef"]) check_file_key(reference, volumes);
  for (const char* key : {"configMapKeyRef", "secretKeyRef"})
    if (const Spot reference = source[key]) {
      reference["name"].check(dns_subdomain_problem);
      reference["key"].need(config_key_problem);
    }
  if (source.empty())
    source.invalid_text(
        "", "must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef`, `secretKeyRef` or `fileKeyRef`");
  else if (has_value) source.invalid_text("", "may not be specified when `value` is not empty");
  else if (source.size() > 1) source.invalid_text("", kOneSourceOnly);
}

std::string name_prefix_problem(std::string_view name) {
  if (name.size() < 2 || name.back() != '-') return dns_subdomain_problem(name);
  return dns_subdomain_problem(std::string(name.substr(0, name.size() - 1)) + "a");
}

// As in PATH=$(PATH):/more.
bool builds_on_itself(const Spot& variable) {
  const std::string reference = "$(" + variable["name"].text() + ")", &value = variable["value"].text();
  return value != reference && memmem(value.data(), value.size(), reference.data(), reference.size()) != nullptr;
}

}  // namespace

void check_field_reference(const Spot& reference, const char* fields) {
  const Spot path = reference["fieldPath"], version = reference["apiVersion"];
  if (!path.need()) return;
  auto unknown = [&](const char* what, const Spot& which) {
    path.invalid("error converting fieldPath: " + (what + which.text()));
  };
  if (version && !version.is("v1")) return unknown("unsupported pod version: ", version);
  const std::string_view text = path.is("spec.host") ? "spec.nodeName" : std::string_view(path.text());
  if (const size_t open = text.find("['"); open != text.npos && open > 0 && text.substr(open + 2).ends_with("']")) {
    const std::string_view map = text.substr(0, open), key = text.substr(open + 2, text.size() - open - 4);
    if (map == "metadata.labels") reference.check(qualified_name_problem, key);
    else if (map == "metadata.annotations") reference.check(qualified_name_problem, to_lower(key));
    else unknown("field label does not support subscript: ", path);
  } else if (!is_among(text, kVariableFields) &&
             !is_among(text,
                       "metadata.annotations metadata.labels spec.restartPolicy spec.schedulerName status.phase")) {
    unknown("field label not supported: ", path);
  } else if (!is_among(text, fields)) {
    path.unsupported(fields);
  }
}

void check_resource_reference(const Spot& reference, bool needs_container) {
  constexpr const char* kKnown =
      "limits.cpu limits.ephemeral-storage limits.memory requests.cpu requests.ephemeral-storage requests.memory";
  const Spot resource = reference["resource"], divisor = reference["divisor"];
  const std::string& name = resource.text();
  const bool pages = name.starts_with("limits.hugepages-") || name.starts_with("requests.hugepages-");
  if ((!needs_container || reference["containerName"].need()) && resource.need() && !pages) resource.one_of(kKnown);
  if (divisor.amount().is_zero() || !(pages || resource.is(kKnown))) return;
  if (resource.is("limits.cpu requests.cpu")) {
    if (!divisor.is("1m 1"))
      divisor.invalid_text(name, "only divisor's values 1m and 1 are supported with the cpu resource");
  } else if (!divisor.is("1 1k 1M 1G 1T 1P 1E 1Ki 1Mi 1Gi 1Ti 1Pi 1Ei")) {
    const std::string kind = pages ? "hugepages" : name.ends_with("memory") ? "memory" : "local ephemeral storage";
    divisor.invalid_text(
        name, "only divisor's values 1, 1k, 1M, 1G, 1T, 1P, 1E, 1Ki, 1Mi, 1Gi, 1Ti, 1Pi, 1Ei are supported with the " +
                  kind + " resource");
  }
}

void check_environment(const Spot& container, const PodVolumes& volumes) {
  Texts names;
  for (const Spot& variable : container["env"]) {
    const Spot name = variable["name"];
    name.need(env_name_problem);
    if (const Spot source = variable["valueFrom"]) check_variable_source(source, !variable["value"].empty(), volumes);
    if (!names.insert(name.text()).second && !builds_on_itself(variable))
      variable.warn("hides previous definition of " + in_quotes(name.text()) +
                    ", which may be dropped when using apply");
  }
  const Spot sources = container["envFrom"];
  for (const Spot& source : sources) {
    const Spot map = source["configMapRef"], secret = source["secretRef"];
    source["prefix"].allow(env_name_problem);
    if (map) map["name"].need(name_prefix_problem);
    if (secret) secret["name"].need(name_prefix_problem);
    if (map && secret) sources.invalid_text("", kOneSourceOnly);
    if (!map && !secret) sources.invalid_text("", "must specify one of: `configMapRef` or `secretRef`");
  }
}

}  // namespace skerry::api
