#include "kube/auth/limited_token.h"

#include <doctest/doctest.h>

#include "kube/auth/tokens.h"
#include "lib/base/strings.h"

using namespace skerry;
using namespace skerry::auth;

TEST_CASE("limited tokens: only their secret opens them, in time, as often as they say") {
  SeededRandom random(1);
  const WallTime now{std::chrono::seconds(1800000000)};
  LimitedTokenText text = LimitedTokenText::make(random);
  auto again = LimitedTokenText::parse(text.format());
  REQUIRE(again);
  CHECK(again->id == text.id);
  LimitedToken token{text.id, hash_secret(text.secret, random), now + std::chrono::hours(1), 1, "for the roof"};
  CHECK(token.accepts(text.secret, now));
  CHECK(!token.accepts("0123456789abcdef", now));
  CHECK(!token.accepts(text.secret, now + std::chrono::hours(1)));
  token.uses = 0;
  CHECK(!token.accepts(text.secret, now));
  token.uses = std::nullopt;
  token.expires = std::nullopt;
  CHECK(token.accepts(text.secret, now + std::chrono::days(1000)));
}

TEST_CASE("limited tokens: what is stored comes back, holds no secret, and a damaged limit is no freedom") {
  SeededRandom random(2);
  LimitedTokenText text = LimitedTokenText::make(random);
  LimitedToken token{text.id, hash_secret(text.secret, random), WallTime(std::chrono::seconds(1800000000)), 3, "d"};
  const Json stored = token.to_secret();
  CHECK(json::dump(stored).find(text.secret) == std::string::npos);
  auto back = LimitedToken::from_secret(stored);
  REQUIRE(back);
  CHECK(back->expires == token.expires);
  CHECK(back->uses == token.uses);
  CHECK(back->description == "d");
  for (const char* field : {"expiration", "uses"}) {
    Json damaged = stored;
    damaged["data"][field] = base64_encode("x");
    CHECK(!LimitedToken::from_secret(damaged));
  }
  Json other = stored;
  other["type"] = "Opaque";
  CHECK(!LimitedToken::from_secret(other));
}

TEST_CASE("limited tokens: their text") {
  for (const char* bad : {"", "abcdef", "abcdef.0123456789abcde", "abcdef.0123456789abcdeF", "abcde.00123456789abcdef",
                          "abcdef:0123456789abcdef"})
    CHECK_MESSAGE(!LimitedTokenText::parse(bad), bad);
  // As k3s prints them, without a user.
  auto token = JoinToken::parse("K10" + std::string(64, 'a') + "::abcdef.0123456789abcdef");
  REQUIRE(token);
  CHECK(token->user == "node");
  CHECK(token->secret == "abcdef.0123456789abcdef");
}
