#include "kube/auth/jwt_authenticator.h"

#include <doctest/doctest.h>

#include "kube/auth/static_tokens.h"
#include "kube/auth/test_tokens.h"
#include "lib/json/yaml.h"

using namespace skerry;
using namespace skerry::auth;

namespace {

struct NoonClock final : Clock {
  WallTime now() const override { return WallTime(std::chrono::seconds(1800000000)); }
  MonoTime mono() const override { return {}; }
};

Json configured(const std::string& mappings, const std::string& more = "") {
  auto config = json::parse_yaml("issuer: {url: https://id.example, audiences: [k8s]}\nclaimMappings:\n" + mappings +
                                 "\n" + more);
  REQUIRE_MESSAGE(config, mappings);
  return *config;
}

const TestIssuer& issuer() {
  static const TestIssuer one = TestIssuer::es256();
  return one;
}

// "name uid [groups] {extra}", or why not.
std::string who(const Json& config, const Json& more) {
  auto authenticator = JwtAuthenticator::create(config);
  if (!authenticator) return authenticator.error().message;
  Json claims = {{"iss", "https://id.example"}, {"aud", "k8s"}, {"exp", 1800000100}, {"sub", "jane"}};
  if (more.is_object()) claims.merge_patch(more);
  const std::string token = issuer().sign(claims);
  auto user = authenticator->authenticate(Jwt::parse(token).value(), JwtKey::from_pem(issuer().public_pem()).value(),
                                          NoonClock());
  if (!user) return user.error().message;
  return user->name + " " + user->uid + " " + json::dump(user->groups) + " " + json::dump(user->extra);
}

const char* kPlain = "  username: {claim: sub, prefix: 'id:'}\n  groups: {claim: groups, prefix: 'g:'}";

}  // namespace

TEST_CASE("providers: claims become a user, with what comes before them") {
  const Json plain = configured(kPlain);
  CHECK(who(plain, {}) == "id:jane  [] {}");
  CHECK(who(plain, {{"groups", {"a", "b"}}}) == "id:jane  [\"g:a\",\"g:b\"] {}");
  CHECK(who(plain, {{"groups", "a"}}) == "id:jane  [\"g:a\"] {}");
  CHECK(who(plain, {{"groups", {"a", 1}}}).find("parse groups claim") != std::string::npos);
  CHECK(who(plain, {{"sub", nullptr}}) == "oidc: parse claim \"sub\": claim not present");
  const Json email = configured("  username: {claim: email, prefix: ''}");
  CHECK(who(email, {{"email", "a@b"}}) == "a@b  [] {}");
  CHECK(who(email, {{"email", "a@b"}, {"email_verified", false}}) == "oidc: email not verified");
}

TEST_CASE("providers: a token has to be signed, in time, and for us") {
  const Json plain = configured(kPlain);
  CHECK(who(plain, {{"exp", 1799999999}}) == "oidc: token is expired");
  CHECK(who(plain, {{"exp", nullptr}}) == "oidc: token is expired");
  CHECK(who(plain, {{"nbf", 1800000050}}) == "id:jane  [] {}");
  CHECK(who(plain, {{"nbf", 1800000090}}).find("not before") != std::string::npos);
  CHECK(who(plain, {{"aud", {"x", "k8s"}}}) == "id:jane  [] {}");
  CHECK(who(plain, {{"aud", "x"}}) == "oidc: it is for another audience");
  CHECK(who(plain, {{"iss", "https://id.example/"}}) == "oidc: another issuer");

  auto only_rsa = JwtAuthenticator::create(plain, {"RS256"});
  REQUIRE(only_rsa);
  const std::string token = issuer().sign({{"iss", "https://id.example"}});
  const auto keys = JwtKey::from_pem(issuer().public_pem()).value();
  CHECK(only_rsa->authenticate(Jwt::parse(token).value(), keys, NoonClock()).error().message ==
        "oidc: id token signed with unsupported algorithm \"ES256\"");
  const auto others = JwtKey::from_pem(TestIssuer::es256().public_pem()).value();
  CHECK(JwtAuthenticator::create(plain)->authenticate(Jwt::parse(token).value(), others, NoonClock()).error().message ==
        "oidc: failed to verify signature");
}

TEST_CASE("providers: rules in CEL make the user and judge him") {
  const Json config = configured(R"y(
  username: {expression: "'x:' + claims.sub"}
  groups: {expression: "claims.roles.split(',')"}
  uid: {expression: "claims.sub"}
  extra:
  - {key: example.com/team, valueExpression: "claims.?team.orValue('')"})y",
                                 R"y(
claimValidationRules:
- {claim: hd, requiredValue: example.com}
- {expression: "claims.exp - claims.iat <= 3600", message: too long}
userValidationRules:
- {expression: "!user.username.startsWith('x:system:')", message: reserved}
- {expression: "user.groups.all(g, g != 'root')", message: no root})y");
  const Json good = {{"roles", "a,b"}, {"hd", "example.com"}, {"iat", 1800000000}};
  auto with = [&](Json more) {
    Json claims = good;
    if (more.is_object()) claims.merge_patch(more);
    return who(config, claims);
  };
  CHECK(with({}) == "x:jane jane [\"a\",\"b\"] {}");
  CHECK(with({{"team", "red"}}) == "x:jane jane [\"a\",\"b\"] {\"example.com/team\":[\"red\"]}");
  CHECK(with({{"hd", "b"}}) == "oidc: required claim hd value does not match");
  CHECK(with({{"iat", 1700000000}}).find("failed: too long") != std::string::npos);
  CHECK(with({{"sub", "system:a"}}).find("failed: reserved") != std::string::npos);
  CHECK(with({{"roles", "root"}}).find("failed: no root") != std::string::npos);
  CHECK(with({{"roles", 7}}).find("oidc: error evaluating") != std::string::npos);
}

TEST_CASE("providers: an address is verified also if it is selected as optional") {
  const Json verified = {{"email", "a@b"}, {"email_verified", true}};
  const Json unverified = {{"email", "a@b"}, {"email_verified", false}};
  const Json ruled =
      configured("  username: {expression: claims.email}",
                 "claimValidationRules: [{expression: 'claims.?email_verified.orValue(true) == true', message: nay}]");
  CHECK(who(ruled, verified) == "a@b  [] {}");
  CHECK(who(ruled, unverified).contains("failed: nay"));
  const Json unruled = configured("  username: {expression: \"claims.?email.orValue(claims.sub)\"}");
  CHECK(who(unruled, {{"email_verified", false}}) == "jane  [] {}");
  CHECK(who(unruled, verified) == "a@b  [] {}");
  CHECK(who(unruled, unverified) == "oidc: email not verified");
}

TEST_CASE("providers: a rule can revoke a token by its ID") {
  const Json config = configured(kPlain, R"y(
userValidationRules:
- {expression: "user.extra['authentication.kubernetes.io/credential-id'] != ['JTI=lost']", message: revoked})y");
  CHECK(who(config, {{"jti", "kept"}}) == R"(id:jane  [] {"authentication.kubernetes.io/credential-id":["JTI=kept"]})");
  CHECK(who(config, {{"jti", "lost"}}).contains("failed: revoked"));
}

TEST_CASE("providers: only Google's issuer may lack its scheme") {
  Json config = configured(kPlain);
  CHECK(who(config, {{"iss", "id.example"}}) == "oidc: another issuer");
  config["issuer"]["url"] = "https://accounts.google.com";
  CHECK(who(config, {{"iss", "accounts.google.com"}}) == "id:jane  [] {}");
}

TEST_CASE("providers: what is configured wrongly is named") {
  struct Row {
    const char *config, *complaint;
  };
  const Row rows[] = {
      {"issuer: {url: http://a, audiences: [b]}", "issuer.url: URL scheme must be https"},
      {"issuer: {url: 'https://a?b', audiences: [b]}", "issuer.url: URL must not contain a query or fragment"},
      {"issuer: {url: https://a}", "issuer.audiences: at least one"},
      {"issuer: {url: https://a, audiences: [b, c]}", "issuer.audienceMatchPolicy: "},
      {"issuer: {url: https://a, audiences: [b]}", "claimMappings.username: claim or expression is required"},
      {"issuer: {url: https://a, audience: [b]}", "issuer.audience: unknown field"},
      {"issuer: {url: https://a, audiences: [b]}\nclaimMappings: {username: {claim: sub}}",
       "claimMappings.username.prefix: prefix is required"},
      {"issuer: {url: https://a, audiences: [b]}\nclaimMappings: {username: {expression: '1'}}",
       "claimMappings.username.expression: it is a int"},
      {"issuer: {url: https://a, audiences: [b]}\nclaimMappings: {username: {expression: 'claims.'}}",
       "claimMappings.username.expression: compilation failed: "},
      {"issuer: {url: https://a, audiences: [b]}\nclaimMappings: {username: {expression: claims.email}}",
       "claims.email_verified must be used"},
      {"issuer: {url: https://a, audiences: [b]}\nclaimMappings: {username: {claim: a, prefix: ''}, extra: [{key: "
       "kubernetes.io/a, valueExpression: \"''\"}]}",
       "claimMappings.extra[0].key: k8s.io, kubernetes.io and their subdomains are reserved"},
  };
  for (const Row& row : rows) {
    auto made = JwtAuthenticator::create(json::parse_yaml(row.config).value());
    REQUIRE_FALSE(made);
    CHECK_MESSAGE(made.error().message.find(row.complaint) != std::string::npos, made.error().message);
  }
}

TEST_CASE("static tokens: a file of tokens, users and groups") {
  auto tokens =
      StaticTokens::parse("t1,jane,7,\"dev,ops\"\n\nt2,joe,8\r\nt1,ann,9\n,nobody,1\n\"t,3\",\"a \"\"b\",c\n");
  REQUIRE(tokens);
  CHECK(tokens->size() == 3);
  CHECK(tokens->find("t1")->name == "ann");
  CHECK(tokens->find("t2")->uid == "8");
  CHECK(tokens->find("t,3")->name == "a \"b");
  CHECK_FALSE(tokens->find(""));
  CHECK_FALSE(tokens->find("t"));
  CHECK(StaticTokens::parse("t,u,i,\"a,b\"")->find("t")->groups == std::vector<std::string>{"a", "b"});
  for (const char* bad : {"t,u", "t,\"u,i", "t,u\"x\",i", "t,\"u\"x,i", "t,,i"})
    CHECK_MESSAGE(StaticTokens::parse(bad).error().message.starts_with("line 1 "), bad);
}
