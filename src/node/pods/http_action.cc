#include "node/pods/http_action.h"

#include <algorithm>
#include <cctype>
#include <optional>

#include "kube/api/version.h"
#include "lib/base/percent_encoding.h"
#include "lib/base/shutdown.h"
#include "lib/base/strings.h"
#include "lib/base/url.h"
#include "lib/http/client.h"
#include "lib/http/redirects.h"

namespace skerry::agent {
namespace {

constexpr size_t kMaxActionBody = 10 << 10;
constexpr int kMaxActionRequests = 10;
// libcurl leaves out a header whose value is blank, even one that it would add itself.
constexpr const char* kOmitHeader = " ";

// Escapes what cannot be in a request line, and drops the fragment.
std::string escape_url(std::string_view url) {
  return url_encode_except(url.substr(0, url.find('#')), "!\"$%&'()*+,/:;<=>?@[\\]^`{|}");
}

// "kube-probe/1.36"
std::string action_user_agent(HttpPurpose purpose) {
  const std::string_view version = api::kKubernetesVersion.substr(1, api::kKubernetesVersion.rfind('.') - 1);
  return (purpose == HttpPurpose::kProbe ? "kube-probe/" : "kube-lifecycle/") + std::string(version);
}

bool is_followed_redirect(const http::ClientResponse& head) {
  const int status = head.status;
  return ((status >= 301 && status <= 303) || status == 307 || status == 308) && !head.headers.get("Location").empty();
}

// In the words of Go's HTTP client, which users know from events.
std::string transport_error_text(const http::ClientRequest& request, const Error& error) {
  if (error.is(Reason::kTimeout)) return "context deadline exceeded (Client.Timeout exceeded while awaiting headers)";
  // What OpenSSL makes of "HTTP/1.1" as the start of a TLS record.
  for (const char* symptom : {"wrong version number", "packet length too long"})
    if (error.message.find(symptom) != std::string::npos) return std::string(kPlainResponseToTls);
  const std::string prefix = request.method + " " + request.url + ": ";
  return error.message.substr(error.message.starts_with(prefix) ? prefix.size() : 0);
}

Error request_error(const std::string& url, const std::string& text) {
  return Error(Reason::kServiceUnavailable, "Get \"" + url + "\": " + text);
}

struct ActionResponse {
  HttpOutcome outcome{};
  std::string location{};     // of a redirect to follow, as it was sent
  std::optional<Url> next{};  // where that leads
};

Result<ActionResponse> send_action_request(http::Client& client, const http::ClientRequest& request) {
  ActionResponse response;
  HttpOutcome& outcome = response.outcome;
  bool has_enough = false;
  const auto on_head = [&](const http::ClientResponse& head) {
    outcome.status = head.status;
    if (is_followed_redirect(head)) {
      response.location = head.headers.get("Location");
      const auto from = Url::parse(request.url);
      const auto to = Url::parse(http::resolve_url(request.url, escape_url(response.location)));
      if (from && to && from->host == to->host) response.next = to;
    }
    // An encoded body is of no use in an event, and its encoding may be one that the client refuses.
    has_enough = response.next || head.headers.has("Content-Encoding");
    return !has_enough;
  };
  const auto on_chunk = [&](std::string_view chunk) {
    outcome.body += chunk.substr(0, kMaxActionBody - outcome.body.size());
    has_enough = outcome.body.size() == kMaxActionBody;
    return !has_enough;
  };
  const auto sent = client.send(request, on_head, on_chunk);
  if (sent || has_enough) return response;
  if (outcome.status == 0) return request_error(request.url, transport_error_text(request, sent.error()));
  outcome.body_error = sent.error().is(Reason::kTimeout)
                           ? "context deadline exceeded (Client.Timeout or context cancellation while reading body)"
                           : transport_error_text(request, sent.error());
  return response;
}

}  // namespace

std::string request_target_of(std::string_view path) {
  const auto rooted = [](std::string text) { return text.starts_with('/') ? text : "/" + text; };
  std::string_view rest = path.substr(0, path.find('#'));
  const std::string_view query = rest.substr(std::min(rest.find('?'), rest.size()));
  rest.remove_suffix(query.size());
  // What is not a URL is taken literally, with its question marks and percent signs.
  if (!url_decode(rest) || std::ranges::any_of(path, [](unsigned char c) { return std::iscntrl(c) != 0; }))
    return rooted(url_encode_path(path));
  // The action's scheme and host replace those of a whole URL.
  if (const size_t slash = rest.find('/'); slash != rest.npos && slash > 0 && rest[slash - 1] == ':')
    rest.remove_prefix(slash);
  if (rest.starts_with("//") && !rest.starts_with("///")) rest.remove_prefix(std::min(rest.find('/', 2), rest.size()));
  return rooted(url_encode_except(rest, "!$%&'()*+,/:;=@[]")) + escape_url(query);
}

Result<HttpAction> make_http_action(const Json& http_get, const ProbeTarget& target, HttpPurpose purpose) {
  const uint16_t port = TRY(resolve_port(json::find(http_get, "port"), target.container));
  const std::string host = json::str(http_get, "host");
  HttpAction action{.scheme = to_lower(json::str(http_get, "scheme", "HTTP")),
                    .authority = url_host(host.empty() ? target.pod_ip : host) + ":" + std::to_string(port),
                    .target = request_target_of(json::str(http_get, "path")),
                    .headers = {},
                    .http2 = purpose == HttpPurpose::kProbe};
  http::Headers& headers = action.headers;
  for (const Json& header : json::list_of(http_get, "httpHeaders"))
    headers.add(json::str(header, "name"), json::str(header, "value"));
  for (const auto& [name, usual] : {std::pair{"User-Agent", action_user_agent(purpose)}, {"Accept", "*/*"}}) {
    if (!headers.has(name)) headers.add(name, usual);
    else if (headers.get(name).empty()) headers.set(name, kOmitHeader);
  }
  if (headers.get("Host").empty()) headers.remove("Host");
  if (!headers.has("Accept-Encoding")) headers.add("Accept-Encoding", kOmitHeader);
  if (!headers.has("Connection")) headers.add("Connection", "close");
  return action;
}

Result<HttpOutcome> send_http_action(const HttpAction& action, std::chrono::milliseconds timeout,
                                     const std::stop_token& cancel) {
  http::ClientOptions options;
  options.tls.insecure = true;  // A probe checks that the server is up, not who it is.
  options.http2 = action.http2;
  options.max_idle_connections = 0;
  http::Client client(std::move(options));
  const auto stop = [&client] { client.stop(); };
  const std::stop_callback on_shutdown(shutdown_token(), stop), on_cancel(cancel, stop);

  http::ClientRequest request;
  request.url = action.scheme + "://" + action.authority + action.target;
  request.headers = action.headers;
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  for (int sent = 1;; ++sent) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    request.timeout = request.connect_timeout = std::max(left, std::chrono::milliseconds(1));
    ActionResponse response = TRY(send_action_request(client, request));
    if (!response.next) return std::move(response.outcome);
    if (sent == kMaxActionRequests) return request_error(response.location, "stopped after 10 redirects");
    // The URL is rebuilt without user information, so that libcurl cannot find another host in it.
    const Url& next = *response.next;
    request.url = next.scheme + "://" + next.authority() + next.path + next.query;
    if (Url::parse(response.location)) request.headers.remove("Host");  // It is kept for relative redirects only.
  }
}

}  // namespace skerry::agent
