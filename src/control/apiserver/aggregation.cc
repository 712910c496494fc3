#include "control/apiserver/aggregation.h"

#include <algorithm>
#include <optional>

#include "control/apiserver/proxy_rules.h"
#include "kube/client/decode_answer.h"
#include "kube/client/request_url.h"
#include "lib/base/absence.h"
#include "lib/base/ip_address.h"
#include "lib/base/percent_encoding.h"
#include "lib/base/shutdown.h"
#include "lib/base/strings.h"
#include "lib/base/url.h"
#include "lib/http/proxy.h"
#include "lib/json/extent.h"

namespace skerry::apiserver {
namespace {

constexpr std::chrono::seconds kCallTimeout{30};
constexpr size_t kLargestAnswer = 8 << 20;

bool fits_header(std::string_view value) {
  if (value.starts_with(' ') || value.ends_with(' ')) return false;  // "system:masters " would arrive without it
  return std::ranges::none_of(value, [](char c) { return static_cast<unsigned char>(c) < ' ' || c == 127; });
}

}  // namespace

Result<http::Headers> remote_user_headers(const api::UserInfo& user) {
  http::Headers headers;
  bool fits = true;
  auto add = [&](std::string name, const std::string& value) {
    fits = fits && fits_header(value);
    headers.add(std::move(name), value);
  };
  add("X-Remote-User", user.name);
  if (!user.uid.empty()) add("X-Remote-Uid", user.uid);
  for (const auto& group : user.groups) add("X-Remote-Group", group);
  for (const auto& [key, values] : user.extra)
    for (const auto& value : values) add("X-Remote-Extra-" + url_encode_header_key(key), value);
  if (!fits) return Error(Reason::kBadRequest, "this user's name cannot be forwarded to an aggregated API server");
  return headers;
}

http::ClientTls Aggregation::tls_for(const api::RemoteApi& api) const {
  const auth::KeyPair own = pki_.front_proxy_client();  // now: it is renewed
  http::ClientTls tls;
  tls.ca_pem = api.ca_pem;
  tls.cert_pem = own.cert_pem;
  tls.key_pem = own.key_pem;
  tls.insecure = api.insecure;
  tls.server_name = api.server_name();
  return tls;
}

void Aggregation::forward(const http::Request& request, http::ResponseWriter& writer, const api::RemoteApi& api,
                          const api::UserInfo& user, const std::shared_ptr<audit::Record>& record,
                          std::shared_ptr<const void> keep) const {
  auto refuse = [&](int code, const std::string& why) {
    writer.headers().set("X-Content-Type-Options", "nosniff");
    writer.send(code, "text/plain; charset=utf-8", why + "\n");
    if (record) record->answered(code);
  };
  const auto endpoint = api.available ? endpoint_of(api) : Error(Reason::kServiceUnavailable, "");
  if (!endpoint) return refuse(503, "service unavailable");
  const auto headers = remote_user_headers(user);
  if (!headers) return refuse(400, headers.error().message);
  std::optional<Absence> waits;  // for a name to be looked up
  if (!IpAddress::parse(endpoint->host) && !waits.emplace().allowed()) return refuse(503, "service unavailable");
  http::Upstream upstream;
  upstream.host = endpoint->host;
  upstream.port = endpoint->port;
  upstream.detour = endpoint->detour;
  upstream.tls = tls_for(api);
  http::ProxyOptions options;
  options.target = request.target;
  options.redirects = false;
  leave_out_credentials(request, options);
  for (const auto& [name, value] : *headers) options.set_headers.add(name, value);
  options.set_headers.set("X-Forwarded-For", request.remote_address.substr(0, request.remote_address.rfind(':')));
  options.set_headers.set("X-Forwarded-Uri", request.raw_path);
  using Kept = std::shared_ptr<const void>;
  options.keep = std::make_shared<std::pair<Kept, Kept>>(std::move(keep), record ? record->hold() : nullptr);
  if (record) options.answered = [record](int status) { record->started(status); };
  http::proxy(request, writer, upstream, std::move(options));
}

Result<http::ClientResponse> Aggregation::send(const api::RemoteApi& api, const api::UserInfo& user,
                                               http::ClientRequest request, const std::string& target) const {
  const Endpoint endpoint = TRY(endpoint_of(api));
  request.url = "https://" + url_host(endpoint.host) + ":" + std::to_string(endpoint.port) + target;
  request.detour = endpoint.detour;
  for (const auto& [name, value] : TRY(remote_user_headers(user))) request.headers.add(name, value);
  http::ClientOptions options;
  options.tls = tls_for(api);
  http::Client client(std::move(options));
  const std::stop_callback cancel(shutdown_token(), [&client] { client.stop(); });
  const Absence waits;  // others do what there is to do meanwhile
  auto response = client.send(request);
  if (!response)
    return Error(response.error().reason,
                 "failing or missing response from " + request.url + ": " + response.error().message);
  return response;
}

Result<api::Response> Aggregation::call(const api::RemoteApi& api, const api::Request& asked) const {
  if (!api.available) return Error(Reason::kServiceUnavailable, "the server behind " + api.name() + " is unreachable");
  http::ClientRequest request;
  request.method = client::request_method(asked.verb);
  request.headers.add("Accept", "application/json");
  if (std::string body = client::request_body(asked); !body.empty()) {
    request.headers.add("Content-Type", std::string(client::content_type(asked)));
    request.body = make_bytes(std::move(body));
  }
  request.timeout = kCallTimeout;
  request.max_body_bytes = kLargestAnswer;
  http::ClientResponse answer = TRY(send(api, asked.user, std::move(request), client::request_target(asked)));
  // Small values take forty times the memory of their text.
  if (json::extent_of_text(answer.body).values > json::kMaxBodyValues)
    return Error(Reason::kServiceUnavailable, "the server behind " + api.name() + " answers with too many values");
  return client::decode_answer(asked.verb, std::move(answer));
}

Result<http::ClientResponse> Aggregation::fetch(const api::RemoteApi& api, const std::string& path,
                                                std::chrono::milliseconds timeout) const {
  http::ClientRequest request;
  request.headers.add("Accept", "application/json");
  request.connect_timeout = request.timeout = timeout;
  request.max_body_bytes = 16 << 20;
  return send(api, {.name = "system:kube-aggregator", .uid = "", .groups = {"system:masters"}, .extra = {}},
              std::move(request), path);
}

}  // namespace skerry::apiserver
