// X.509-SVIDs, the certificates of SPIFFE identities, and the CA that signs them.
#pragma once

#include <string>
#include <string_view>

#include "kube/auth/certificates.h"

namespace skerry::auth {

// Returns a self-signed CA for the trust domain. It is valid since 1970, so no clock is too far behind for it.
Result<KeyPair> make_spiffe_ca(const std::string& trust_domain, WallTime not_after);

struct Svid {
  std::string id;          // "spiffe://cluster.local/ns/default/sa/web"
  std::string public_key;  // a DER-encoded SubjectPublicKeyInfo
  WallTime not_before, not_after;
};
// Returns one certificate in PEM, which is valid for both ends of a TLS connection.
Result<std::string> sign_svid(const KeyPair& ca, const Svid& svid);

}  // namespace skerry::auth
