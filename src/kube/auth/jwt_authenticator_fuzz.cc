// Any claims that a provider has signed, under any configuration of it: nobody is believed whom another has issued.
#include <cstdint>
#include <cstdlib>

#include "kube/auth/jwt_authenticator.h"
#include "kube/auth/test_tokens.h"

using namespace skerry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  static const auto issuer = auth::TestIssuer::es256();
  static const auto keys = auth::JwtKey::from_key_set(issuer.key_set("k"));
  static const SystemClock clock;
  const auto input = json::parse_json(text);
  if (!input) return 0;
  const auto provider = auth::JwtAuthenticator::create(json::find(*input, "provider"));
  if (!provider) return 0;
  const std::string signed_claims = issuer.sign(json::find(*input, "claims"));
  const auto token = auth::Jwt::parse(signed_claims);
  if (token && provider->authenticate(*token, keys, clock) && token->issuer() != provider->issuer()) abort();
  return 0;
}
