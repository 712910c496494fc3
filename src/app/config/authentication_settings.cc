#include "app/config/authentication_settings.h"

#include <algorithm>

#include "kube/auth/certificates.h"
#include "lib/base/strings.h"
#include "lib/json/yaml.h"
#include "lib/os/user_file.h"

namespace skerry::app {
namespace {

constexpr size_t kMaxAuthenticationFile = 1 << 20;

Error wrong(const std::string& setting, const std::string& what) {
  return {Reason::kBadRequest, setting + ": " + what};
}

Result<std::string> contents(const std::string& setting, const std::string& path) {
  auto text = os::read_user_bytes(path, kMaxAuthenticationFile);
  if (!text) return wrong(setting, text.error().message);
  return text;
}

Status read_account_tokens(const Options& options, AuthenticationSettings& out) {
  std::vector<std::string> issuers = options.list("service-account-issuer");
  if (issuers.empty()) issuers = {"https://kubernetes.default.svc." + options.text("cluster-domain")};
  for (const std::string& issuer : issuers)
    if (issuer.empty() || (issuer.find(':') != std::string::npos && issuer.find("://") == std::string::npos))
      return wrong("service-account-issuer", "\"" + issuer + "\" contained a ':' but was not a valid URL");
  out.issuer = issuers.front();
  out.trust.issuers.assign(issuers.begin() + 1, issuers.end());
  for (const std::string& path : options.list("service-account-key-file")) {
    std::string pem = TRY(contents("service-account-key-file", path));
    if (auto keys = auth::JwtKey::from_pem(pem); !keys)
      return wrong("service-account-key-file", path + ": " + keys.error().message);
    out.trust.keys_pem.push_back(std::move(pem));
  }
  out.trust.audiences = options.list("api-audiences");
  out.trust.jwks_uri = options.text("service-account-jwks-uri");
  if (!out.trust.jwks_uri.empty() && !starts_with(out.trust.jwks_uri, "https://"))
    return wrong("service-account-jwks-uri", "it must begin with https://");
  return {};
}

// A provider as the older settings name it, in the words of the newer ones.
Result<Json> provider_of_flags(const Options& options) {
  const std::string issuer = options.text("oidc-issuer-url"), client = options.text("oidc-client-id");
  if (issuer.empty() || client.empty()) return wrong("oidc-issuer-url", "it needs oidc-client-id");
  const std::string user_claim = options.text("oidc-username-claim");
  // Names of others, like system:admin, are not the provider's to give: unless told otherwise its own come before them.
  std::string prefix = options.text("oidc-username-prefix");
  if (prefix.empty() && user_claim != "email") prefix = issuer + "#";
  if (prefix == "-") prefix.clear();
  Json provider = {{"issuer", {{"url", issuer}, {"audiences", {client}}}},
                   {"claimMappings", {{"username", {{"claim", user_claim}, {"prefix", prefix}}}}}};
  if (const std::string file = options.text("oidc-ca-file"); !file.empty())
    provider["issuer"]["certificateAuthority"] = TRY(contents("oidc-ca-file", file));
  if (const std::string claim = options.text("oidc-groups-claim"); !claim.empty())
    provider["claimMappings"]["groups"] = {{"claim", claim}, {"prefix", options.text("oidc-groups-prefix")}};
  for (const std::string& required : options.list("oidc-required-claim")) {
    const size_t eq = required.find('=');
    if (eq == std::string::npos || eq == 0)
      return wrong("oidc-required-claim", "\"" + required + "\" is not key=value");
    provider["claimValidationRules"].push_back(
        {{"claim", required.substr(0, eq)}, {"requiredValue", required.substr(eq + 1)}});
  }
  return provider;
}

Status read_providers(const Options& options, AuthenticationSettings& out) {
  const std::string file = options.text("authentication-config");
  if (options.given("oidc-issuer-url") || options.given("oidc-client-id")) {
    if (!file.empty())
      return wrong("authentication-config", "it cannot be combined with the oidc-* settings. Remove one or the other");
    auto made = auth::JwtAuthenticator::create(TRY(provider_of_flags(options)), options.list("oidc-signing-algs"));
    if (!made) return wrong("oidc-issuer-url", made.error().message);
    out.providers.push_back(std::move(*made));
  }
  if (!file.empty()) {
    auto config = json::parse_yaml(TRY(contents("authentication-config", file)));
    if (!config) return wrong("authentication-config", file + ": " + config.error().message);
    if (json::str(*config, "kind") != "AuthenticationConfiguration" ||
        !starts_with(json::str(*config, "apiVersion"), "apiserver.config.k8s.io/v1"))
      return wrong("authentication-config",
                   file + " is not an AuthenticationConfiguration of apiserver.config.k8s.io/v1");
    for (const auto& [key, value] : config->items())
      if (key != "kind" && key != "apiVersion" && key != "jwt")
        return wrong("authentication-config", file + ": " + key + " is not supported; only jwt is");
    for (const Json& provider : json::list_of(*config, "jwt")) {
      auto made = auth::JwtAuthenticator::create(provider);
      if (!made)
        return wrong("authentication-config",
                     file + ": jwt[" + std::to_string(out.providers.size()) + "]." + made.error().message);
      out.providers.push_back(std::move(*made));
    }
  }
  // Who a token is for follows from who has issued it.
  std::vector<std::string> issuers = out.trust.issuers;
  issuers.push_back(out.issuer);
  for (const auto& provider : out.providers) {
    if (std::find(issuers.begin(), issuers.end(), provider.issuer()) != issuers.end())
      return wrong(file.empty() ? "oidc-issuer-url" : "authentication-config",
                   provider.issuer() + " is named twice, or is the cluster's own");
    issuers.push_back(provider.issuer());
  }
  return {};
}

Status read_front_proxy(const Options& options, apiserver::FrontProxyOptions& out) {
  const std::string file = options.text("requestheader-client-ca-file");
  if (file.empty()) return {};
  out.ca_pem = TRY(contents("requestheader-client-ca-file", file));
  if (http::authorities_in(out.ca_pem).empty())
    return wrong("requestheader-client-ca-file", "there is no certificate in " + file);
  out.allowed_names = options.list("requestheader-allowed-names");
  out.user_headers = options.list("requestheader-username-headers");
  out.uid_headers = options.list("requestheader-uid-headers");
  out.group_headers = options.list("requestheader-group-headers");
  out.extra_prefixes = options.list("requestheader-extra-headers-prefix");
  for (const auto* names : {&out.user_headers, &out.uid_headers, &out.group_headers, &out.extra_prefixes})
    if (std::find(names->begin(), names->end(), "") != names->end())
      return wrong("requestheader-username-headers",
                   "header names must not be empty, here or in the group, uid and extra header settings");
  return {};
}

}  // namespace

Result<AuthenticationSettings> authentication_settings(const Options& options) {
  AuthenticationSettings out;
  TRY(read_account_tokens(options, out));
  if (const std::string file = options.text("token-auth-file"); !file.empty()) {
    auto tokens = auth::StaticTokens::parse(TRY(contents("token-auth-file", file)));
    if (!tokens) return wrong("token-auth-file", file + ": " + tokens.error().message);
    out.tokens = std::move(*tokens);
  }
  TRY(read_providers(options, out));
  TRY(read_front_proxy(options, out.front_proxy));
  return out;
}

}  // namespace skerry::app
