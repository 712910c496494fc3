#include "kube/auth/jwt.h"

#include <doctest/doctest.h>

#include "kube/auth/test_tokens.h"

using namespace skerry;
using namespace skerry::auth;

TEST_CASE("tokens: each algorithm verifies with its own kind of key, from PEM and from a key set") {
  const Json claims = {{"iss", "x"}};
  const TestIssuer issuers[] = {TestIssuer::es256(), TestIssuer::rsa("RS256"), TestIssuer::rsa("RS512"),
                                TestIssuer::rsa("PS256")};
  for (const TestIssuer& issuer : issuers) {
    CAPTURE(issuer.algorithm);
    const std::string token = issuer.sign(claims, "k1");
    const auto jwt = Jwt::parse(token);
    REQUIRE(jwt);
    CHECK(jwt->issuer() == "x");
    CHECK(verified_by(JwtKey::from_pem(issuer.public_pem()).value(), *jwt));
    const auto set = JwtKey::from_key_set(issuer.key_set("k1"));
    REQUIRE(set.size() == 1);
    CHECK(set.front().id() == "k1");
    CHECK(verified_by(set, *jwt));
    for (const TestIssuer& other : issuers)
      if (&other != &issuer) CHECK_FALSE(verified_by(JwtKey::from_pem(other.public_pem()).value(), *jwt));
    std::string changed = token;
    changed[token.find('.') + 3] ^= 1;
    const auto forged = Jwt::parse(changed);
    CHECK_FALSE((forged && verified_by(set, *forged)));
  }
}

TEST_CASE("tokens: a public key is no shared secret, and no signature is none") {
  const TestIssuer issuer = TestIssuer::rsa("RS256");
  const auto keys = JwtKey::from_pem(issuer.public_pem()).value();
  for (const char* algorithm : {"none", "HS256", "", "ES256", "EdDSA"}) {
    const std::string text = base64url_encode("{\"alg\":\"" + std::string(algorithm) + "\"}") + "." +
                             base64url_encode("{\"iss\":\"x\"}") + ".";
    for (const std::string& signature : {std::string(), std::string(64, 'A')}) {
      const std::string token = text + signature;
      const auto jwt = Jwt::parse(token);
      REQUIRE(jwt);
      CHECK_FALSE(verified_by(keys, *jwt));
    }
  }
}

TEST_CASE("tokens: keys that are of no use are left out, whatever stands in a set") {
  const Json set = Json::parse(R"({"keys": [null, 1, {}, {"kty": "oct", "k": "AAAA"}, {"kty": "RSA", "n": "", "e": ""},
    {"kty": "RSA", "n": "AQAB", "e": "AQAB"}, {"kty": "EC", "crv": "P-256", "x": "AA", "y": "AA"},
    {"kty": "EC", "crv": "P-256", "x": "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA",
     "y": "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"}]})");
  CHECK(JwtKey::from_key_set(set).empty());
  Json encrypts = TestIssuer::es256().key_set("a");
  encrypts["keys"][0]["use"] = "enc";
  CHECK(JwtKey::from_key_set(encrypts).empty());
  CHECK(JwtKey::from_pem(TestIssuer::rsa("RS256", 512).public_pem()).error().is(Reason::kBadRequest));
  CHECK_FALSE(JwtKey::from_pem("nothing"));
}
