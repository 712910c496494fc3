#include "lib/http/test_certificates.h"

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

namespace skerry::http {
namespace {

std::string text_of(BIO* bio) {
  char* data = nullptr;
  long n = BIO_get_mem_data(bio, &data);
  std::string text(data, static_cast<size_t>(n));
  BIO_free(bio);
  return text;
}

void add_extension(X509* certificate, X509* issuer, int nid, const char* value) {
  X509V3_CTX context;
  X509V3_set_ctx_nodb(&context);
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  X509_EXTENSION* extension = X509V3_EXT_conf_nid(nullptr, &context, nid, value);
  X509_add_ext(certificate, extension, -1);
  X509_EXTENSION_free(extension);
}

TestCertificate make(const TestCertificate* ca, const std::string& common_name,
                     const std::vector<std::string>& organizations, const std::vector<std::string>& names) {
  static long serial = 1;
  EVP_PKEY* key = EVP_EC_gen("P-256");
  X509* certificate = X509_new();
  X509_set_version(certificate, 2);
  ASN1_INTEGER_set(X509_get_serialNumber(certificate), serial++);
  X509_gmtime_adj(X509_getm_notBefore(certificate), -3600);
  X509_gmtime_adj(X509_getm_notAfter(certificate), 86400);
  X509_set_pubkey(certificate, key);
  X509_NAME* name = X509_get_subject_name(certificate);
  auto add = [&](const char* field, const std::string& value) {
    X509_NAME_add_entry_by_txt(name, field, MBSTRING_UTF8, reinterpret_cast<const unsigned char*>(value.c_str()), -1,
                               -1, 0);
  };
  for (const std::string& organization : organizations) add("O", organization);
  add("CN", common_name);
  X509* issuer = certificate;
  EVP_PKEY* signer = key;
  if (ca) {
    BIO* bio = BIO_new_mem_buf(ca->cert_pem.data(), -1);
    issuer = PEM_read_bio_X509(bio, nullptr, nullptr, nullptr);
    BIO_free(bio);
    bio = BIO_new_mem_buf(ca->key_pem.data(), -1);
    signer = PEM_read_bio_PrivateKey(bio, nullptr, nullptr, nullptr);
    BIO_free(bio);
    add_extension(certificate, issuer, NID_basic_constraints, "critical,CA:FALSE");
    add_extension(certificate, issuer, NID_ext_key_usage, "serverAuth,clientAuth");
    std::string valid_for = "DNS:localhost,IP:127.0.0.1";
    for (const std::string& name : names)
      valid_for += (name.find_first_not_of("0123456789.") == name.npos ? ",IP:" : ",DNS:") + name;
    add_extension(certificate, issuer, NID_subject_alt_name, valid_for.c_str());
  } else {
    add_extension(certificate, issuer, NID_basic_constraints, "critical,CA:TRUE");
    add_extension(certificate, issuer, NID_key_usage, "critical,keyCertSign");
  }
  X509_set_issuer_name(certificate, X509_get_subject_name(issuer));
  X509_sign(certificate, signer, EVP_sha256());
  TestCertificate result;
  BIO* out = BIO_new(BIO_s_mem());
  PEM_write_bio_X509(out, certificate);
  result.cert_pem = text_of(out);
  out = BIO_new(BIO_s_mem());
  PEM_write_bio_PrivateKey(out, key, nullptr, nullptr, 0, nullptr, nullptr);
  result.key_pem = text_of(out);
  if (ca) {
    X509_free(issuer);
    EVP_PKEY_free(signer);
  }
  X509_free(certificate);
  EVP_PKEY_free(key);
  return result;
}

}  // namespace

TestCertificate make_test_ca(const std::string& common_name) { return make(nullptr, common_name, {}, {}); }

TestCertificate make_test_certificate(const TestCertificate& ca, const std::string& common_name,
                                      const std::vector<std::string>& organizations,
                                      const std::vector<std::string>& names) {
  return make(&ca, common_name, organizations, names);
}

}  // namespace skerry::http
