// A Secret that Skerry fills: whether it is Skerry's, when it is due, and what is written. Pure.
#pragma once

#include "kube/auth/certificates.h"
#include "net/certificates/settings.h"

namespace skerry::issuer {

auth::KeyPair pair_in(const Json& secret);

// Skerry made it, and nobody has put another certificate in.
bool is_ours(const Json& secret);

struct Term {
  WallTime begins{}, due{};  // by default: it was due long ago
};
// Of the certificate in it, if that is one of this issuer for all of `hosts`. `authority`: the issuer's own, or empty.
Term term_of(const Json& secret, const IssuerSettings& issuer, const std::vector<std::string>& hosts,
             const std::string& authority);

// `secret` is what is there, or null. All else in it stays.
Json filled(Json secret, const std::string& name, const IssuerSettings& issuer, const auth::KeyPair& pair,
            const std::string& authority);

}  // namespace skerry::issuer
