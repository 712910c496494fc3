#include "kube/auth/signing_request.h"

#include <algorithm>
#include <set>

#include "kube/api/node.h"
#include "kube/auth/openssl.h"
#include "lib/base/strings.h"

namespace skerry::auth {
namespace {

using RequestPtr = std::unique_ptr<X509_REQ, Free<X509_REQ_free>>;

constexpr std::string_view kDigitalSignature = "digital signature", kKeyEncipherment = "key encipherment",
                           kClientAuth = "client auth", kServerAuth = "server auth";

Error not_signed(const std::string& why) { return {Reason::kBadRequest, why}; }

// Keys that Kubernetes' tools can work with.
bool is_known_kind(const EVP_PKEY* key) {
  const int kind = key ? EVP_PKEY_get_base_id(key) : EVP_PKEY_NONE;
  return kind == EVP_PKEY_RSA || kind == EVP_PKEY_EC || kind == EVP_PKEY_ED25519;
}

AlternativeNames names_in(X509_REQ* request) {
  struct Extensions {
    STACK_OF(X509_EXTENSION) * all;
    ~Extensions() { sk_X509_EXTENSION_pop_free(all, X509_EXTENSION_free); }
  } extensions{X509_REQ_get_extensions(request)};
  const GeneralNamesPtr names(
      static_cast<GENERAL_NAMES*>(X509V3_get_d2i(extensions.all, NID_subject_alt_name, nullptr, nullptr)));
  return read_alternative_names(names.get());
}

// Of a kubelet, for either side of a connection.
Status check_kubelet(const SigningRequest& request, const std::vector<std::string>& usages, bool serves) {
  const AlternativeNames& names = request.names;
  if (request.organizations != std::vector<std::string>{"system:nodes"})
    return not_signed("subject organization is not system:nodes");
  if (serves && names.dns.empty() && names.ips.empty()) return not_signed("DNS or IP subjectAltName is required");
  if (!serves && !names.dns.empty()) return not_signed("DNS subjectAltNames are not allowed");
  if (!names.emails.empty()) return not_signed("Email subjectAltNames are not allowed");
  if (!serves && !names.ips.empty()) return not_signed("IP subjectAltNames are not allowed");
  if (!names.uris.empty()) return not_signed("URI subjectAltNames are not allowed");
  if (api::node_of_user(request.common_name).empty())
    return not_signed("subject common name does not begin with system:node:");
  // Only RSA keys encipher others.
  std::set<std::string_view> given(usages.begin(), usages.end());
  given.erase(kKeyEncipherment);
  if (given != std::set{kDigitalSignature, serves ? kServerAuth : kClientAuth})
    return not_signed(serves ? "usages did not match [digital signature key encipherment server auth]"
                             : "usages did not match [client auth digital signature key encipherment]");
  return {};
}

Status check_client(const SigningRequest& request, const std::vector<std::string>& usages) {
  for (const auto& usage : usages)
    if (usage != kDigitalSignature && usage != kKeyEncipherment && usage != kClientAuth)
      return not_signed("invalid usage for client certificate: " + usage);
  if (std::find(usages.begin(), usages.end(), kClientAuth) == usages.end())
    return not_signed("missing required usage for client certificate: " + std::string(kClientAuth));
  // Refused when it is created, too; this one may come from a snapshot.
  for (const auto& organization : request.organizations)
    if (is_reserved_group(organization)) return not_signed("use of group " + organization + " is not allowed");
  return {};
}

}  // namespace

bool is_own_signer(std::string_view signer) {
  return signer == kClientSigner || signer == kKubeletClientSigner || signer == kKubeletServingSigner;
}

bool is_reserved_group(std::string_view organization) {
  return organization == "system:masters" || organization == "skerry:join";
}

Result<SigningRequest> SigningRequest::parse(std::string_view pem) {
  BioPtr bio(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  char *name = nullptr, *header = nullptr;
  unsigned char* bytes = nullptr;
  long size = 0;
  const bool read = PEM_read_bio(bio.get(), &name, &header, &bytes, &size) == 1;
  const bool is_request = read && std::string_view(name) == "CERTIFICATE REQUEST";
  const unsigned char* at = bytes;
  const RequestPtr asked(is_request ? d2i_X509_REQ(nullptr, &at, size) : nullptr);
  OPENSSL_free(name);
  OPENSSL_free(header);
  OPENSSL_free(bytes);
  EVP_PKEY* key = asked ? X509_REQ_get0_pubkey(asked.get()) : nullptr;
  const bool known = is_known_kind(key);
  const bool own = known && X509_REQ_verify(asked.get(), key) == 1;
  ERR_clear_error();
  if (!is_request) return Error(Reason::kBadRequest, "PEM block type must be CERTIFICATE REQUEST");
  if (!asked) return Error(Reason::kBadRequest, "the certificate request is malformed");
  if (!known) return Error(Reason::kBadRequest, "the certificate request has no RSA, ECDSA or Ed25519 key");
  if (!own) return Error(Reason::kBadRequest, "the certificate request is not signed by its own key");

  SigningRequest out;
  const X509_NAME* subject = X509_REQ_get_subject_name(asked.get());
  if (auto names = name_entries(subject, NID_commonName); !names.empty()) out.common_name = names.back();
  out.organizations = name_entries(subject, NID_organizationName);
  out.names = names_in(asked.get());
  unsigned char* der = nullptr;
  const int length = i2d_PUBKEY(key, &der);
  if (length > 0) out.public_key.assign(reinterpret_cast<char*>(der), static_cast<size_t>(length));
  OPENSSL_free(der);
  ERR_clear_error();
  return out;
}

Result<Grant> check_request(std::string_view signer, const SigningRequest& request,
                            const std::vector<std::string>& usages) {
  if (signer == kClientSigner) TRY(check_client(request, usages));
  else if (is_own_signer(signer)) TRY(check_kubelet(request, usages, signer == kKubeletServingSigner));
  else return not_signed("no signer of this cluster's own: " + std::string(signer));
  auto has = [&](std::string_view usage) { return std::find(usages.begin(), usages.end(), usage) != usages.end(); };
  Grant grant;
  grant.digital_signature = has(kDigitalSignature);
  grant.key_encipherment = has(kKeyEncipherment);
  grant.client = has(kClientAuth);
  grant.server = has(kServerAuth);
  return grant;
}

Result<std::string> Authority::sign(const SigningRequest& request, const Grant& grant) const {
  const CertPtr issuer = TRY(parse_x509(pair_.cert_pem));
  const KeyPtr issuer_key = TRY(parse_private_key(pair_.key_pem));
  auto* at = reinterpret_cast<const unsigned char*>(request.public_key.data());
  const KeyPtr key(d2i_PUBKEY(nullptr, &at, static_cast<long>(request.public_key.size())));
  const CertPtr cert(X509_new());
  X509_NAME* subject = cert ? X509_get_subject_name(cert.get()) : nullptr;
  bool ok = key && subject && X509_set_version(cert.get(), X509_VERSION_3) && set_serial(cert.get()) &&
            set_times(cert.get(), asn1_time(grant.not_before), asn1_time(grant.not_after)) &&
            X509_set_pubkey(cert.get(), key.get()) &&
            X509_set_issuer_name(cert.get(), X509_get_subject_name(issuer.get()));
  for (const auto& organization : request.organizations)
    ok = ok && add_name_entry(subject, NID_organizationName, organization);
  if (!request.common_name.empty()) ok = ok && add_name_entry(subject, NID_commonName, request.common_name);
  if (!grant.uid.empty()) ok = ok && add_uid(subject, grant.uid);
  std::string usage = "critical";
  if (grant.digital_signature) usage += ",digitalSignature";
  if (grant.key_encipherment) usage += ",keyEncipherment";
  if (usage != "critical") ok = ok && add_extension(cert.get(), issuer.get(), NID_key_usage, usage);
  ok = ok && add_extension(cert.get(), issuer.get(), NID_ext_key_usage, grant.server ? "serverAuth" : "clientAuth") &&
       add_extension(cert.get(), issuer.get(), NID_basic_constraints, "critical,CA:FALSE") &&
       add_extension(cert.get(), issuer.get(), NID_authority_key_identifier, "keyid");
  if (!request.names.empty()) ok = ok && add_alternative_names(cert.get(), request.names);
  ok = ok && X509_sign(cert.get(), issuer_key.get(), EVP_sha256()) > 0;
  if (!ok) return openssl_error("signing a certificate for \"" + request.common_name + "\"");
  return to_pem(cert.get());
}

}  // namespace skerry::auth
