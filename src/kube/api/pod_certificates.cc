#include "kube/api/pod_certificates.h"

#include <algorithm>

namespace skerry::api::pod_certificates {

const Json& decision_of(const Json& request) {
  static const Json kPending;
  // Validation admits no other type of condition, and only one of these.
  const Json& conditions = json::list_of(json::find(request, "status"), "conditions");
  return conditions.empty() ? kPending : conditions[0];
}

std::string signer_as_name(std::string_view signer) {
  std::string name(signer);
  std::ranges::replace(name, '/', ':');
  return name;
}

std::vector<const Json*> projections_of(const Json& pod, std::string_view kind) {
  std::vector<const Json*> found;
  for (const Json& volume : json::list_of(json::find(pod, "spec"), "volumes"))
    for (const Json& source : json::list_of(json::find(volume, "projected"), "sources"))
      if (const Json& projection = json::find(source, kind); projection.is_object()) found.push_back(&projection);
  return found;
}

}  // namespace skerry::api::pod_certificates
