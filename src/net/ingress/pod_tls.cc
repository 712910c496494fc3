#include "net/ingress/pod_tls.h"

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>

#include "lib/base/strings.h"
#include "net/ingress/client_tls.h"

namespace skerry::ingress {
namespace {

constexpr unsigned char kOnlyHttp2[] = "\002h2";

struct ContextWithNames {
  http::SslContext context;
  std::vector<std::string> alt_names;
};

bool has_alt_name(X509* certificate, const std::string& name) {
  if (name.find(':') == name.npos)
    return X509_check_host(certificate, name.data(), name.size(), X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, nullptr) == 1;
  auto* all = static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
  bool found = false;
  for (int i = 0; i < sk_GENERAL_NAME_num(all); i++)
    if (const GENERAL_NAME* one = sk_GENERAL_NAME_value(all, i); one->type == GEN_URI) {
      const ASN1_STRING* uri = one->d.uniformResourceIdentifier;
      found |= name == std::string_view(reinterpret_cast<const char*>(uri->data), static_cast<size_t>(uri->length));
    }
  GENERAL_NAMES_free(all);
  return found;
}

// In place of the name that is sent as SNI.
int verify_by_alt_names(X509_STORE_CTX* chain, void* made) {
  X509_VERIFY_PARAM_set1_host(X509_STORE_CTX_get0_param(chain), nullptr, 0);
  if (X509_verify_cert(chain) != 1) return 0;
  for (const std::string& name : static_cast<ContextWithNames*>(made)->alt_names)
    if (has_alt_name(X509_STORE_CTX_get0_cert(chain), name)) return 1;
  X509_STORE_CTX_set_error(chain, X509_V_ERR_HOSTNAME_MISMATCH);
  return 0;
}

Result<http::SslContext> make_pod_context(const Trust& trust, bool http2) {
  // OpenSSL would ask the terminal for a password.
  for (const std::string* pem : {&trust.ca_pem, &trust.cert_pem, &trust.key_pem})
    if (pem->find("ENCRYPTED") != pem->npos) return Error(Reason::kBadRequest, "it is encrypted");
  if (trust.verify && trust.name.empty() && trust.alt_names.empty())
    return Error(Reason::kBadRequest, "there is no name to verify");
  TRY(check_chain_size(trust.cert_pem, trust.key_pem));
  http::SslContext context = TRY(http::make_client_context(
      {.ca_pem = trust.ca_pem, .cert_pem = trust.cert_pem, .key_pem = trust.key_pem, .insecure = !trust.verify}));
  if (!trust.cert_pem.empty()) TRY(check_key_size(context));
  SSL_CTX_set_max_cert_list(context.get(), kMostChainBytes);
  if (http2) SSL_CTX_set_alpn_protos(context.get(), kOnlyHttp2, sizeof kOnlyHttp2 - 1);
  if (!trust.verify || trust.alt_names.empty()) return context;
  const auto made = std::make_shared<ContextWithNames>(ContextWithNames{context, trust.alt_names});
  SSL_CTX_set_cert_verify_callback(context.get(), verify_by_alt_names, made.get());
  return http::SslContext(made, context.get());
}

}  // namespace

Result<Trust> with_secret(Trust trust, const Json& secret) {
  const auto fill = [&](std::string& pem, const char* key) {
    if (pem.empty()) pem = base64_decode(json::str(secret, {"data", key})).value_or("");
  };
  fill(trust.ca_pem, "ca.crt");
  fill(trust.cert_pem, "tls.crt");
  fill(trust.key_pem, "tls.key");
  if (trust.verify && trust.ca_pem.empty()) return Error(Reason::kBadRequest, "it has no ca.crt");
  return trust;
}

Result<http::SslContext> PodTls::context_for(const Trust& trust, bool http2) {
  Target key{.http2 = http2, .trust = trust};
  if (!trust.verify || !trust.name.empty()) key.trust.name = "any";  // each connection is told its own
  http::SslContext& context = made_[key];
  if (context) return context;
  if (trust.verify && trust.ca_pem.empty() && system_cas_) key.trust.ca_pem = system_cas_();
  context = TRY(make_pod_context(key.trust, http2));
  return context;
}

Result<http::SslContext> PodTls::context_of(const Target& target, const Json& secret) {
  if (target.trust.secret.empty()) return context_for(target.trust, target.http2);
  if (secret.is_null()) return Error(Reason::kNotFound, "not found");
  const Trust trust = TRY(with_secret(target.trust, secret));
  return context_for(trust, target.http2);
}

void PodTls::forget_the_unused() {
  std::erase_if(made_, [](const auto& entry) { return entry.second.use_count() <= 1; });
}

}  // namespace skerry::ingress
