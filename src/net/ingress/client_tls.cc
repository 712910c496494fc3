#include "net/ingress/client_tls.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"
#include "lib/tls/policy.h"
#include "net/ingress/message.h"

namespace skerry::ingress {

struct Authorities {
  const std::unique_ptr<X509_STORE, decltype(&X509_STORE_free)> store{X509_STORE_new(), X509_STORE_free};
  std::vector<const X509_NAME*> names{};  // the store's
};

namespace {

// Who gets hold of the key of tickets can read the TLS 1.2 sessions that they were made for.
constexpr std::chrono::hours kTicketKeyLasts{12};
constexpr size_t kMostAuthoritiesNamed = 32, kLongestAuthorityName = 512;
using MemoryFile = std::unique_ptr<BIO, decltype(&BIO_free)>;

// OpenSSL keeps one for each kind of key, the last it is given, and takes one that the client can verify.
bool show_certificates(SSL* ssl, const TlsTerms& terms) {
  const auto is_for_name = [&](const http::SslContext& one) {
    return X509_check_host(SSL_CTX_get0_certificate(one.get()), terms.name.data(), terms.name.size(), 0, nullptr) == 1;
  };
  const bool choosy = terms.certificates.size() > 1 && std::ranges::any_of(terms.certificates, is_for_name);
  if (!terms.certificates.empty()) SSL_certs_clear(ssl);
  for (auto it = terms.certificates.rbegin(); it != terms.certificates.rend(); ++it) {
    if (choosy && !is_for_name(*it)) continue;
    STACK_OF(X509)* chain = nullptr;
    SSL_CTX_get0_chain_certs(it->get(), &chain);
    if (SSL_use_cert_and_key(ssl, SSL_CTX_get0_certificate(it->get()), SSL_CTX_get0_privatekey(it->get()), chain, 1) !=
        1)
      return false;
  }
  return true;
}

bool ask_for_certificate(SSL* ssl, const ClientCheck& check, const Authorities& authorities) {
  using enum ClientCheck::Demand;
  const SSL_verify_cb any = [](int, X509_STORE_CTX*) { return 1; };  // SSL_get_verify_result keeps the error
  SSL_set_verify(ssl, SSL_VERIFY_PEER | (check.demand == kValid ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0),
                 check.demand == kNothing ? any : nullptr);
  SSL_set_verify_depth(ssl, check.depth);
  const auto is_short = [](const X509_NAME* name) {
    return size_t(i2d_X509_NAME(name, nullptr)) <= kLongestAuthorityName;
  };
  if (authorities.names.size() <= kMostAuthoritiesNamed && std::ranges::all_of(authorities.names, is_short)) {
    STACK_OF(X509_NAME)* names = sk_X509_NAME_new_null();
    for (const X509_NAME* name : authorities.names) sk_X509_NAME_push(names, X509_NAME_dup(name));
    SSL_set_client_CA_list(ssl, names);
  }
  // A resumed session would outlast the certificate it began with.
  SSL_set_options(ssl, SSL_OP_NO_TICKET);
  SSL_set_num_tickets(ssl, 0);
  return SSL_set1_verify_cert_store(ssl, authorities.store.get()) == 1;
}

// A ticket is good only for the name and the certificate that it was given with.
bool bind_sessions(SSL* ssl, const TlsTerms& terms) {
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  X509_digest(SSL_get_certificate(ssl), EVP_sha1(), digest, &size);  // that one is at hand
  const std::string all = (terms.clients ? "+" : "-") + std::string(digest, digest + size) + terms.name;
  const std::string id = crypt::sha256(all);
  return SSL_set_session_id_context(ssl, reinterpret_cast<const unsigned char*>(id.data()),
                                    static_cast<unsigned>(id.size())) == 1;
}

int apply_terms(SSL* ssl, int*, void* stepping) {
  TlsTerms& terms = **static_cast<TlsTerms**>(stepping);
  if (std::exchange(terms.ssl, ssl)) return SSL_CLIENT_HELLO_SUCCESS;  // the client was asked to say it again
  const bool done = show_certificates(ssl, terms) && bind_sessions(ssl, terms) &&
                    (!terms.clients || ask_for_certificate(ssl, *terms.clients, *terms.authorities));
  return done ? SSL_CLIENT_HELLO_SUCCESS : SSL_CLIENT_HELLO_ERROR;
}

int agree_on_protocol(SSL*, const unsigned char** out, unsigned char* out_size, const unsigned char* in,
                      unsigned in_size, void* stepping) {
  const TlsTerms::Then then = (*static_cast<TlsTerms**>(stepping))->then;
  if (then == TlsTerms::Then::kStream) return SSL_TLSEXT_ERR_NOACK;
  const std::string_view ours = then == TlsTerms::Then::kAcme ? "\012acme-tls/1" : "\002h2\010http/1.1";
  const int found = SSL_select_next_proto(const_cast<unsigned char**>(out), out_size,
                                          reinterpret_cast<const unsigned char*>(ours.data()),
                                          static_cast<unsigned>(ours.size()), in, in_size);
  return found == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_NOACK;
}

std::string take_written(const MemoryFile& file) {
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(file.get(), &bytes);
  std::string text(bytes, bytes + size);
  (void)BIO_reset(file.get());
  return text;
}

}  // namespace

std::shared_ptr<const Authorities> read_authorities(const std::string& pem) {
  auto made = std::make_shared<Authorities>();
  X509_STORE* const store = made->store.get();
  const MemoryFile file(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())), BIO_free);
  pem_password_cb* const no_password = [](char*, int, int, void*) { return -1; };
  STACK_OF(X509_INFO)* all = PEM_X509_INFO_read_bio(file.get(), nullptr, no_password, nullptr);
  X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);  // an authority need not be a root
  for (int i = 0; i < sk_X509_INFO_num(all); i++) {
    const X509_INFO* one = sk_X509_INFO_value(all, i);
    if (one->x509) X509_STORE_add_cert(store, one->x509);
    if (one->crl) X509_STORE_add_crl(store, one->crl), X509_STORE_set_flags(store, X509_V_FLAG_CRL_CHECK);
  }
  sk_X509_INFO_pop_free(all, X509_INFO_free);
  const STACK_OF(X509_OBJECT)* kept = X509_STORE_get0_objects(store);
  for (int i = 0; i < sk_X509_OBJECT_num(kept); i++)
    if (const X509* one = X509_OBJECT_get0_X509(sk_X509_OBJECT_value(kept, i)))
      made->names.push_back(X509_get_subject_name(one));
  ERR_clear_error();
  return made;
}

Status check_key_size(const http::SslContext& certificate) {
  if (EVP_PKEY_get_bits(SSL_CTX_get0_privatekey(certificate.get())) <= 4096) return {};
  return Error(Reason::kBadRequest, "its key has more than 4096 bits");
}

Status check_chain_size(const std::string& cert_pem, const std::string& key_pem) {
  if (cert_pem.size() + key_pem.size() <= kMostChainBytes) return {};
  return Error(Reason::kBadRequest, "its certificates and key have more than 32 KiB");
}

Result<http::SslContext> certificate_of(const Json& secret) {
  const auto value = [&](const char* key) { return base64_decode(json::str(secret, {"data", key})).value_or(""); };
  const http::ServerTls tls{value("tls.crt"), value("tls.key")};
  // OpenSSL would ask the terminal for a password.
  if ((tls.cert_pem + tls.key_pem).find("ENCRYPTED") != std::string::npos)
    return Error(Reason::kBadRequest, "it is encrypted");
  TRY(check_chain_size(tls.cert_pem, tls.key_pem));
  http::SslContext context = TRY(http::make_server_context(tls));
  TRY(check_key_size(context));
  return context;
}

ClientTls::ClientTls(http::SslContext own) : own_(std::move(own)) {
  SSL_CTX_set_client_hello_cb(own_.get(), apply_terms, &stepping_);
  SSL_CTX_set_alpn_select_cb(own_.get(), agree_on_protocol, &stepping_);
  SSL_CTX_set_max_cert_list(own_.get(), kMostChainBytes);
  tls_policy::apply(own_.get(), tls_policy::Groups::kFast);
  // Sessions are resumed by tickets, which clients keep: they cost no memory here.
  SSL_CTX_clear_options(own_.get(), SSL_OP_NO_TICKET);
  SSL_CTX_set_num_tickets(own_.get(), 1);
}

http::Transport::Io ClientTls::step(http::Transport& transport, TlsTerms& terms, MonoTime now) {
  if (unsigned char keys[80]; now - keys_made_ > kTicketKeyLasts && RAND_priv_bytes(keys, sizeof keys) == 1) {
    SSL_CTX_set_tlsext_ticket_keys(own_.get(), keys, sizeof keys);
    OPENSSL_cleanse(keys, sizeof keys);
    keys_made_ = now;
  }
  if (!transport.tls() && !transport.use_tls(own_, true)) return http::Transport::Io::kFailed;
  stepping_ = &terms;
  return transport.handshake();
}

std::string certificate_fields(const TlsTerms& terms) {
  std::string fields;
  X509* const certificate = SSL_get0_peer_certificate(terms.ssl);
  const long result = SSL_get_verify_result(terms.ssl);
  add_field(fields, "ssl-client-verify",
            !certificate          ? "NONE"
            : result == X509_V_OK ? "SUCCESS"
                                  : std::string("FAILED:") + X509_verify_cert_error_string(result));
  if (!certificate) return fields;
  const MemoryFile file(BIO_new(BIO_s_mem()), BIO_free);
  X509_NAME_print_ex(file.get(), X509_get_subject_name(certificate), 0,
                     XN_FLAG_RFC2253);  // escapes all but ASCII's signs
  add_field(fields, "ssl-client-subject-dn", take_written(file));
  X509_NAME_print_ex(file.get(), X509_get_issuer_name(certificate), 0, XN_FLAG_RFC2253);
  add_field(fields, "ssl-client-issuer-dn", take_written(file));
  if (terms.clients->tell_certificate && PEM_write_bio_X509(file.get(), certificate) == 1)
    add_field(fields, "ssl-client-cert", url_encode(take_written(file)));
  return fields;
}

}  // namespace skerry::ingress
