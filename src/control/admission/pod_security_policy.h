// Which Pod Security Standard a namespace asks for: its labels
// pod-security.kubernetes.io/{enforce,audit,warn}[-version] over the cluster's defaults. And who is exempt. Values
// only; pod_security_checks.h says what a standard demands.
#pragma once

#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "kube/api/field_errors.h"
#include "kube/api/object.h"
#include "lib/base/result.h"

namespace skerry::admission {

enum class SecurityLevel { kPrivileged, kBaseline, kRestricted };  // in order of strictness

struct SecurityStandard {
  static constexpr int kLatest = std::numeric_limits<int>::max();

  SecurityLevel level = SecurityLevel::kPrivileged;
  int minor = kLatest;  // of the Kubernetes release v1.<minor> whose rules are meant

  bool operator==(const SecurityStandard&) const = default;
  std::string to_string() const;  // "restricted:latest"
};

struct SecurityPolicy {
  SecurityStandard enforce, audit, warn;
  bool operator==(const SecurityPolicy&) const = default;
  bool is_fully_privileged() const;
};

// The labels of a namespace over `defaults`. What makes no sense is added to `errors` as Kubernetes words it, and
// counts as the strictest for enforce, as nothing for the others.
SecurityPolicy policy_of(const api::Labels& labels, const SecurityPolicy& defaults, api::FieldErrors& errors);

struct PodSecurityOptions {
  SecurityPolicy defaults;
  std::vector<std::string> exempt_namespaces, exempt_users, exempt_runtime_classes;

  // `standards`: "enforce=baseline", "warn=restricted:v1.30"; `exemptions`: "namespace=x", "user=x", "runtimeclass=x".
  // BadRequest names the entry that makes no sense.
  static Result<PodSecurityOptions> parse(const std::vector<std::string>& standards,
                                          const std::vector<std::string>& exemptions);
};

}  // namespace skerry::admission
