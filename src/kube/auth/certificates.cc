#include "kube/auth/certificates.h"

#include <openssl/rand.h>

#include <algorithm>

#include "kube/auth/bundle.h"
#include "kube/auth/openssl.h"
#include "kube/auth/pem.h"
#include "lib/base/certificate_fields.h"
#include "lib/base/ip_address.h"
#include "lib/base/strings.h"
#include "lib/crypto/sha256.h"

namespace skerry::auth {
namespace {

Result<KeyPtr> generate_key() {
  KeyPtr key(EVP_EC_gen("P-256"));
  if (!key) return openssl_error("making a private key");
  return key;
}

constexpr const char* kForEver = "99991231235959Z";  // RFC 5280, 4.1.2.5: it does not end

// `issuer` null: self-signed authority.
Result<KeyPair> make_certificate(const CertificateSpec& spec, X509* issuer, EVP_PKEY* issuer_key,
                                 const std::string& end, KeyPtr key = nullptr) {
  if (!key) key = TRY(generate_key());
  CertPtr cert(X509_new());
  X509_NAME* subject = cert ? X509_get_subject_name(cert.get()) : nullptr;
  bool ok = subject && X509_set_version(cert.get(), X509_VERSION_3) && set_serial(cert.get()) &&
            set_times(cert.get(), asn1_time(WallTime()), end) && X509_set_pubkey(cert.get(), key.get());
  for (const auto& organization : spec.organizations)
    ok = ok && add_name_entry(subject, NID_organizationName, organization);
  ok = ok && add_name_entry(subject, NID_commonName, spec.common_name);
  if (!spec.uid.empty()) ok = ok && add_uid(subject, spec.uid);
  X509* parent = issuer ? issuer : cert.get();
  ok = ok && X509_set_issuer_name(cert.get(), X509_get_subject_name(parent));
  if (issuer) {
    std::string usage = spec.server ? (spec.client ? "serverAuth,clientAuth" : "serverAuth") : "clientAuth";
    ok = ok && add_extension(cert.get(), parent, NID_key_usage, "critical,digitalSignature,keyEncipherment") &&
         add_extension(cert.get(), parent, NID_ext_key_usage, usage) &&
         add_extension(cert.get(), parent, NID_basic_constraints, "critical,CA:FALSE") &&
         add_extension(cert.get(), parent, NID_authority_key_identifier, "keyid");
    const AlternativeNames names{spec.dns_names, spec.ips, {}, {}};
    if (!names.empty()) ok = ok && add_alternative_names(cert.get(), names);
  } else {
    ok = ok &&
         add_extension(cert.get(), parent, NID_key_usage, "critical,digitalSignature,keyEncipherment,keyCertSign") &&
         add_extension(cert.get(), parent, NID_basic_constraints, "critical,CA:TRUE") &&
         add_extension(cert.get(), parent, NID_subject_key_identifier, "hash");
  }
  ok = ok && X509_sign(cert.get(), issuer_key ? issuer_key : key.get(), EVP_sha256()) > 0;
  if (!ok) return openssl_error("making a certificate for \"" + spec.common_name + "\"");
  KeyPair pair;
  pair.cert_pem = TRY(to_pem(cert.get()));
  pair.key_pem = TRY(key_to_pem(key.get()));
  return pair;
}

WallTime to_wall(const ASN1_TIME* time) {
  std::tm tm{};
  if (ASN1_TIME_to_tm(time, &tm) != 1) return {};
  return skerry::wall_time(tm);
}

std::string uid_in(X509_NAME* name) {
  ASN1_OBJECT* kind = OBJ_txt2obj(kUserUidField, 1);
  const int i = X509_NAME_get_index_by_OBJ(name, kind, -1);
  ASN1_OBJECT_free(kind);
  return i < 0 ? "" : to_utf8(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, i)));
}

template <class T>
std::vector<T> sorted(std::vector<T> v) {
  std::sort(v.begin(), v.end());
  return v;
}

std::vector<std::string> canonical_ips(const std::vector<std::string>& ips) {
  std::vector<std::string> out;
  for (const auto& text : ips)
    if (auto ip = IpAddress::parse(text)) out.push_back(ip->str());
  return sorted(out);
}

bool says(const CertificateInfo& info, const CertificateSpec& spec) {
  return info.common_name == spec.common_name && info.uid == spec.uid &&
         sorted(info.organizations) == sorted(spec.organizations) && sorted(info.dns_names) == sorted(spec.dns_names) &&
         sorted(info.ips) == canonical_ips(spec.ips) && info.server == spec.server && info.client == spec.client;
}

// The key is written before the certificate, so an interrupted start can leave it alone. Such a key has exactly the
// form that Skerry writes. Any other is a user's, whose certificate is missing.
Result<KeyPair> complete_authority(const std::string& path, const std::string& common_name,
                                   const std::string& key_pem) {
  auto key = parse_private_key(key_pem);
  if (!key || !EVP_PKEY_is_a(key->get(), "EC") || TRY(key_to_pem(key->get())) != key_pem)
    return internal_error(path + ".crt is missing, but " + path +
                          ".key is there. Add the certificate, or move the key away to get a new CA");
  CertificateSpec spec;
  spec.common_name = common_name;
  return make_certificate(spec, nullptr, nullptr, kForEver, std::move(*key));
}

}  // namespace

Error openssl_error(std::string_view what) {
  std::string message(what);
  if (unsigned long code = ERR_get_error()) {
    char text[256];
    ERR_error_string_n(code, text, sizeof text);
    message += std::string(": ") + text;
  }
  ERR_clear_error();
  return internal_error(message);
}

Result<KeyPtr> parse_private_key(std::string_view pem) {
  BioPtr bio(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  // With the empty passphrase, an encrypted key fails without a prompt on the terminal.
  KeyPtr key(bio ? PEM_read_bio_PrivateKey(bio.get(), nullptr, nullptr, const_cast<char*>("")) : nullptr);
  if (!key) return openssl_error("reading a private key");
  return key;
}

bool key_matches(std::string_view cert_pem, std::string_view key_pem) {
  auto cert = parse_x509(cert_pem);
  auto key = parse_private_key(key_pem);
  bool ok = cert && key && X509_check_private_key(cert->get(), key->get()) == 1;
  ERR_clear_error();
  return ok;
}

Result<CertPtr> parse_x509(std::string_view text) {
  CertPtr cert;
  if (text.find("-----BEGIN") != std::string_view::npos) {
    BioPtr bio(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
    cert.reset(bio ? PEM_read_bio_X509(bio.get(), nullptr, nullptr, nullptr) : nullptr);
  } else {
    auto* p = reinterpret_cast<const unsigned char*>(text.data());
    cert.reset(d2i_X509(nullptr, &p, static_cast<long>(text.size())));
  }
  if (!cert) {
    ERR_clear_error();
    return Error(Reason::kBadRequest, "not a certificate");
  }
  return cert;
}

Result<CertificateInfo> parse_certificate(std::string_view pem_or_der) {
  CertPtr cert = TRY(parse_x509(pem_or_der));
  CertificateInfo info;
  X509_NAME* subject = X509_get_subject_name(cert.get());
  auto names = name_entries(subject, NID_commonName);
  if (!names.empty()) info.common_name = names.front();
  info.organizations = name_entries(subject, NID_organizationName);
  info.uid = uid_in(subject);
  const GeneralNamesPtr beside(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(cert.get(), NID_subject_alt_name, nullptr, nullptr)));
  AlternativeNames alternative = read_alternative_names(beside.get());
  info.dns_names = std::move(alternative.dns);
  info.ips = std::move(alternative.ips);
  uint32_t flags = X509_get_extension_flags(cert.get());
  if (flags & EXFLAG_XKUSAGE) {
    uint32_t usage = X509_get_extended_key_usage(cert.get());
    info.server = usage & XKU_SSL_SERVER;
    info.client = usage & XKU_SSL_CLIENT;
  }
  info.ca = flags & EXFLAG_CA;
  info.not_before = to_wall(X509_get0_notBefore(cert.get()));
  info.not_after = to_wall(X509_get0_notAfter(cert.get()));
  ERR_clear_error();
  return info;
}

Result<KeyPair> make_authority(const std::string& common_name) {
  CertificateSpec spec;
  spec.common_name = common_name;
  return make_certificate(spec, nullptr, nullptr, kForEver);
}

Result<Authority> Authority::create(const std::string& common_name) {
  return Authority(TRY(make_authority(common_name)));
}

Result<Authority> Authority::from_pem(KeyPair pair) {
  TRY(parse_certificate(pair.cert_pem));
  if (!key_matches(pair.cert_pem, pair.key_pem)) return internal_error("the CA's key does not match its certificate");
  return Authority(std::move(pair));
}

Result<Authority> Authority::load_or_create(const std::string& path, const std::string& common_name) {
  auto cert = read_secret_file(path + ".crt");
  auto key = read_secret_file(path + ".key");
  if (cert && key) {
    if (!parse_private_key(*key)) return internal_error(path + ".key: it contains no unencrypted key in PEM format");
    const Status is_ca = check_ca_file(*cert);
    auto authority = is_ca ? from_pem({*cert, *key}) : Result<Authority>(is_ca.error());
    if (!authority) authority.error().message = path + ".crt: " + authority.error().message;
    return authority;
  }
  // A new authority beside old certificates would lock everybody out: only where there is nothing at all. The key is
  // written first, so a certificate alone never comes from an interrupted start.
  if (!cert && !cert.error().is(Reason::kNotFound)) return cert.error();
  if (!key && !key.error().is(Reason::kNotFound)) return key.error();
  if (cert) return internal_error(path + ".key is missing, but " + path + ".crt is there");
  Authority authority(TRY(key ? complete_authority(path, common_name, *key) : make_authority(common_name)));
  if (!key) TRY(write_secret_file(path + ".key", authority.pair_.key_pem));
  TRY(write_secret_file(path + ".crt", authority.pair_.cert_pem, 0644));
  return authority;
}

Result<KeyPair> Authority::issue(const CertificateSpec& spec, WallTime now) const {
  CertPtr issuer = TRY(parse_x509(pair_.cert_pem));
  KeyPtr issuer_key = TRY(parse_private_key(pair_.key_pem));
  KeyPair pair = TRY(make_certificate(spec, issuer.get(), issuer_key.get(), asn1_time(now + kValidity)));
  pair.cert_pem += pair_.cert_pem;
  return pair;
}

Result<KeyPair> Authority::load_or_issue(const std::string& path, const CertificateSpec& spec, WallTime now) const {
  auto cert = read_secret_file(path + ".crt");
  auto key = read_secret_file(path + ".key");
  bool usable = false;
  if (cert && key) {
    auto info = parse_certificate(*cert);
    if (info && says(*info, spec) && signed_this(*cert) && key_matches(*cert, *key)) {
      if (!info->is_due(now)) return KeyPair{*cert, *key};
      usable = info->not_before <= now && now < info->not_after;
    }
  }
  KeyPair pair = TRY(issue(spec, now));
  Status written = write_secret_file(path + ".key", pair.key_pem, 0600, false);
  if (written) written = write_secret_file(path + ".crt", pair.cert_pem, 0600, false);
  if (written) return pair;
  if (usable) {  // a full disk has until then to be mended; what is there stays a pair
    (void)write_secret_file(path + ".key", *key, 0600, false);
    return KeyPair{*cert, *key};
  }
  return written.error();
}

bool Authority::signed_this(std::string_view cert_pem) const { return signed_by(cert_pem, pair_.cert_pem); }

bool signed_by(std::string_view cert_pem, std::string_view authority_pem) {
  auto cert = parse_x509(cert_pem);
  auto authority = parse_x509(authority_pem);
  if (!cert || !authority) return false;
  bool ok = X509_NAME_cmp(X509_get_issuer_name(cert->get()), X509_get_subject_name(authority->get())) == 0 &&
            X509_verify(cert->get(), X509_get0_pubkey(authority->get())) == 1;
  ERR_clear_error();
  return ok;
}

Result<std::string> make_private_key() {
  KeyPtr key = TRY(generate_key());
  return key_to_pem(key.get());
}

Result<std::string> load_or_create_private_key(const std::string& path) {
  auto pem = read_secret_file(path);
  if (pem && !parse_private_key(*pem)) return internal_error(path + " does not hold a private key");
  if (pem || !pem.error().is(Reason::kNotFound)) return pem;
  std::string made = TRY(make_private_key());
  TRY(write_secret_file(path, made));
  return made;
}

std::string sha256_hex(std::string_view bytes) { return crypt::sha256_hex(bytes); }

}  // namespace skerry::auth
