// Tokens that somebody typed: what is read can be written and reads as the same.
#include <cstddef>
#include <cstdint>
#include <cstdlib>

#include "kube/auth/limited_token.h"
#include "kube/auth/tokens.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using skerry::auth::JoinToken;
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  if (auto limited = skerry::auth::LimitedTokenText::parse(text); limited && limited->format() != text) abort();
  auto token = JoinToken::parse(text);
  if (!token) return 0;
  auto again = JoinToken::parse(token->format());
  if (!again || again->ca_hash != token->ca_hash || again->user != token->user || again->secret != token->secret)
    abort();
  return 0;
}
