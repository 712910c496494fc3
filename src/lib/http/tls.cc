#include "lib/http/tls.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <unistd.h>

#include <ctime>

#include "lib/base/certificate_fields.h"
#include "lib/http/certificate_dates.h"
#include "lib/tls/policy.h"

namespace skerry::http {
namespace {

struct Free {
  void operator()(BIO* p) const { BIO_free(p); }
  void operator()(X509* p) const { X509_free(p); }
  void operator()(EVP_PKEY* p) const { EVP_PKEY_free(p); }
  void operator()(ASN1_OBJECT* p) const { ASN1_OBJECT_free(p); }
};
template <class T>
using Owned = std::unique_ptr<T, Free>;

Error tls_error(std::string_view what) {
  unsigned long code = ERR_get_error();
  const char* text = code ? ERR_reason_error_string(code) : nullptr;
  ERR_clear_error();
  return internal_error(std::string(what) + (text ? std::string(": ") + text : ""));
}

std::vector<Owned<X509>> read_certificates(std::string_view pem) {
  std::vector<Owned<X509>> certificates;
  Owned<BIO> bio(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  while (X509* certificate = PEM_read_bio_X509(bio.get(), nullptr, nullptr, nullptr))
    certificates.emplace_back(certificate);
  ERR_clear_error();
  return certificates;
}

std::string der_of(X509* certificate) {
  unsigned char* bytes = nullptr;
  int n = i2d_X509(certificate, &bytes);
  if (n <= 0) return {};
  std::string der(reinterpret_cast<char*>(bytes), static_cast<size_t>(n));
  OPENSSL_free(bytes);
  return der;
}

Status use_certificate(SSL_CTX* context, const std::string& cert_pem, const std::string& key_pem) {
  auto chain = read_certificates(cert_pem);
  if (chain.empty()) return internal_error("no certificate in the PEM text");
  Owned<BIO> bio(BIO_new_mem_buf(key_pem.data(), static_cast<int>(key_pem.size())));
  Owned<EVP_PKEY> key(PEM_read_bio_PrivateKey(bio.get(), nullptr, nullptr, nullptr));
  if (!key) return tls_error("unusable private key");
  if (SSL_CTX_use_certificate(context, chain[0].get()) != 1) return tls_error("unusable certificate");
  for (size_t i = 1; i < chain.size(); i++) {
    if (SSL_CTX_add1_chain_cert(context, chain[i].get()) != 1) return tls_error("unusable intermediate certificate");
  }
  if (SSL_CTX_use_PrivateKey(context, key.get()) != 1)
    return tls_error("the private key does not belong to the certificate");
  return {};
}

Status trust(SSL_CTX* context, const std::string& ca_pem, bool announce) {
  auto certificates = read_certificates(ca_pem);
  if (certificates.empty()) return internal_error("no CA certificate in the PEM text");
  X509_STORE* store = SSL_CTX_get_cert_store(context);
  X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);  // As in Go and curl, a trusted CA need not be a root.
  for (auto& certificate : certificates) {
    X509_STORE_add_cert(store, certificate.get());
    if (announce) SSL_CTX_add_client_CA(context, certificate.get());
  }
  ERR_clear_error();
  return {};
}

void common_settings(SSL_CTX* context) {
  SSL_CTX_set_mode(context,
                   SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF);
}

// Where only a leaf is given, OpenSSL would complete and verify its chain from the trusted certificates in every
// handshake. This does it once.
void complete_chain(SSL_CTX* context) {
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context, &chain);
  if (!chain) SSL_CTX_build_cert_chain(context, SSL_BUILD_CHAIN_FLAG_IGNORE_ERROR);
  ERR_clear_error();
}

int select_protocol(SSL*, const unsigned char** out, unsigned char* out_size, const unsigned char* in, unsigned in_size,
                    void*) {
  static constexpr unsigned char kProtocols[] = "\x02h2\x08http/1.1";  // the one preferred first
  auto* chosen = const_cast<unsigned char**>(out);
  bool common =
      SSL_select_next_proto(chosen, out_size, kProtocols, sizeof kProtocols - 1, in, in_size) == OPENSSL_NPN_NEGOTIATED;
  return common ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_NOACK;
}

std::string entry_text(X509_NAME* name, int index) {
  ASN1_STRING* data = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, index));
  unsigned char* utf8 = nullptr;
  int n = ASN1_STRING_to_UTF8(&utf8, data);
  if (n < 0) return {};
  std::string text(reinterpret_cast<char*>(utf8), static_cast<size_t>(n));
  OPENSSL_free(utf8);
  return text;
}

WallTime time_of(const ASN1_TIME* time) {
  std::tm tm{};
  if (ASN1_TIME_to_tm(time, &tm) != 1) return {};
  return skerry::wall_time(tm);
}

std::string fingerprint(const X509* certificate) {
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (X509_digest(certificate, EVP_sha256(), digest, &size) != 1) return {};
  return {reinterpret_cast<char*>(digest), size};
}

}  // namespace

std::vector<std::string> authorities_in(const std::string& pem) {
  std::vector<std::string> out;
  for (const auto& certificate : read_certificates(pem)) out.push_back(fingerprint(certificate.get()));
  return out;
}

Result<SslContext> make_server_context(const ServerTls& tls) {
  SslContext context(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
  if (!context) return tls_error("cannot create a TLS context");
  common_settings(context.get());
  tls_policy::apply(context.get());
  SSL_CTX_set_num_tickets(context.get(), 0);
  SSL_CTX_set_alpn_select_cb(context.get(), select_protocol, nullptr);
  TRY(use_certificate(context.get(), tls.cert_pem, tls.key_pem));
  if (!tls.client_ca_pem.empty()) {
    TRY(trust(context.get(), tls.client_ca_pem, true));
    judge_dates_of_clients(context.get());
    complete_chain(context.get());
  }
  SSL_CTX_set_mode(context.get(), SSL_MODE_NO_AUTO_CHAIN);
  return context;
}

Result<SslContext> make_client_context(const ClientTls& tls) {
  SslContext context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  if (!context) return tls_error("cannot create a TLS context");
  common_settings(context.get());
  tls_policy::apply_to_client(context.get(), !tls.insecure);
  if (!tls.cert_pem.empty()) TRY(use_certificate(context.get(), tls.cert_pem, tls.key_pem));
  if (tls.insecure) return context;
  if (!tls.ca_pem.empty()) {
    TRY(trust(context.get(), tls.ca_pem, false));
  } else if (const std::string bundle = system_ca_file(); !bundle.empty()) {
    // OpenSSL's default paths are those of Debian.
    SSL_CTX_load_verify_file(context.get(), bundle.c_str());
    SSL_CTX_set_default_verify_dir(context.get());
    trust_cas_of_environment(context.get());
  } else {
    SSL_CTX_set_default_verify_paths(context.get());
  }
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  judge_dates_of_servers(context.get());
  return context;
}

std::shared_ptr<const PeerCertificate> peer_certificate(ssl_st* ssl) {
  X509* certificate = SSL_get0_peer_certificate(ssl);
  if (!certificate) return nullptr;
  auto peer = std::make_shared<PeerCertificate>();
  long result = SSL_get_verify_result(ssl);
  peer->verified = result == X509_V_OK;
  if (!peer->verified) peer->verify_error = X509_verify_cert_error_string(result);
  X509_NAME* subject = X509_get_subject_name(certificate);
  for (int i = -1; (i = X509_NAME_get_index_by_NID(subject, NID_organizationName, i)) >= 0;) {
    peer->organizations.push_back(entry_text(subject, i));
  }
  for (int i = -1; (i = X509_NAME_get_index_by_NID(subject, NID_commonName, i)) >= 0;)
    peer->common_name = entry_text(subject, i);
  const Owned<ASN1_OBJECT> uid(OBJ_txt2obj(kUserUidField, 1));
  if (int i = X509_NAME_get_index_by_OBJ(subject, uid.get(), -1); i >= 0) peer->uid = entry_text(subject, i);
  peer->not_before = time_of(X509_get0_notBefore(certificate));
  peer->not_after = time_of(X509_get0_notAfter(certificate));
  const STACK_OF(X509)* chain = peer->verified ? SSL_get0_verified_chain(ssl) : nullptr;
  if (const int length = sk_X509_num(chain); length > 0)
    peer->authority = fingerprint(sk_X509_value(chain, length - 1));
  peer->der = der_of(certificate);
  return peer;
}

void trust_cas_of_environment(ssl_ctx_st* context) {
  if (const char* file = std::getenv("SSL_CERT_FILE")) SSL_CTX_load_verify_file(context, file);
  if (const char* directory = std::getenv("SSL_CERT_DIR")) SSL_CTX_load_verify_dir(context, directory);
  ERR_clear_error();
}

std::string system_ca_file() {
  for (const char* path :
       {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem",
        "/etc/ssl/cert.pem", "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"})
    if (::access(path, R_OK) == 0) return path;
  return "";
}

}  // namespace skerry::http
