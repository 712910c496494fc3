// Tokens of an OpenID Connect provider, which stands in this process, and a proxy that names users.
#include "control/apiserver/bearer_tokens.h"

#include <doctest/doctest.h>

#include <atomic>
#include <thread>

#include "control/apiserver/front_proxy.h"
#include "kube/auth/certificates.h"
#include "kube/auth/test_tokens.h"
#include "lib/http/server.h"
#include "lib/http/test_certificates.h"

using namespace skerry;
using namespace skerry::apiserver;

namespace {

struct Provider {
  auth::TestIssuer issuer = auth::TestIssuer::rsa("RS256");
  std::string id = "k1";
  std::atomic<bool> away{false};
  std::atomic<int> asked{0};
  http::TestCertificate ca = http::make_test_ca("provider");
  std::string url;
  std::unique_ptr<http::Server> server;

  Provider() {
    const auto shown = http::make_test_certificate(ca, "localhost");
    http::ServerOptions options;
    options.tls = http::ServerTls{shown.cert_pem, shown.key_pem, ""};
    server = std::make_unique<http::Server>(std::move(options), [this](const http::Request& request, auto& writer) {
      ++asked;
      if (away) return writer.send(503, "text/plain", std::string("away"));
      const Json about = {{"issuer", url}, {"jwks_uri", url + "/keys"}};
      writer.send(200, "application/json", json::dump(request.path == "/keys" ? issuer.key_set(id) : about));
    });
    REQUIRE(server->start());
    url = "https://localhost:" + std::to_string(server->port());
  }
  ~Provider() { server->stop(); }

  auth::JwtAuthenticator authenticator() const {
    return auth::JwtAuthenticator::create(
               {{"issuer", {{"url", url}, {"audiences", {"k8s"}}, {"certificateAuthority", ca.cert_pem}}},
                {"claimMappings", {{"username", {{"claim", "sub"}, {"prefix", ""}}}}}})
        .value();
  }
  std::string token() const {
    return issuer.sign({{"iss", url}, {"aud", "k8s"}, {"sub", "jane"}, {"exp", 4000000000}}, id);
  }
};

// Its steady clock can be moved, as if time had passed.
struct MovedClock final : Clock {
  std::atomic<int64_t> ahead_s{0};
  WallTime now() const override { return SystemClock().now(); }
  MonoTime mono() const override { return SystemClock().mono() + seconds(ahead_s); }
};

}  // namespace

TEST_CASE("bearer tokens: a provider's are good once its keys are known, also while it is away") {
  Provider provider;
  MovedClock clock;
  const auto signer = auth::TokenSigner::create(*auth::make_private_key(), "https://cluster").value();
  BearerTokens tokens(
      signer, clock, [](auto&, auto&, auto&) -> Result<api::ObjectPtr> { return Error(Reason::kNotFound, ""); },
      auth::StaticTokens::parse("fixed,joe,1,dev").value(), {provider.authenticator()}, nullptr);
  auto name = [&](const std::string& token) {
    auto owner = tokens.authenticate(token);
    return owner ? owner->user.name : owner.error().message;
  };
  auto eventually = [&](const std::function<bool()>& condition) {
    for (int i = 0; i < 12000 && !condition(); ++i) std::this_thread::sleep_for(milliseconds(5));
    return condition();
  };
  REQUIRE_MESSAGE(eventually([&] { return name(provider.token()) == "jane"; }), name(provider.token()));
  const auto owner = tokens.authenticate(provider.token(), {"https://cluster"});
  REQUIRE(owner);
  CHECK(owner->user.groups == std::vector<std::string>{"system:authenticated"});
  CHECK(owner->audiences == std::vector<std::string>{"https://cluster"});
  CHECK_FALSE(tokens.authenticate(provider.token(), {"vault"}));
  CHECK(name("fixed") == "joe");
  CHECK(name("other").find("not a JSON Web Token") != std::string::npos);

  provider.away = true;
  const int asked = provider.asked;
  CHECK(name(provider.token()) == "jane");
  CHECK(provider.asked == asked);  // nobody waited for it

  // Another key: the first token that names it has it looked up.
  provider.away = false;
  provider.issuer = auth::TestIssuer::rsa("RS256");
  provider.id = "k2";
  CHECK(name(provider.token()) == "jane");

  // A provider may reuse the ID.
  clock.ahead_s = 60;
  provider.issuer = auth::TestIssuer::rsa("RS256");
  CHECK(name(provider.token()) == "jane");

  // Forged tokens do not flood the provider: three fetches at once, and one for every five seconds.
  const std::string good = provider.token();
  const int before = provider.asked;
  const MonoTime began = clock.mono();
  for (int i = 0; i < 200; ++i) {
    std::string forged = good;
    forged.replace(forged.size() - 20, 4, std::to_string(1000 + i));
    CHECK(name(forged) == "oidc: failed to verify signature");
  }
  CHECK(provider.asked - before <= 2 * (3 + (clock.mono() - began) / seconds(5)));  // two requests per fetch
  CHECK(name(good) == "jane");
}

TEST_CASE("front proxy: only who shows its certificate names others") {
  const auto ca = http::make_test_ca("proxies"), other = http::make_test_ca("proxies");
  const FrontProxy proxy({.ca_pem = ca.cert_pem, .allowed_names = {"front"}});
  auto user = [&](const std::string& authority, const char* name, bool verified = true) {
    http::Request request;
    request.headers = {{"x-remote-user", "jane"},
                       {"X-Remote-Group", "a"},
                       {"X-Remote-Group", "b"},
                       {"X-Remote-Uid", "7"},
                       {"X-Remote-Extra-Example.com%2Fteam", "red"}};
    auto peer = std::make_shared<http::PeerCertificate>();
    peer->verified = verified;
    peer->common_name = name;
    peer->authority = http::authorities_in(authority).front();
    request.peer = peer;
    return proxy.user_of(request);
  };
  const auto jane = user(ca.cert_pem, "front");
  REQUIRE(jane);
  CHECK(jane->name == "jane");
  CHECK(jane->uid == "7");
  CHECK(jane->groups == std::vector<std::string>{"a", "b"});
  CHECK(jane->extra.at("example.com/team") == std::vector<std::string>{"red"});
  CHECK_FALSE(user(other.cert_pem, "front"));
  CHECK_FALSE(user(ca.cert_pem, "another"));
  CHECK_FALSE(user(ca.cert_pem, "front", false));
}

TEST_CASE("bearer tokens: those of a provider that was away at the start have it asked again") {
  Provider provider;
  provider.away = true;
  MovedClock clock;
  const auto signer = auth::TokenSigner::create(*auth::make_private_key(), "https://cluster").value();
  BearerTokens tokens(
      signer, clock, [](auto&, auto&, auto&) -> Result<api::ObjectPtr> { return Error(Reason::kNotFound, ""); },
      auth::StaticTokens::parse("fixed,joe,1,dev").value(), {provider.authenticator()}, nullptr);
  const std::string token = provider.token();
  for (int i = 0; i < 12000 && !tokens.authenticate(token); ++i) {
    provider.away = provider.asked < 6;  // by itself the server pauses for minutes by then
    clock.ahead_s += 11;
    std::this_thread::sleep_for(milliseconds(5));
  }
  CHECK(tokens.authenticate(token));
}
