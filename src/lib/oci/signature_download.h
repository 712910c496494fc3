// Finds cosign signatures in a registry: under the tag sha256-<hex>.sig, through the referrers API, and under the tag
// sha256-<hex> that replaces this API in older registries.
#pragma once

#include <set>
#include <string>

#include "lib/oci/repository.h"
#include "lib/oci/signature.h"

namespace skerry::oci {

// Returns the signatures of these manifests, unverified. Fails if it has found none and a request has failed, so an
// empty result means that the registry has none.
Result<Signatures> download_signatures(Repository& repository, const std::set<std::string>& digests);

}  // namespace skerry::oci
