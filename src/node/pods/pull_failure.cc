#include "node/pods/pull_failure.h"

#include "kube/health/failed_pull.h"
#include "kube/health/reasons.h"
#include "lib/base/error_cause.h"
#include "lib/oci/repository.h"
#include "node/runtime/pull_causes.h"

namespace skerry::agent {
namespace {

const char* reason_of_pull_error(const Error& error) {
  if (has_cause(error, runtime::kManifestUnknown)) return health::reason::kImageNotFound;
  if (oci::is_refusal(error)) return health::reason::kImagePullDenied;
  const bool is_outage = oci::is_unavailable(error) && !has_cause(error, kUntrustedCertificate);
  return is_outage ? health::reason::kRegistryUnreachable : health::reason::kImagePullFailed;
}

}  // namespace

void note_pull_failure(std::optional<Waiting>& condition, const std::string& image, const Error& error) {
  if (condition && !health::reason::needs_network(condition->reason)) return;
  const health::FailedPull pull{reason_of_pull_error(error), error.message,
                                has_cause(error, runtime::kManifestUnknownToMirror)};
  condition = Waiting{pull.reason, pull.condition_message(image)};
}

}  // namespace skerry::agent
