// The add-on that answers the PodCertificateRequests for skerry.io/spiffe and rotates its CA.
#pragma once

#include <memory>
#include <string>

#include "kube/api/object.h"
#include "kube/client/add_on.h"

namespace skerry::controllers {

// Whether a PodCertificateRequest or a ClusterTrustBundle names this signer.
bool names_spiffe_signer(const api::Object& object);
Result<std::unique_ptr<client::AddOn>> make_spiffe_signer(client::AddOnContext& context, std::string trust_domain);

}  // namespace skerry::controllers
