// Bundles of CA certificates in PEM.
//
// The file of a CA that a user supplies may hold a chain: the CA first, then its issuers. Skerry trusts only the first
// certificate, because the issuers also sign other CAs.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/result.h"

namespace skerry::auth {

// As signed_by() of certificates.h, by any of them.
bool signed_by_one_of(std::string_view cert_pem, std::string_view authorities_pem);

// The first certificate of a chain. Text without a certificate is returned unchanged, because an empty list of CAs
// would select those of the system.
std::string first_certificate(std::string_view chain_pem);
// All certificates but the first.
std::string issuers_in(std::string_view chain_pem);
// The earliest expiry in the chain, or nothing if it never expires.
std::optional<WallTime> expiry_of_chain(std::string_view chain_pem);
// Fails unless the file holds no private key and begins with a CA certificate for an EC or RSA key.
Status check_ca_file(std::string_view chain_pem);

// The hashes by which a join token can name this CA. As in k3s, these are the SHA-256 of the DER of each root in the
// file from which the CA descends, whatever their dates. The last is the SHA-256 of the file, which Skerry prints.
std::vector<std::string> token_hashes_of(std::string_view chain_pem);
// The CA to trust, given a server's unauthenticated answer to /cacerts. Nothing if the token's hash does not name it.
// An empty hash accepts any CA.
std::optional<std::string> pinned_ca(std::string_view chain_pem, std::string_view token_hash);

}  // namespace skerry::auth
