// Keys and certificates.
#include <algorithm>

#include "delivery/helm/keys.h"
#include "delivery/helm/rendering.h"
#include "lib/base/ip_address.h"
#include "lib/base/strings.h"

namespace skerry::helm {
namespace {

constexpr NamedType kCertificateType{.name = "sprig.certificate", .is_struct = true};
constexpr size_t kLongestKeyText = 8192;  // a larger key would take any time to sign

enum class Signer { kAuthority, kItself, kGiven };

Value certificate_value(Heap& heap, std::string certificate, std::string key) {
  Value out = heap.map(&kCertificateType);
  heap.spend(certificate.size() + key.size());
  out.set("Cert", Value::string(std::move(certificate)));
  out.set("Key", Value::string(std::move(key)));
  return out;
}

Result<auth::KeyPtr> given_key(std::string_view text) {
  if (text.size() <= kLongestKeyText && text.find("ENCRYPTED") == text.npos)
    if (auto key = auth::parse_private_key(text); key && EVP_PKEY_get_bits(key->get()) <= 8192) return key;
  return chart_error("error parsing private key");
}

Result<auth::CertPtr> given_certificate(std::string_view text) {
  if (auto certificate = auth::parse_x509(text)) return certificate;
  return chart_error("unable to decode certificate");
}

Result<auth::AlternativeNames> alternative_names(const Call& c) {
  auth::AlternativeNames names;
  for (const Value& ip : c[1].items()) {
    if (!IpAddress::parse(ip.string())) return chart_error("error parsing ip: " + to_text(ip));
    if (!c.heap.spend(256)) return over_budget();
    names.ips.push_back(ip.string());
  }
  for (const Value& name : c[2].items()) {
    if (!name.is_string())
      return chart_error("error processing alternate dns name: " + to_text(name) + " is not a string");
    if (!c.heap.spend(256 + 4 * name.size())) return over_budget();
    names.dns.push_back(name.string());
  }
  return names;
}

// NAME [IPS DNS-NAMES] DAYS [AUTHORITY] [KEY]
Result<Value> issue_certificate(const Call& c, Signer signer) {
  if (!c.heap.work(kStepsOfAKey)) return over_budget();
  const bool authority = signer == Signer::kAuthority;
  const auth::AlternativeNames names = authority ? auth::AlternativeNames{} : TRY(alternative_names(c));
  Random* random = TRY(rendering(c).random((authority ? "authority " : "certificate ") + c.text(0)));
  const auth::KeyPtr key = c.args.back().is_string() ? TRY(given_key(c.args.back().string())) : rsa_key(*random, 2048);
  auth::CertPtr parent;
  auth::KeyPtr parent_key;
  if (signer == Signer::kGiven) {
    if (!c[4].find("Cert") || !c[4].find("Key")) return chart_error("the authority is no certificate");
    parent = TRY(given_certificate(c[4].find("Cert")->string()));
    parent_key = TRY(given_key(c[4].find("Key")->string()));
  }
  const auth::CertPtr owned(X509_new());
  X509 *made = owned.get(), *issuer = parent ? parent.get() : made;
  EVP_PKEY* signing_key = parent ? parent_key.get() : key.get();
  const WallTime now = rendering(c).now();
  const WallTime end = now + std::chrono::days(std::clamp<int64_t>(c.number(authority ? 1 : 3), 0, 150 * 365));
  // It is valid a little earlier, for those whose clocks are behind.
  const bool ok =
      made && key && X509_set_version(made, X509_VERSION_3) &&
      ASN1_INTEGER_set_uint64(X509_get_serialNumber(made),
                              random->next() ^ static_cast<uint64_t>(end.time_since_epoch().count())) &&
      auth::set_times(made, auth::asn1_time(now - std::chrono::hours(1)), auth::asn1_time(end)) &&
      (is_empty(c[0]) || auth::add_name_entry(X509_get_subject_name(made), NID_commonName, c.text(0))) &&
      X509_set_issuer_name(made, X509_get_subject_name(issuer)) && X509_set_pubkey(made, key.get()) &&
      auth::add_extension(
          made, issuer, NID_key_usage,
          std::string("critical,digitalSignature,keyEncipherment") + (authority ? ",keyCertSign" : "")) &&
      auth::add_extension(made, issuer, NID_ext_key_usage, "serverAuth,clientAuth") &&
      auth::add_extension(made, issuer, NID_basic_constraints, authority ? "critical,CA:TRUE" : "critical,CA:FALSE") &&
      auth::add_extension(made, issuer, NID_subject_key_identifier, "hash") &&
      (!parent || !X509_get0_subject_key_id(issuer) ||
       auth::add_extension(made, issuer, NID_authority_key_identifier, "keyid")) &&
      ((names.dns.empty() && names.ips.empty()) || auth::add_alternative_names(made, names)) &&
      X509_sign(made, signing_key, EVP_PKEY_is_a(signing_key, "ED25519") ? nullptr : EVP_sha256()) > 0;
  if (!ok) return chart_error(auth::openssl_error("error creating certificate").message);
  std::string text = TRY(auth::to_pem(made));
  std::string secret = TRY(key_text(key.get()));
  return certificate_value(c.heap, std::move(text), std::move(secret));
}

Result<Value> new_private_key(const Call& c) {
  const std::string& type = c.text(0);
  const bool rsa = type.empty() || type == "rsa";
  if (!rsa && type != "ecdsa" && type != "ed25519")
    return chart_error("the type is rsa, ecdsa or ed25519, not " + type);
  if (!c.heap.work(rsa ? 6 * kStepsOfAKey : kStepsOfAKey / 20)) return over_budget();
  Random* random = TRY(rendering(c).random("key " + type));
  const auth::KeyPtr key = rsa ? rsa_key(*random, 4096) : type == "ecdsa" ? ecdsa_key(*random) : ed25519_key(*random);
  return result_of(TRY(key_text(key.get())));
}

Result<Value> custom_certificate(const Call& c) {
  const std::string certificate = base64_decode(c.text(0)).value_or(""), key = base64_decode(c.text(1)).value_or("");
  c.heap.work(kStepsOfAKey / 20);
  TRY(given_certificate(certificate));
  TRY(given_key(key));
  return certificate_value(c.heap, certificate, key);
}

constexpr Function kCertificateFunctions[] = {
    {"genCA", "si", GIVES(issue_certificate(c, Signer::kAuthority))},
    {"genCAWithKey", "sis", GIVES(issue_certificate(c, Signer::kAuthority))},
    {"genSelfSignedCert", "slli", GIVES(issue_certificate(c, Signer::kItself))},
    {"genSelfSignedCertWithKey", "sllis", GIVES(issue_certificate(c, Signer::kItself))},
    {"genSignedCert", "sllim", GIVES(issue_certificate(c, Signer::kGiven))},
    {"genSignedCertWithKey", "sllims", GIVES(issue_certificate(c, Signer::kGiven))},
    {"genPrivateKey", "s", new_private_key},
    {"buildCustomCert", "ss", custom_certificate},
};

}  // namespace

Functions certificate_functions() { return kCertificateFunctions; }

}  // namespace skerry::helm
