#include "net/certificates/keys.h"

#include <algorithm>
#include <functional>

#include "kube/auth/openssl.h"

namespace skerry::issuer {
namespace {

constexpr char kAcmeIdentifier[] = "1.3.6.1.5.5.7.1.31";

bool add_acme_identifier(X509* cert, const std::string& authorization) {
  const std::string value = "critical,DER:0420" + auth::sha256_hex(authorization);  // an OCTET STRING of 32 bytes
  X509_EXTENSION* extension = X509V3_EXT_nconf(nullptr, nullptr, kAcmeIdentifier, value.c_str());
  const bool added = extension && X509_add_ext(cert, extension, -1) == 1;
  X509_EXTENSION_free(extension);
  return added;
}

Result<std::string> self_signed(const std::string& key_pem, const std::string& name,
                                const std::function<bool(X509*)>& add_extensions) {
  const auth::KeyPtr key = TRY(auth::parse_private_key(key_pem));
  const auth::CertPtr owned(X509_new());
  X509* cert = owned.get();
  const bool made = cert && X509_set_version(cert, X509_VERSION_3) && auth::set_serial(cert) &&
                    auth::set_times(cert, auth::asn1_time(WallTime()), "99991231235959Z") &&
                    X509_set_pubkey(cert, key.get()) &&
                    auth::add_name_entry(X509_get_subject_name(cert), NID_commonName, name) &&
                    X509_set_issuer_name(cert, X509_get_subject_name(cert)) && add_extensions(cert) &&
                    X509_sign(cert, key.get(), EVP_sha256()) > 0;
  if (!made) return auth::openssl_error("making the certificate " + name);
  return auth::to_pem(cert);
}

}  // namespace

Result<std::string> signing_request(const std::string& key_pem, const std::vector<std::string>& hosts) {
  const auth::KeyPtr key = TRY(auth::parse_private_key(key_pem));
  const std::unique_ptr<X509_REQ, auth::Free<X509_REQ_free>> request(X509_REQ_new());
  const auth::CertPtr names(X509_new());  // only to hold the extension
  unsigned char* der = nullptr;
  const bool made = request && names && auth::add_alternative_names(names.get(), {hosts, {}, {}, {}}) &&
                    X509_REQ_add_extensions(request.get(), X509_get0_extensions(names.get())) == 1 &&
                    X509_REQ_set_pubkey(request.get(), key.get()) == 1 &&
                    X509_REQ_sign(request.get(), key.get(), EVP_sha256()) > 0;
  const int size = made ? i2d_X509_REQ(request.get(), &der) : 0;
  if (size <= 0) return auth::openssl_error("making a signing request");
  std::string bytes(reinterpret_cast<char*>(der), static_cast<size_t>(size));
  OPENSSL_free(der);
  return bytes;
}

Result<auth::KeyPair> make_authority(const std::string& name) {
  auth::KeyPair pair;
  pair.key_pem = TRY(auth::make_private_key());
  pair.cert_pem = TRY(self_signed(pair.key_pem, name, [](X509* cert) {
    return auth::add_extension(cert, cert, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
           auth::add_extension(cert, cert, NID_key_usage, "critical,keyCertSign,cRLSign") &&
           auth::add_extension(cert, cert, NID_ext_key_usage, "serverAuth") &&
           auth::add_extension(cert, cert, NID_subject_key_identifier, "hash");
  }));
  return pair;
}

Result<std::string> challenge_certificate(const std::string& key, const std::string& host,
                                          const std::string& authorization) {
  return self_signed(key, "ACME challenge", [&](X509* cert) {
    return auth::add_alternative_names(cert, {{host}, {}, {}, {}}) && add_acme_identifier(cert, authorization);
  });
}

Result<auth::CertificateInfo> certificate_for(const auth::KeyPair& pair, const std::vector<std::string>& hosts) {
  // OpenSSL would ask the terminal for a password.
  if ((pair.cert_pem + pair.key_pem).find("ENCRYPTED") != std::string::npos)
    return Error(Reason::kBadRequest, "it is encrypted");
  auth::CertificateInfo info = TRY(auth::parse_certificate(pair.cert_pem));
  if (!auth::Authority::from_pem(pair)) return Error(Reason::kBadRequest, "it does not belong to its key");
  for (const std::string& host : hosts)
    if (std::ranges::count(info.dns_names, host) == 0) return Error(Reason::kBadRequest, "it does not name " + host);
  return info;
}

}  // namespace skerry::issuer
