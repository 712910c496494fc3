#include "node/replication/identity.h"

#include <openssl/x509.h>

#include "lib/crypto/primitives.h"
#include "lib/crypto/sha256.h"
#include "lib/tls/policy.h"

namespace skerry::replication {
namespace {

std::string id_of_key(const EVP_PKEY* key) {
  std::string bytes(Identity::kKeyBytes, '\0');
  size_t size = bytes.size();
  if (key == nullptr || EVP_PKEY_get_id(key) != EVP_PKEY_ED25519 ||
      EVP_PKEY_get_raw_public_key(key, crypt::data_of(bytes), &size) != 1)
    return "";
  return crypt::sha256_hex(bytes);
}

// TLS needs a certificate around the key. Nobody reads its name or its dates.
bool use_self_signed_certificate(SSL_CTX* tls, EVP_PKEY* key) {
  const std::unique_ptr<X509, decltype(&X509_free)> certificate(X509_new(), X509_free);
  X509* x509 = certificate.get();
  return x509 != nullptr && ASN1_TIME_set(X509_getm_notBefore(x509), 0) != nullptr &&
         ASN1_TIME_set(X509_getm_notAfter(x509), 0) != nullptr && X509_set_pubkey(x509, key) == 1 &&
         X509_sign(x509, key, nullptr) > 0 && SSL_CTX_use_certificate(tls, x509) == 1 &&
         SSL_CTX_use_PrivateKey(tls, key) == 1;
}

}  // namespace

Result<Identity> Identity::from_key(std::string_view bytes) {
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, nullptr, crypt::data_of(bytes), bytes.size()), EVP_PKEY_free);
  Identity identity;
  identity.id_ = id_of_key(key.get());
  identity.tls_.reset(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  SSL_CTX* tls = identity.tls();
  if (identity.id_.empty() || tls == nullptr || !use_self_signed_certificate(tls, key.get()))
    return internal_error("cannot set up TLS with the copy's key");
  tls_policy::apply(tls, tls_policy::Groups::kFast);
  SSL_CTX_set_min_proto_version(tls, TLS1_3_VERSION);
  SSL_CTX_set_verify(tls, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  SSL_CTX_set_cert_verify_callback(
      tls, [](X509_STORE_CTX*, void*) { return 1; }, nullptr);
  SSL_CTX_set_max_cert_list(tls, 4096);
  SSL_CTX_set_num_tickets(tls, 0);
  SSL_CTX_set_session_cache_mode(tls, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(tls, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_read_ahead(tls, 1);
  return identity;
}

std::string Identity::peer_id(const SSL* connection) {
  const X509* certificate = SSL_get0_peer_certificate(connection);
  return certificate == nullptr ? "" : id_of_key(X509_get0_pubkey(certificate));
}

}  // namespace skerry::replication
