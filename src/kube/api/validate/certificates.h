// The rules about signers that several kinds share.
#pragma once

#include "kube/api/validate/spot.h"

namespace skerry::api {

void check_signer_name(const Spot& signer);
// These check a projected source except for its paths, which must not collide with those of other sources.
void check_trust_bundle_projection(const Spot& source);
void check_certificate_projection(const Spot& source);

}  // namespace skerry::api
