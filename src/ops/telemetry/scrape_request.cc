#include "ops/telemetry/scrape_request.h"

#include "kube/client/tenant_request.h"
#include "lib/base/absence.h"
#include "lib/base/strings.h"
#include "lib/http/guarded_client.h"
#include "lib/http/redirects.h"

namespace skerry::telemetry {
namespace {

constexpr size_t kMaxScrapeBytes = 8 << 20;

// Empty if the selector names nothing.
Result<std::string> read_key(client::Client& client, const api::Gvr& gvr, const std::string& ns, const Json& selector) {
  const std::string name = json::str(selector, "name"), key = json::str(selector, "key");
  if (name.empty()) return std::string();
  const Json data = json::find(TRY(client.get(gvr, ns, name))->json(), "data");
  if (!data.contains(key)) return Error(Reason::kNotFound, name + " has no key " + in_quotes(key));
  return gvr == api::kSecrets ? base64_decode(json::str(data, key)).value_or("") : json::str(data, key);
}

Result<std::string> read_certificate(client::Client& client, const std::string& ns, const Json& source) {
  return source.contains("configMap") ? read_key(client, api::kConfigMaps, ns, source["configMap"])
                                      : read_key(client, api::kSecrets, ns, json::find(source, "secret"));
}

Result<std::string> authorization_of(client::Client& client, const std::string& ns, const Json& spec) {
  const auto secret = [&](std::initializer_list<std::string_view> path) {
    return read_key(client, api::kSecrets, ns, json::find(spec, path));
  };
  if (const std::string user = TRY(secret({"basicAuth", "username"})); !user.empty())
    return "Basic " + base64_encode(user + ":" + TRY(secret({"basicAuth", "password"})));
  if (const std::string credentials = TRY(secret({"authorization", "credentials"})); !credentials.empty())
    return json::str(spec, {"authorization", "type"}, "Bearer") + " " + credentials;
  const std::string token = TRY(secret({"bearerTokenSecret"}));
  return token.empty() ? token : "Bearer " + token;
}

}  // namespace

Result<std::string> fetch_target(client::Client& client, const std::string& ns, const Target& target,
                                 const std::atomic<bool>& stopped) {
  const Json &spec = target.endpoint->spec, &tls = json::find(spec, "tlsConfig");
  http::ClientOptions options;
  options.tls.ca_pem = TRY(read_certificate(client, ns, json::find(tls, "ca")));
  options.tls.cert_pem = TRY(read_certificate(client, ns, json::find(tls, "cert")));
  options.tls.key_pem = TRY(read_key(client, api::kSecrets, ns, json::find(tls, "keySecret")));
  options.tls.insecure = json::boolean(tls, "insecureSkipVerify");
  options.tls.server_name = json::str(tls, "serverName");
  http::ClientRequest request{
      .url = target.url, .timeout = target.endpoint->timeout, .max_body_bytes = kMaxScrapeBytes};
  request.headers.set("Accept", "text/plain;version=0.0.4");
  if (const std::string authorization = TRY(authorization_of(client, ns, spec)); !authorization.empty())
    TRY(client::set_user_header(request.headers, "Authorization", authorization));
  const http::GuardedClient::Guard guard{
      [](const IpAddress&) { return Status(); },
      [&] { return stopped ? Error(Reason::kServiceUnavailable, "the server is stopping") : Status(); }};
  const Absence away;
  http::ClientResponse response = TRY(http::GuardedClient().send(options, request, guard, nullptr, nullptr));
  for (int hops = 0;
       hops < http::kMaxRedirects && http::is_redirect(response) && json::boolean(spec, "followRedirects", true);
       ++hops) {
    http::follow_redirect(request, response);
    // The path begins after the scheme and the address, which must stay.
    if (!request.url.starts_with(target.url.substr(0, target.url.find('/', sizeof "https://") + 1))) break;
    response = TRY(http::GuardedClient().send(options, request, guard, nullptr, nullptr));
  }
  if (response.status != 200)
    return Error(Reason::kServiceUnavailable, "it answers " + std::to_string(response.status));
  return std::move(response.body);
}

}  // namespace skerry::telemetry
