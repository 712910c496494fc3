#include "kube/auth/spiffe.h"

#include "kube/auth/openssl.h"
#include "lib/base/hash.h"

namespace skerry::auth {
namespace {

// The subject of an SVID has no common name, so no Kubernetes API server would find a user in it.
CertPtr begin_spiffe_certificate(const std::string& id, EVP_PKEY* key, WallTime not_before, WallTime not_after) {
  CertPtr cert(X509_new());
  const bool ok = cert && key != nullptr && X509_set_version(cert.get(), X509_VERSION_3) && set_serial(cert.get()) &&
                  set_times(cert.get(), asn1_time(not_before), asn1_time(not_after)) &&
                  X509_set_pubkey(cert.get(), key) &&
                  add_name_entry(X509_get_subject_name(cert.get()), NID_organizationName, "Skerry") &&
                  add_alternative_names(cert.get(), {.dns = {}, .ips = {}, .emails = {}, .uris = {id}});
  return ok ? std::move(cert) : nullptr;
}

}  // namespace

Result<KeyPair> make_spiffe_ca(const std::string& trust_domain, WallTime not_after) {
  std::string key_pem = TRY(make_private_key());
  const KeyPtr key = TRY(parse_private_key(key_pem));
  const CertPtr owner = begin_spiffe_certificate("spiffe://" + trust_domain, key.get(), WallTime(), not_after);
  X509* ca = owner.get();
  // Some TLS libraries find an issuer by its name alone, so the CAs in one bundle need different names.
  const std::string name = "skerry-spiffe-ca@" + asn1_time(not_after);
  const bool ok = ca != nullptr && add_name_entry(X509_get_subject_name(ca), NID_commonName, name) &&
                  X509_set_issuer_name(ca, X509_get_subject_name(ca)) &&
                  add_extension(ca, ca, NID_key_usage, "critical,keyCertSign,cRLSign") &&
                  add_extension(ca, ca, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
                  add_extension(ca, ca, NID_subject_key_identifier, "hash") &&
                  X509_sign(ca, key.get(), EVP_sha256()) > 0;
  if (!ok) return openssl_error("creating the CA of the trust domain " + trust_domain);
  return KeyPair{TRY(to_pem(ca)), std::move(key_pem)};
}

Result<std::string> sign_svid(const KeyPair& ca, const Svid& svid) {
  const CertPtr issuer = TRY(parse_x509(ca.cert_pem));
  const KeyPtr issuer_key = TRY(parse_private_key(ca.key_pem));
  const unsigned char* at = unsigned_bytes(svid.public_key);
  const KeyPtr key(d2i_PUBKEY(nullptr, &at, static_cast<long>(svid.public_key.size())));
  const CertPtr cert = begin_spiffe_certificate(svid.id, key.get(), svid.not_before, svid.not_after);
  const auto add = [&](int nid, const char* value) { return add_extension(cert.get(), issuer.get(), nid, value); };
  const bool ok = cert && X509_set_issuer_name(cert.get(), X509_get_subject_name(issuer.get())) &&
                  add(NID_key_usage, EVP_PKEY_is_a(key.get(), "RSA") == 1 ? "critical,digitalSignature,keyEncipherment"
                                                                          : "critical,digitalSignature") &&
                  add(NID_ext_key_usage, "serverAuth,clientAuth") && add(NID_basic_constraints, "critical,CA:FALSE") &&
                  add(NID_authority_key_identifier, "keyid") &&
                  X509_sign(cert.get(), issuer_key.get(),
                            EVP_PKEY_is_a(issuer_key.get(), "ED25519") == 1 ? nullptr : EVP_sha256()) > 0;
  if (!ok) return openssl_error("signing a certificate for " + svid.id);
  return to_pem(cert.get());
}

}  // namespace skerry::auth
