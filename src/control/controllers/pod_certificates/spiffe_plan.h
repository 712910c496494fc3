// The decisions of the SPIFFE signer: how long a certificate lasts, which CA signs it, and when a CA gets a successor.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "kube/auth/certificates.h"
#include "lib/json/json.h"

namespace skerry::controllers {

inline constexpr std::chrono::days kSpiffeCaLifetime{3650};

struct SpiffeCa {
  auth::KeyPair pair;
  WallTime not_after;
};
// The newest CA and its predecessor, if it has one, oldest first. The bundle holds both. A CA is dropped only for a
// successor and never for its date, so a clock that jumps ahead once loses none.
using SpiffeCas = std::vector<SpiffeCa>;

// A successor is published two years before the newest CA expires, so that it reaches nodes that are rarely online.
bool needs_new_spiffe_ca(const SpiffeCas& cas, WallTime now);
// Returns the oldest CA that outlasts the certificate, because the most nodes trust it. `cas` is not empty.
const SpiffeCa& spiffe_ca_for(const SpiffeCas& cas, WallTime not_after);

struct SvidTimes {
  WallTime not_before, begin_refresh_at, not_after;
};
// Grants the whole lifetime and asks for a refresh early in it, so that most of it is left when an outage begins.
SvidTimes svid_times(WallTime now, seconds max_lifetime);

struct Denial {
  std::string reason, message;  // Both are empty if the request is granted.
};
// `pod` is the pod that the request names, or null if there is none.
Denial svid_denial(const Json& spec, const Json& pod);

}  // namespace skerry::controllers
