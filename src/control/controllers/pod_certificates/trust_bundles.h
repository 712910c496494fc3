// Writes the ClusterTrustBundles of Skerry's own signers, and the CAs behind the SPIFFE bundle.
#pragma once

#include <string>

#include "control/controllers/pod_certificates/spiffe_plan.h"
#include "kube/client/client.h"

namespace skerry::controllers {

// Creates or updates the bundle that verifies the API server.
Status publish_serving_bundle(client::Client& client, const std::string& ca_pem);

// Creates or rotates the CAs in their Secret as needed, and returns them once the bundle lists them. Callers may race:
// all writes are conditional. If the Secret is malformed, or is missing while the bundle exists, the error is Invalid.
Result<SpiffeCas> publish_spiffe_cas(client::Client& client, const std::string& trust_domain, WallTime now);

}  // namespace skerry::controllers
