// What issuers need of OpenSSL beside kube/auth/certificates.h. Keys are PEM.
#pragma once

#include <string>
#include <vector>

#include "kube/auth/certificates.h"

namespace skerry::issuer {

// DER. The names stand only beside the subject, which is empty.
Result<std::string> signing_request(const std::string& key, const std::vector<std::string>& hosts);

// For servers only, and for ever.
Result<auth::KeyPair> make_authority(const std::string& name);

// Self-signed, with the digest of the key authorization (RFC 8737).
Result<std::string> challenge_certificate(const std::string& key, const std::string& host,
                                          const std::string& authorization);

// What its first certificate says, if that belongs to the key and names all of `hosts`. BadRequest otherwise.
Result<auth::CertificateInfo> certificate_for(const auth::KeyPair& pair, const std::vector<std::string>& hosts);

}  // namespace skerry::issuer
