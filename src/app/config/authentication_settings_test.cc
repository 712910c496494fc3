#include "app/config/authentication_settings.h"

#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>

#include "kube/auth/certificates.h"

using namespace skerry;
using namespace skerry::app;

namespace {

struct SettingsFiles {
  std::string dir = "/tmp/skerry-authentication-test." + std::to_string(::getpid());
  SettingsFiles() { std::filesystem::create_directories(dir); }
  ~SettingsFiles() { std::filesystem::remove_all(dir); }
  std::string write(const std::string& name, const std::string& text) const {
    REQUIRE(auth::write_secret_file(dir + "/" + name, text));
    return dir + "/" + name;
  }
};

Result<AuthenticationSettings> settings(std::vector<std::string> args) {
  Options options(server_options());
  args.insert(args.begin(), {"--config", "/dev/null"});
  TRY(options.load(args, {}));
  return authentication_settings(options);
}

}  // namespace

TEST_CASE("authentication settings: the first issuer signs, and the others stay good") {
  const auto plain = settings({});
  REQUIRE(plain);
  CHECK(plain->issuer == "https://kubernetes.default.svc.cluster.local");
  CHECK(plain->trust.issuers.empty());
  CHECK(plain->providers.empty());
  SettingsFiles files;
  const auto key = files.write("old.pem", *auth::make_private_key());
  const auto two =
      settings({"--service-account-issuer=https://a", "--service-account-issuer=b", "--service-account-key-file", key});
  REQUIRE(two);
  CHECK(two->issuer == "https://a");
  CHECK(two->trust.issuers == std::vector<std::string>{"b"});
  CHECK(two->trust.keys_pem.size() == 1);
}

TEST_CASE("authentication settings: a provider by settings or by file") {
  SettingsFiles files;
  const auto one = settings({"--oidc-issuer-url=https://id.example", "--oidc-client-id=k8s",
                             "--oidc-groups-claim=groups", "--oidc-required-claim=hd=example.com"});
  REQUIRE_MESSAGE(one, (one ? "" : one.error().message));
  REQUIRE(one->providers.size() == 1);
  CHECK(one->providers.front().discovery_url() == "https://id.example/.well-known/openid-configuration");
  const auto file = files.write("authentication.yaml", R"(
apiVersion: apiserver.config.k8s.io/v1
kind: AuthenticationConfiguration
jwt:
- issuer: {url: https://a.example, audiences: [k8s]}
  claimMappings: {username: {expression: "'a:' + claims.sub"}}
- issuer: {url: https://b.example, audiences: [k8s]}
  claimMappings: {username: {claim: sub, prefix: "b:"}}
)");
  const auto two = settings({"--authentication-config", file});
  REQUIRE_MESSAGE(two, (two ? "" : two.error().message));
  CHECK(two->providers.size() == 2);
}

TEST_CASE("authentication settings: what cannot work is named with its setting") {
  SettingsFiles files;
  const std::string empty = files.write("empty", "\n");
  const std::string wrong = files.write(
      "wrong.yaml", "apiVersion: apiserver.config.k8s.io/v1\nkind: AuthenticationConfiguration\njwt:\n- issuer: {}\n");
  const std::vector<std::pair<std::vector<std::string>, std::string>> rows = {
      {{"--service-account-issuer=a:b"}, "service-account-issuer: "},
      {{"--service-account-key-file=" + empty}, "service-account-key-file: "},
      {{"--service-account-jwks-uri=http://a"}, "service-account-jwks-uri: "},
      {{"--token-auth-file=/no/such/file"}, "token-auth-file: "},
      {{"--oidc-issuer-url=https://a"}, "oidc-issuer-url: it needs oidc-client-id"},
      {{"--oidc-issuer-url=http://a", "--oidc-client-id=b"}, "oidc-issuer-url: issuer.url: URL scheme must be https"},
      {{"--oidc-issuer-url=https://a", "--oidc-client-id=b", "--oidc-signing-algs=HS256"}, "oidc-issuer-url: signing"},
      {{"--oidc-issuer-url=https://a", "--oidc-client-id=b", "--service-account-issuer=https://a"},
       "oidc-issuer-url: https://a is named twice"},
      {{"--authentication-config=" + wrong},
       "authentication-config: " + wrong + ": jwt[0].issuer.url: URL is required"},
      {{"--authentication-config=" + empty},
       "authentication-config: " + empty + " is not an AuthenticationConfiguration"},
      {{"--requestheader-client-ca-file=" + empty}, "requestheader-client-ca-file: there is no certificate"},
  };
  for (const auto& [args, complaint] : rows) {
    const auto made = settings(args);
    REQUIRE_FALSE(made);
    CHECK_MESSAGE(made.error().message.starts_with(complaint), made.error().message);
  }
}
