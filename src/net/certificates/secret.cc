#include "net/certificates/secret.h"

#include "lib/base/strings.h"
#include "net/certificates/keys.h"
#include "net/certificates/ledger.h"
#include "net/certificates/plan.h"

namespace skerry::issuer {
namespace {

constexpr char kDigestNote[] = "skerry.io/certificate-sha256", kDirectoryNote[] = "skerry.io/directory";

std::string value_in(const Json& secret, const char* key) {
  return base64_decode(json::str(secret, {"data", key})).value_or("");
}

}  // namespace

auth::KeyPair pair_in(const Json& secret) { return {value_in(secret, "tls.crt"), value_in(secret, "tls.key")}; }

bool is_ours(const Json& secret) {
  const std::string digest = json::str(secret, {"metadata", "annotations", kDigestNote});
  const std::string certificate = value_in(secret, "tls.crt");
  return !digest.empty() && (certificate.empty() || digest == auth::sha256_hex(certificate));
}

Term term_of(const Json& secret, const IssuerSettings& issuer, const std::vector<std::string>& hosts,
             const std::string& authority) {
  const auto info = certificate_for(pair_in(secret), hosts);
  if (!info || (!authority.empty() && value_in(secret, "ca.crt") != authority) ||
      json::str(secret, {"metadata", "annotations", kDirectoryNote}) != issuer.directory)
    return {};
  // Those of our own authorities begin in 1970 (kube/auth/certificates.h).
  if (!authority.empty()) return {info->not_before, info->not_after - auth::kValidity / 3};
  return {info->not_before, renewal_time(info->not_before, info->not_after)};
}

Json filled(Json secret, const std::string& name, const IssuerSettings& issuer, const auth::KeyPair& pair,
            const std::string& authority) {
  secret["type"] = "kubernetes.io/tls";
  secret["metadata"]["name"] = name;
  secret["metadata"]["labels"][kIssuerNote] = issuer.name;
  Json &notes = secret["metadata"]["annotations"], &data = secret["data"];
  // Beside a certificate from ACME, ca.crt is the user's.
  if (notes.contains(kDigestNote) && !notes.contains(kDirectoryNote) && data.is_object()) data.erase("ca.crt");
  notes[kDigestNote] = auth::sha256_hex(pair.cert_pem);
  data["tls.crt"] = base64_encode(pair.cert_pem);
  data["tls.key"] = base64_encode(pair.key_pem);
  if (authority.empty()) notes[kDirectoryNote] = issuer.directory;
  else notes.erase(kDirectoryNote), data["ca.crt"] = base64_encode(authority);
  return secret;
}

}  // namespace skerry::issuer
