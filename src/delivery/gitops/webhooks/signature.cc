#include "delivery/gitops/webhooks/signature.h"

#include <openssl/hmac.h>

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/crypto/primitives.h"

namespace skerry::gitops {
namespace {

bool is_hex_hmac(const EVP_MD* hash, std::string_view signature, std::string_view body, std::string_view token) {
  std::string mac(EVP_MAX_MD_SIZE, '\0');
  unsigned size = 0;
  if (HMAC(hash, token.data(), static_cast<int>(token.size()), crypt::data_of(body), body.size(), crypt::data_of(mac),
           &size) == nullptr)
    return false;
  return crypt::same_secret(hex_encode(mac.substr(0, size)), to_lower(signature));
}

// "sha256=HEX"
bool is_named_hmac(std::string_view signature, std::string_view body, std::string_view token) {
  const auto parts = split(signature, '=');
  const EVP_MD* hash = parts[0] == "sha256"   ? EVP_sha256()
                       : parts[0] == "sha512" ? EVP_sha512()
                       : parts[0] == "sha1"   ? EVP_sha1()
                                              : nullptr;
  return hash != nullptr && parts.size() == 2 && is_hex_hmac(hash, parts[1], body, token);
}

// GitLab's signing tokens follow the Standard Webhooks specification.
bool has_standard_webhook_signature(const http::Headers& headers, std::string_view body, std::string_view token) {
  constexpr std::string_view kPrefix = "whsec_";
  const std::string key = token.starts_with(kPrefix) ? base64_decode(token.substr(kPrefix.size())).value_or("") : "";
  if (key.empty()) return false;
  std::string content(headers.get("Webhook-Id"));
  content.append(".").append(headers.get("Webhook-Timestamp")).append(".").append(body);
  const std::string expected = "v1," + base64_encode(crypt::hmac_sha256(key, content));
  return std::ranges::any_of(split(headers.get("Webhook-Signature"), ' '),
                             [&](std::string_view given) { return crypt::same_secret(expected, given); });
}

}  // namespace

bool is_authentic_webhook(const http::Headers& headers, std::string_view body, std::string_view token) {
  if (token.empty()) return false;
  // Only the first header counts, so that a request costs one pass over its body.
  for (const char* name : {"X-Hub-Signature-256", "X-Hub-Signature", "X-Signature"})
    if (headers.has(name)) return is_named_hmac(headers.get(name), body, token);
  for (const char* name : {"X-Forgejo-Signature", "X-Gitea-Signature"})
    if (headers.has(name)) return is_hex_hmac(EVP_sha256(), headers.get(name), body, token);
  return crypt::same_secret(headers.get("X-Gitlab-Token"), token) ||
         has_standard_webhook_signature(headers, body, token);
}

}  // namespace skerry::gitops
