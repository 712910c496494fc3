#include "kube/auth/bundle.h"

#include "kube/auth/certificates.h"

namespace skerry::auth {

bool signed_by_one_of(std::string_view cert_pem, std::string_view authorities_pem) {
  constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----";
  for (size_t at = authorities_pem.find(kBegin); at != authorities_pem.npos; at = authorities_pem.find(kBegin, at + 1))
    if (signed_by(cert_pem, authorities_pem.substr(at))) return true;
  return false;
}

}  // namespace skerry::auth
