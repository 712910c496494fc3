#include "control/controllers/pod_certificates/spiffe_plan.h"

#include <algorithm>
#include <cassert>

#include "kube/api/pod_certificates.h"

namespace skerry::controllers {

bool needs_new_spiffe_ca(const SpiffeCas& cas, WallTime now) {
  return cas.empty() || cas.back().not_after < now + std::chrono::days(730);
}

const SpiffeCa& spiffe_ca_for(const SpiffeCas& cas, WallTime not_after) {
  assert(!cas.empty());
  return cas.front().not_after >= not_after ? cas.front() : cas.back();
}

SvidTimes svid_times(WallTime now, seconds max_lifetime) {
  // This allows for peers whose clock is behind. The API refuses five minutes or more.
  const WallTime start = std::chrono::floor<seconds>(now) - std::chrono::minutes(4);
  const seconds refresh = std::clamp<seconds>(max_lifetime / 8, std::chrono::minutes(15), std::chrono::hours(24));
  return {.not_before = start, .begin_refresh_at = start + refresh, .not_after = start + max_lifetime};
}

// Admission has checked a node's request against its pod, but not a request by anyone else.
Denial svid_denial(const Json& spec, const Json& pod) {
  if (const Json& annotations = json::object_or_empty(json::find(spec, "unverifiedUserAnnotations"));
      !annotations.empty())
    return {"InvalidUnverifiedUserAnnotations",
            "spec.unverifiedUserAnnotations[" + annotations.begin().key() +
                "]: this signer supports none. Remove userAnnotations from the pod"};
  if (json::str(pod, {"metadata", "uid"}) != json::str(spec, "podUID"))
    return {"PodMismatch", "spec.podUID: there is no pod with this name and UID"};
  for (const std::string key : {"serviceAccountName", "nodeName"})
    if (json::str(pod, {"spec", key}) != json::str(spec, key))
      return {"PodMismatch", "spec." + key + ": the pod has another value"};
  namespace names = api::pod_certificates;
  int64_t longest_s = 0;
  for (const Json* source : names::projections_of(pod, "podCertificate"))
    if (json::str(*source, "signerName") == names::kSpiffeSigner)
      longest_s = std::max(longest_s, json::integer(*source, "maxExpirationSeconds", names::kDefaultLifetimeS));
  if (longest_s == 0) return {"PodMismatch", "spec.signerName: the pod has no podCertificate source with this signer"};
  if (json::integer(spec, "maxExpirationSeconds") > longest_s)
    return {"PodMismatch", "spec.maxExpirationSeconds: the pod asks for " + std::to_string(longest_s) + " at most"};
  return {};
}

}  // namespace skerry::controllers
