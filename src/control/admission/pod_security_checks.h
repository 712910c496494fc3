// What the Pod Security Standards "baseline" and "restricted" demand of a pod, release by release, up to
// Kubernetes 1.36.
//
// A pure function from (pod, standard) to what violates it, in Kubernetes' words and order.
#pragma once

#include <string>
#include <vector>

#include "control/admission/pod_security_policy.h"
#include "lib/json/json.h"

namespace skerry::admission {

struct SecurityViolation {
  std::string reason;  // "privileged"
  std::string detail;  // `container "a" must not set securityContext.privileged=true`
};

// `pod` is a Pod or a pod template: metadata (annotations) and spec are looked at. `handler` is that of its
// RuntimeClass: beyond Kubernetes' rules, the handlers of host programs violate baseline.
std::vector<SecurityViolation> security_violations(const Json& pod, const SecurityStandard& standard,
                                                   std::string_view handler = "");

std::string reasons_of(const std::vector<SecurityViolation>& violations);  // "host namespaces, privileged"
std::string details_of(
    const std::vector<SecurityViolation>& violations);  // `host namespaces (hostPID=true), privileged (...)`

}  // namespace skerry::admission
