// APIServices.
#include "kube/api/kinds.h"
#include "kube/api/validate/spot.h"
#include "kube/api/validate_names.h"
#include "lib/base/strings.h"

namespace skerry::api {

void validate_api_service(FieldErrors& errors, const Json& object, const Json*) {
  const Json& spec = json::find(object, "spec");
  const std::string group = json::str(spec, "group"), version = json::str(spec, "version"),
                    name = json::str(object, {"metadata", "name"});
  if (!name.empty() && path_segment_problem(name).empty() && name != version + "." + group)
    errors.invalid("metadata.name", name, "must be `spec.version+\".\"+spec.group`: \"" + version + "." + group + "\"");
  if (group.empty() && version != "v1")
    errors.required("spec.group", "only v1 may have an empty group and it better be legacy kube");
  if (!group.empty()) check(errors, "spec.group", group, dns_subdomain_problem(group));
  check(errors, "spec.version", version, dns1035_problem(version));
  const int64_t group_priority = json::integer(spec, "groupPriorityMinimum"),
                version_priority = json::integer(spec, "versionPriority");
  if (group_priority <= 0 || group_priority > 20000)
    errors.invalid("spec.groupPriorityMinimum", group_priority, "must be positive and less than 20000");
  if (version_priority <= 0 || version_priority > 1000)
    errors.invalid("spec.versionPriority", version_priority, "must be positive and less than 1000");
  const std::string bundle = json::str(spec, "caBundle");
  const bool insecure = json::boolean(spec, "insecureSkipTLSVerify");
  const Json& service = json::find(spec, "service");
  if (service.is_null()) {
    if (!bundle.empty())
      errors.invalid("spec.caBundle", std::to_string(base64_decode(bundle).value_or("").size()) + " bytes",
                     "local APIServices may not have a caBundle");
    if (insecure)
      errors.invalid("spec.insecureSkipTLSVerify", true, "local APIServices may not have insecureSkipTLSVerify");
    return;
  }
  for (const char* key : {"namespace", "name"})
    if (json::str(service, key).empty()) errors.required(child("spec.service", key));
  const int64_t port = json::integer(service, "port");
  if (std::string problem = port_number_problem(port); !problem.empty())
    errors.invalid("spec.service.port", port, "port is not valid: " + problem);
  if (insecure && !bundle.empty())
    errors.invalid("spec.insecureSkipTLSVerify", true, "may not be true if caBundle is present");
}

void validate_api_service_status(FieldErrors& errors, const Json& object, const Json& old) {
  tell_new_faults(errors, object, &old, [](const Spot& service) {
    for (const Spot& condition : service["status.conditions"]) condition["status"].one_of("True False Unknown");
  });
}

}  // namespace skerry::api
