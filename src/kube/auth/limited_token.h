// LimitedToken: a join token that ends: after a time, after a number of machines, or both.
//
// The text is "<id>.<secret>", as kubeadm and k3s have it: six and sixteen of [a-z0-9]. The cluster keeps it as the
// Secret kube-system/<id>.join-token.skerry, which holds a salted hash: who reads it cannot join with it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "lib/json/json.h"

namespace skerry::auth {

// "sha256:<salt>:<hash>": how secrets of machines are kept. They are random, so that one round is enough.
std::string hash_secret(std::string_view secret, Random& random);
bool is_hash_of(std::string_view hash, std::string_view secret);

struct LimitedToken {
  std::string id;
  std::string hash;
  std::optional<WallTime> expires;  // none: never
  std::optional<int64_t> uses;      // machines that may still join; none: any number
  std::string description;

  bool expired(WallTime now) const { return expires && *expires <= now; }
  bool accepts(std::string_view secret, WallTime now) const;

  Json to_secret() const;
  static std::optional<LimitedToken> from_secret(const Json& secret);  // none: it is another kind of Secret, or damaged
  static std::string secret_name(std::string_view id) { return std::string(id) + ".join-token.skerry"; }
};
inline constexpr std::string_view kLimitedTokenType = "skerry.io/join-token";

struct LimitedTokenText {
  std::string id, secret;
  static std::optional<LimitedTokenText> parse(std::string_view text);
  static LimitedTokenText make(Random& random);
  std::string format() const { return id + "." + secret; }
};

}  // namespace skerry::auth
