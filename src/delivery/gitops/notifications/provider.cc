#include "delivery/gitops/notifications/provider.h"

#include <algorithm>

#include "delivery/gitops/flux/kinds.h"
#include "delivery/gitops/notifications/requests.h"
#include "kube/client/tenant_calls.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"
#include "lib/json/yaml.h"

namespace skerry::gitops::notifications {
namespace {

constexpr size_t kMaxHeadersBytes = 8 << 10;

Error invalid_provider(const std::string& message) { return Error(Reason::kInvalid, message); }

bool has_control_character(std::string_view text) {
  return std::ranges::any_of(text, [](unsigned char c) { return c < ' ' || c == 0x7f; });
}

std::string secret_text(const Json& secret, std::string_view key, const std::string& fallback = "") {
  const std::string text(trim(base64_decode(json::str(secret, {"data", key})).value_or("")));
  return text.empty() ? fallback : text;
}

Result<Json> referred_secret(const Json& spec, const std::string& field, const SecretReader& read) {
  const std::string name = json::str(spec, {field, "name"});
  if (name.empty()) return Json();
  Json secret = TRY(read(name));
  if (secret.is_null()) return Error(Reason::kNotFound, "spec." + field + ": there is no Secret " + in_quotes(name));
  return secret;
}

Result<Url> provider_address(const std::string& type, const std::string& text) {
  auto url = Url::parse(type == "telegram" ? "https://api.telegram.org" : text);  // Flux ignores this type's address.
  if (url && url->scheme == "ssh" && sets_commit_status(type))
    url = Url{.scheme = "https", .host = url->host, .path = url->path};
  if (!url || (url->scheme != "http" && url->scheme != "https") || has_control_character(text))
    return invalid_provider("set spec.address, or the Secret's key address, to an http or https URL");
  return *url;
}

Result<http::Headers> provider_headers(const std::string& yaml) {
  const Error invalid = invalid_provider("the Secret's key headers must map names to values, in at most 8 KiB of YAML");
  if (yaml.size() > kMaxHeadersBytes) return invalid;
  const auto map = json::parse_yaml(yaml);
  if (!map || !(map->is_null() || map->is_object())) return invalid;
  http::Headers headers;
  for (const auto& entry : json::object_or_empty(*map).items()) {
    const std::string name = to_lower(entry.key());
    const std::string value = entry.value().is_string() ? entry.value().get<std::string>() : json::dump(entry.value());
    if (name.empty() || !is_label_value(name) || has_control_character(value)) return invalid;
    // These would let a Secret choose another virtual host, or change where the request ends.
    if (name != "host" && name != "content-length" && name != "transfer-encoding") headers.set(entry.key(), value);
  }
  return headers;
}

Result<std::string> provider_proxy(const std::string& deprecated, const Json& secret) {
  const std::string text = secret_text(secret, "address", deprecated), user = secret_text(secret, "username");
  if (text.empty()) return text;
  const auto url = Url::parse(text);
  if (!url) return invalid_provider("the proxy must be a URL");
  if (user.empty()) return text;
  return url->scheme + "://" + url_encode(user) + ":" + url_encode(secret_text(secret, "password")) + "@" +
         url->authority();
}

Result<milliseconds> provider_timeout(const Json& spec) {
  const auto timeout = parse_duration(json::str(spec, "timeout", "15s"));
  if (!timeout) return invalid_provider("spec.timeout must be a duration, such as 15s");
  return std::clamp<milliseconds>(std::chrono::floor<milliseconds>(*timeout), seconds(1), seconds(60));
}

}  // namespace

Result<Provider> read_provider(const Json& object, const SecretReader& read) {
  const Json& spec = json::find(object, "spec");
  Provider provider{
      .type = json::str(spec, "type"), .ns = ObjectId::of(object).ns, .uid = json::str(object, {"metadata", "uid"})};
  TRY(check_provider_type(provider.type));
  const Json secret = TRY(referred_secret(spec, "secretRef", read));
  const Json certificates = TRY(referred_secret(spec, "certSecretRef", read));
  const Json proxy = TRY(referred_secret(spec, "proxySecretRef", read));
  provider.address = TRY(provider_address(provider.type, secret_text(secret, "address", json::str(spec, "address"))));
  provider.channel = json::str(spec, "channel");
  provider.username = secret_text(secret, "username", json::str(spec, "username"));
  provider.password = secret_text(secret, "password");
  provider.token = secret_text(secret, "token", sets_commit_status(provider.type) ? provider.password : "");
  if (has_control_character(provider.token)) return invalid_provider("the Secret's token must be one line of text");
  provider.headers = TRY(provider_headers(secret_text(secret, "headers")));
  provider.timeout = TRY(provider_timeout(spec));
  provider.client.proxy = TRY(provider_proxy(secret_text(secret, "proxy", json::str(spec, "proxy")), proxy));
  provider.client.tls = {.ca_pem = secret_text(certificates, "ca.crt", secret_text(certificates, "caFile")),
                         .cert_pem = secret_text(certificates, "tls.crt"),
                         .key_pem = secret_text(certificates, "tls.key")};

  // Nothing records who wrote a Secret, so only those in the administrators' namespaces are trusted.
  const bool secret_chooses_host =
      !secret_text(secret, "address").empty() || !secret_text(secret, "proxy").empty() || !proxy.is_null();
  provider.by_tenant = client::is_written_by_tenant(object) ||
                       (secret_chooses_host && provider.ns != flux::kHome && provider.ns != kAdministratorsNamespace);
  if (provider.by_tenant && !provider.client.proxy.empty())
    return invalid_provider("a tenant's Provider or Secret cannot choose a proxy");
  TRY(check_required_fields(provider));
  return provider;
}

}  // namespace skerry::gitops::notifications
