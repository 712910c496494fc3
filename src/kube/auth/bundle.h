// Bundles of authorities: their certificates as PEM, one after the other.
#pragma once

#include <string_view>

namespace skerry::auth {

// As signed_by() of certificates.h, by any of them.
bool signed_by_one_of(std::string_view cert_pem, std::string_view authorities_pem);

}  // namespace skerry::auth
