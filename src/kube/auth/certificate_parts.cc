#include <openssl/rand.h>

#include <algorithm>

#include "kube/auth/openssl.h"
#include "lib/base/certificate_fields.h"
#include "lib/base/ip_address.h"

namespace skerry::auth {
namespace {

std::string text_of(const ASN1_STRING* s) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(s)), static_cast<size_t>(ASN1_STRING_length(s))};
}

}  // namespace

Result<std::string> to_pem(X509* cert) {
  BioPtr bio(BIO_new(BIO_s_mem()));
  if (!bio || PEM_write_bio_X509(bio.get(), cert) != 1) return openssl_error("encoding a certificate");
  char* data = nullptr;
  const long size = BIO_get_mem_data(bio.get(), &data);
  return std::string(data, size > 0 ? static_cast<size_t>(size) : 0);
}

bool set_serial(X509* cert) {
  unsigned char bytes[16];
  if (RAND_bytes(bytes, sizeof bytes) != 1) return false;
  bytes[0] &= 0x7f;
  BIGNUM* number = BN_bin2bn(bytes, sizeof bytes, nullptr);
  bool ok = number && BN_to_ASN1_INTEGER(number, X509_get_serialNumber(cert));
  BN_free(number);
  return ok;
}

// "2026-01-02T03:04:05Z" becomes "20260102030405Z".
std::string asn1_time(WallTime time) {
  std::string text = format_rfc3339(time);
  std::erase_if(text, [](char c) { return c == '-' || c == ':' || c == 'T'; });
  return text;
}

bool set_times(X509* cert, const std::string& begin, const std::string& end) {
  return ASN1_TIME_set_string_X509(X509_getm_notBefore(cert), begin.c_str()) == 1 &&
         ASN1_TIME_set_string_X509(X509_getm_notAfter(cert), end.c_str()) == 1;
}

bool add_extension(X509* cert, X509* issuer, int nid, const std::string& value) {
  // A user's CA may have no key identifier to refer to.
  if (nid == NID_authority_key_identifier && X509_get0_subject_key_id(issuer) == nullptr) return true;
  X509V3_CTX ctx;
  X509V3_set_ctx_nodb(&ctx);
  X509V3_set_ctx(&ctx, issuer, cert, nullptr, nullptr, 0);
  X509_EXTENSION* extension = X509V3_EXT_conf_nid(nullptr, &ctx, nid, value.c_str());
  if (!extension) return false;
  bool ok = X509_add_ext(cert, extension, -1) == 1;
  X509_EXTENSION_free(extension);
  return ok;
}

std::string to_utf8(const ASN1_STRING* s) {
  unsigned char* out = nullptr;
  int n = ASN1_STRING_to_UTF8(&out, s);
  std::string text = n > 0 ? std::string(reinterpret_cast<char*>(out), static_cast<size_t>(n)) : "";
  OPENSSL_free(out);
  return text;
}

std::vector<std::string> name_entries(const X509_NAME* name, int nid) {
  std::vector<std::string> values;
  for (int i = -1; (i = X509_NAME_get_index_by_NID(name, nid, i)) >= 0;)
    values.push_back(to_utf8(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, i))));
  return values;
}

// Said to be UTF-8, not left to OpenSSL to choose: then it would refuse more than 64 characters, which names of nodes
// may have.
bool add_name_entry(X509_NAME* name, int nid, const std::string& value) {
  return X509_NAME_add_entry_by_NID(name, nid, V_ASN1_UTF8STRING, reinterpret_cast<const unsigned char*>(value.data()),
                                    static_cast<int>(value.size()), -1, 0) == 1;
}

bool add_uid(X509_NAME* name, const std::string& uid) {
  return X509_NAME_add_entry_by_txt(name, kUserUidField, V_ASN1_UTF8STRING,
                                    reinterpret_cast<const unsigned char*>(uid.data()), static_cast<int>(uid.size()),
                                    -1, 0) == 1;
}

// Added as values, not through OpenSSL's configuration syntax, so that no name can smuggle in another.
bool add_alternative_names(X509* cert, const AlternativeNames& names) {
  GeneralNamesPtr all(GENERAL_NAMES_new());
  auto push = [&](int type, const void* data, size_t size) {
    auto* name = GENERAL_NAME_new();
    auto* value = type == GEN_IPADD ? ASN1_OCTET_STRING_new() : ASN1_IA5STRING_new();
    ASN1_STRING_set(value, data, static_cast<int>(size));
    GENERAL_NAME_set0_value(name, type, value);
    sk_GENERAL_NAME_push(all.get(), name);
  };
  for (const auto& dns : names.dns) push(GEN_DNS, dns.data(), dns.size());
  for (const auto& email : names.emails) push(GEN_EMAIL, email.data(), email.size());
  for (const auto& text : names.ips) {
    auto ip = IpAddress::parse(text);
    if (!ip) return false;
    push(GEN_IPADD, ip->bytes().data(), static_cast<size_t>(ip->bits() / 8));
  }
  for (const auto& uri : names.uris) push(GEN_URI, uri.data(), uri.size());
  return X509_add1_ext_i2d(cert, NID_subject_alt_name, all.get(), 0, 0) == 1;
}

AlternativeNames read_alternative_names(const GENERAL_NAMES* names) {
  AlternativeNames out;
  for (int i = 0; names && i < sk_GENERAL_NAME_num(names); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(names, i);
    if (name->type == GEN_DNS) out.dns.push_back(text_of(name->d.dNSName));
    if (name->type == GEN_EMAIL) out.emails.push_back(text_of(name->d.rfc822Name));
    if (name->type == GEN_URI) out.uris.push_back(text_of(name->d.uniformResourceIdentifier));
    if (name->type != GEN_IPADD) continue;
    if (const IpAddress ip = IpAddress::from_bytes(text_of(name->d.iPAddress))) out.ips.push_back(ip.str());
  }
  return out;
}

}  // namespace skerry::auth
