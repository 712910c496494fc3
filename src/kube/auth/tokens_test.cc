#include "kube/auth/tokens.h"

#include <doctest/doctest.h>

#include "kube/auth/certificates.h"
#include "lib/base/strings.h"

using namespace skerry;
using namespace skerry::auth;

namespace {

struct FakeClock final : Clock {
  int64_t seconds = 1800000000;
  WallTime now() const override { return WallTime(std::chrono::seconds(seconds)); }
  MonoTime mono() const override { return {}; }
};

ServiceAccountClaims claims_at(int64_t now) {
  ServiceAccountClaims c;
  c.ns = "ns";
  c.name = "sa";
  c.uid = "u1";
  c.pod_name = "p";
  c.pod_uid = "u2";
  c.id = "j";
  c.issued_at = now;
  c.expires_at = now + 600;
  return c;
}

}  // namespace

TEST_CASE("join tokens: the full form pins the authority, the bare secret does not") {
  std::string hash(64, 'a');
  auto token = JoinToken::parse("K10" + hash + "::server:s3cret\n");
  REQUIRE(token);
  CHECK(token->ca_hash == hash);
  CHECK(token->user == "server");
  CHECK(token->format() == "K10" + hash + "::server:s3cret");
  auto bare = JoinToken::parse("s3cret");
  REQUIRE(bare);
  CHECK(bare->ca_hash.empty());
  for (const char* bad : {"", "K10", "K10abc::server:x", "K10::server:x", "a b"})
    CHECK_MESSAGE(!JoinToken::parse(bad), bad);
  CHECK(!JoinToken::parse("K10" + hash + "::server:"));
}

TEST_CASE("join tokens: a plain secret arrives at the server as it was chosen") {
  const std::pair<const char*, const char*> rows[] = {
      {"s3cret", "s3cret"},       {"s3cret\r\n", "s3cret"}, {"\xEF\xBB\xBFs3cret\r\n", "s3cret"},
      {"pass:word", "pass:word"}, {"a::b", "a::b"},         {"server:s3cret", "s3cret"}};
  for (const auto& row : rows) {
    CAPTURE(row.first);
    const auto token = JoinToken::parse(row.first);
    REQUIRE(token);
    const auto received = JoinToken::parse(token->bearer("a CA"));
    REQUIRE(received);
    CHECK(received->ca_hash == sha256_hex("a CA"));
    CHECK(received->secret == row.second);
  }
}

TEST_CASE("service account tokens: what is signed verifies, and only that") {
  FakeClock clock;
  auto key = make_private_key();
  REQUIRE(key);
  auto signer = TokenSigner::create(*key, "https://issuer");
  REQUIRE(signer);
  auto token = signer->sign(claims_at(clock.seconds));
  REQUIRE(token);
  auto claims = signer->verify(*token, {}, clock);
  REQUIRE(claims);
  CHECK(claims->user().name == "system:serviceaccount:ns:sa");
  CHECK(claims->pod_uid == "u2");

  auto other = TokenSigner::create(*make_private_key(), "https://issuer");
  REQUIRE(other);
  CHECK(!other->verify(*token, {}, clock));
  CHECK(!signer->verify(*token, {"vault"}, clock));
  auto parts = split(*token, '.');
  std::string none = base64url_encode("{\"alg\":\"none\"}") + "." + std::string(parts[1]) + ".";
  CHECK(!signer->verify(none, {}, clock));
  std::string changed = *token;
  changed[parts[0].size() + 5] ^= 1;
  CHECK(!signer->verify(changed, {}, clock));
  clock.seconds += 700;
  CHECK(!signer->verify(*token, {}, clock));
}

TEST_CASE("service account tokens: each use of one is checked against its own audiences") {
  const FakeClock clock;
  const TokenSigner signer = TokenSigner::create(make_private_key().value(), "https://issuer").value();
  ServiceAccountClaims claims = claims_at(clock.seconds);
  claims.audiences = {"vault", "queue"};
  const std::string token = signer.sign(claims).value();
  for (const std::string& audience : claims.audiences)
    CHECK(signer.verify(token, {audience}, clock).value().audiences == std::vector{audience});
  CHECK_FALSE(signer.verify(token, {}, clock));
}

TEST_CASE("service account tokens: end with their account and their pod") {
  FakeClock clock;
  auto signer = TokenSigner::create(*make_private_key(), "https://issuer");
  REQUIRE(signer);
  auto token = signer->sign(claims_at(clock.seconds));
  REQUIRE(token);
  std::string pod_uid = "u2", account_uid = "u1", deleted;
  TokenAuthenticator tokens(
      *signer, clock,
      [&](const api::Gvr& gvr, const std::string& ns, const std::string& name) -> Result<api::ObjectPtr> {
        std::string uid = gvr == api::kPods ? pod_uid : account_uid;
        if (uid.empty()) return Error(Reason::kNotFound, "gone");
        Json metadata = {{"name", name}, {"namespace", ns}, {"uid", uid}};
        if (gvr == api::kPods && !deleted.empty()) metadata["deletionTimestamp"] = deleted;
        return api::Object::from_json({{"metadata", metadata}});
      });
  CHECK(tokens.authenticate(*token));
  pod_uid = "another";
  CHECK(!tokens.authenticate(*token));
  pod_uid = "u2";
  deleted = format_rfc3339(clock.now() - std::chrono::seconds(30));
  CHECK(tokens.authenticate(*token));  // it ends
  deleted = format_rfc3339(clock.now() - std::chrono::seconds(90));
  CHECK(!tokens.authenticate(*token));  // its node does not answer
  deleted.clear();
  account_uid = "";
  CHECK(!tokens.authenticate(*token));
}

TEST_CASE("service account tokens: one that is bound to a node ends with it") {
  FakeClock clock;
  auto signer = TokenSigner::create(*make_private_key(), "https://issuer");
  REQUIRE(signer);
  auto claims = claims_at(clock.seconds);
  claims.pod_name = claims.pod_uid = "";
  claims.node_name = "n1";
  claims.node_uid = "u3";
  auto token = signer->sign(claims);
  REQUIRE(token);
  std::string node_uid = "u3";
  TokenAuthenticator tokens(
      *signer, clock, [&](const api::Gvr& gvr, const std::string&, const std::string& name) -> Result<api::ObjectPtr> {
        return api::Object::from_json({{"metadata", {{"name", name}, {"uid", gvr == api::kNodes ? node_uid : "u1"}}}});
      });
  CHECK(tokens.authenticate(*token));
  node_uid = "another";
  CHECK(!tokens.authenticate(*token));
}

TEST_CASE("service account tokens: those of an earlier name and key of the cluster go on to be good") {
  FakeClock clock;
  const std::string old_key = *make_private_key();
  auto before = TokenSigner::create(old_key, "https://old");
  REQUIRE(before);
  auto token = before->sign(claims_at(clock.seconds));
  REQUIRE(token);
  const std::string new_key = *make_private_key();
  auto now = TokenSigner::create(new_key, "https://new", {.issuers = {"https://old"}, .keys_pem = {old_key}});
  REQUIRE(now);
  CHECK(now->verify(*token, {}, clock));
  CHECK_FALSE(TokenSigner::create(new_key, "https://new", {.keys_pem = {old_key}})->verify(*token, {}, clock));
  CHECK_FALSE(TokenSigner::create(new_key, "https://new", {.issuers = {"https://old"}})->verify(*token, {}, clock));
  CHECK(now->jwks()["keys"].size() == 2);
  const Json about = now->openid_configuration();
  CHECK(about["issuer"] == "https://new");
  CHECK(about["jwks_uri"] == "https://new/openid/v1/jwks");
  CHECK(TokenSigner::create(new_key, "cluster")->openid_configuration().is_null());
}

TEST_CASE("service account tokens: one that is kept in a Secret is good while it stands there") {
  FakeClock clock;
  auto signer = TokenSigner::create(*make_private_key(), "https://issuer");
  REQUIRE(signer);
  ServiceAccountClaims claims;
  claims.ns = "ns", claims.name = "sa", claims.uid = "u1", claims.secret_name = "s";
  const std::string token = signer->sign(claims).value();
  Json secret = {{"metadata", {{"name", "s"}, {"uid", "u2"}}}, {"data", {{"token", base64_encode(token)}}}};
  TokenAuthenticator tokens(
      *signer, clock, [&](const api::Gvr& gvr, const std::string&, const std::string& name) -> Result<api::ObjectPtr> {
        if (gvr == api::kSecrets) return api::Object::from_json(secret);
        return api::Object::from_json({{"metadata", {{"name", name}, {"uid", "u1"}}}});
      });
  auto known = tokens.authenticate(token);
  REQUIRE(known);
  CHECK(known->user().name == "system:serviceaccount:ns:sa");
  CHECK(known->audiences == std::vector<std::string>{"https://issuer"});
  CHECK_FALSE(tokens.authenticate(token, {"vault"}));
  secret["metadata"]["labels"] = {{kTokenInvalidSince, "2026-01-01"}};
  CHECK(tokens.authenticate(token).error().message.find("has been marked invalid") != std::string::npos);
  secret["metadata"].erase("labels");
  secret["data"]["token"] = "b3RoZXI=";
  CHECK(tokens.authenticate(token).error().message == "Token does not match server's copy");
}
