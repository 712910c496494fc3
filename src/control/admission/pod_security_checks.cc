#include "control/admission/pod_security_checks.h"

#include "control/admission/pod_security_view.h"
#include "kube/api/runtime_classes.h"

namespace skerry::admission {
namespace {

Finding host_programs(const PodView& pod, std::string_view handler) {
  const bool is_raw = handler == api::runtime_classes::kHostRaw.handler;
  if (!is_raw && handler != api::runtime_classes::kHost.handler) return std::nullopt;
  return SecurityViolation{"host programs", "runtimeClassName " + in_quotes(json::str(pod.spec, "runtimeClassName")) +
                                                (is_raw ? " runs programs on the node without isolation"
                                                        : " reads the node's programs and libraries")};
}

}  // namespace

std::vector<SecurityViolation> security_violations(const Json& pod, const SecurityStandard& standard,
                                                   std::string_view handler) {
  std::vector<SecurityViolation> out;
  if (standard.level == SecurityLevel::kPrivileged) return out;
  const bool restricted = standard.level == SecurityLevel::kRestricted;
  const int minor = std::min(standard.minor, 36);
  const PodView view(pod);
  if (Finding found = host_programs(view, handler)) out.push_back(std::move(*found));
  auto run = [&](const SecurityCheck& check) {
    if (minor < check.since) return;
    if (Finding found = check.find(view, minor)) out.push_back(std::move(*found));
  };
  for (const SecurityCheck& check : baseline_checks())
    if (!restricted || minor < check.replaced_since) run(check);
  if (restricted)
    for (const SecurityCheck& check : restricted_checks()) run(check);
  return out;
}

std::string reasons_of(const std::vector<SecurityViolation>& violations) {
  Names out;
  for (const auto& v : violations) out.push_back(v.reason);
  return join(out, ", ");
}

std::string details_of(const std::vector<SecurityViolation>& violations) {
  Names out;
  for (const auto& v : violations) out.push_back(v.detail.empty() ? v.reason : v.reason + " (" + v.detail + ")");
  return join(out, ", ");
}

}  // namespace skerry::admission
