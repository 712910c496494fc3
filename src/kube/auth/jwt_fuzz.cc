// Any bytes as a token of any kind, a key set, a certificate or a request for one: never more than a refusal.
#include "kube/auth/certificates.h"
#include "kube/auth/signing_request.h"
#include "kube/auth/static_tokens.h"
#include "kube/auth/tokens.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace skerry;
  static const auth::TokenSigner signer =
      *auth::TokenSigner::create(*auth::make_private_key(), "https://kubernetes.default.svc.cluster.local");
  static const SystemClock clock;
  std::string_view text(reinterpret_cast<const char*>(data), size);
  (void)signer.verify(text, {}, clock);
  (void)auth::JoinToken::parse(text);
  (void)auth::parse_certificate(text);
  (void)auth::SigningRequest::parse(text);
  (void)auth::StaticTokens::parse(text);
  (void)auth::JwtKey::from_pem(text);
  if (auto set = json::parse_json(text)) (void)auth::JwtKey::from_key_set(*set);
  return 0;
}
