// Admission of PodCertificateRequests and ClusterTrustBundles. The verbs `sign` and `attest` are checked in signers.cc.
#pragma once

#include <memory>

#include "control/admission/plugin.h"
#include "kube/auth/authorizer.h"

namespace skerry::admission {

// Refuses malformed keys, certificates and trust anchors, and a node's request for anything but one of its own pods.
std::unique_ptr<Plugin> make_pod_certificates(Reader reader, const auth::Authorizer& authorizer);

}  // namespace skerry::admission
