#include "kube/client/webhook.h"

#include <algorithm>

#include "lib/base/absence.h"
#include "lib/base/shutdown.h"
#include "lib/base/strings.h"
#include "lib/base/url.h"
#include "lib/http/dial.h"
#include "lib/http/outbound.h"
#include "lib/http/server.h"
#include "lib/json/extent.h"

namespace skerry::client {
namespace {

constexpr size_t kMostClients = 64;
constexpr size_t kShownBytes = 2048;  // of an answer that is an error

// Whom to ask, and what he is called.
struct Destination {
  std::string shown_url{};  // in messages, and what the server believes to be asked for
  std::string url{};        // where it leads
  std::string host_header{};
  std::string server_name{};  // in its certificate; empty: the URL's host
  http::FindDetour detour{};
};

// "/a/b" of "/a/b/": as Kubernetes' client joins it.
std::string without_end_slash(std::string path) {
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  return path.empty() ? "/" : path;
}

// What Kubernetes' client says of an answer that is no success. `body`: as it came.
std::string words_of_status(int status, const std::string& body) {
  if (const auto parsed = json::parse_json_body(body); parsed && json::str(*parsed, "kind") == "Status")
    if (std::string message = json::str(*parsed, "message"); !message.empty()) return message;
  const std::string said(trim(std::string_view(body).substr(0, kShownBytes)));
  switch (status) {
    case 400:
      return "the server rejected our request for an unknown reason";
    case 401:
      return "the server has asked for the client to provide credentials";
    case 403:
    case 415:
      return said.empty() ? "unknown" : said;
    case 404:
      return "the server could not find the requested resource";
    case 405:
      return "the server does not allow this method on the requested resource";
    case 406:
      return said.empty() ? "the server was unable to respond with a content type that the client supports" : said;
    case 409:
      return "the server reported a conflict";
    case 422:
      return "the server rejected our request due to an error in our request";
    case 429:
      return "the server has received too many requests and has asked us to try again later";
    case 503:
      return "the server is currently unable to handle the request";
    case 504:
      return "the server was unable to return a response in the time allotted, but may still be processing the request";
    default:
      break;
  }
  if (status >= 500)
    return "an error on the server (" + json::dump(said.empty() ? "unknown" : said) +
           ") has prevented the request from succeeding";
  return "the server responded with the status code " + std::to_string(status) + " but did not return more information";
}

// libcurl's reasons in Go's words, as far as people look for them.
std::string words_of(const Error& error) {
  if (error.is(Reason::kTimeout)) return "context deadline exceeded";
  std::string_view said = error.message;  // "POST <url>: ..."
  if (const size_t at = said.find(": "); at != said.npos) said.remove_prefix(at + 2);
  const auto says = [&](std::string_view words) { return said.find(words) != said.npos; };
  if (says("certificate subject name") || says("no alternative certificate subject name"))
    return "tls: failed to verify certificate: x509: certificate is not valid for this name (" + std::string(said) +
           ")";
  if (says("unable to get local issuer certificate") || says("self-signed certificate") ||
      says("self signed certificate") || says("unable to get issuer certificate"))
    return "tls: failed to verify certificate: x509: certificate signed by unknown authority";
  if (says("certificate has expired") || says("certificate is not yet valid"))
    return "tls: failed to verify certificate: x509: certificate has expired or is not yet valid";
  return std::string(said);
}

Result<Destination> destination_of(const Json& config, std::chrono::seconds timeout,
                                   const WebhookClient::Resolve& resolve) {
  const std::string query = "?timeout=" + std::to_string(timeout.count()) + "s";
  Destination to;
  const Json& service = json::find(config, "service");
  if (!service.is_object()) {
    const http::UrlParts url = TRY(http::parse_url(json::str(config, "url")));
    to.host_header = url.host_header();
    to.url = (url.tls ? "https://" : "http://") + to.host_header +
             without_end_slash(url.target.substr(0, url.target.find_first_of("?#"))) + query;
    to.shown_url = to.url;
    return to;
  }
  const std::string ns = json::str(service, "namespace"), name = json::str(service, "name");
  const int64_t port = json::integer(service, "port", 443);
  std::string path = json::str(service, "path");
  if (!path.starts_with('/')) path.insert(0, "/");
  to.server_name = name + "." + ns + ".svc";
  to.host_header = to.server_name + ":" + std::to_string(port);
  path = without_end_slash(std::move(path)) + query;
  to.shown_url = "https://" + to.host_header + path;
  const auto endpoint = resolve(ns, name, static_cast<int>(port));
  if (!endpoint)
    return Error(Reason::kServiceUnavailable, "Post " + in_quotes(to.shown_url) + ": " + endpoint.error().message);
  to.url = "https://" + url_host(endpoint->host) + ":" + std::to_string(endpoint->port) + path;
  to.detour = endpoint->detour;
  return to;
}

}  // namespace

std::shared_ptr<http::Client> WebhookClient::client_for(const std::string& ca_pem, const std::string& server_name) {
  auto clients = clients_.lock();
  Known& slot = clients->known[{ca_pem, server_name}];
  slot.used = ++clients->uses;
  if (slot.client) return slot.client;
  http::ClientOptions options;
  options.tls.ca_pem = ca_pem;
  options.tls.server_name = server_name;
  if (server_name.empty()) options = http::outbound_options(std::move(options));  // a webhook by URL, not a Service
  options.user_agent = "kube-apiserver-admission";
  slot.client = std::make_shared<http::Client>(std::move(options));
  if (clients->stopped) slot.client->stop();
  auto made = slot.client;
  if (clients->known.size() > kMostClients)
    clients->known.erase(std::min_element(clients->known.begin(), clients->known.end(),
                                          [](auto& a, auto& b) { return a.second.used < b.second.used; }));
  return made;
}

void WebhookClient::stop() {
  auto clients = clients_.lock();
  clients->stopped = true;
  for (auto& [key, known] : clients->known) known.client->stop();
}

Result<Json> WebhookClient::call(const Json& config, const Json& body, std::chrono::seconds timeout, size_t max_bytes) {
  const auto ca_pem = base64_decode(json::str(config, "caBundle"));
  if (!ca_pem) return Error(Reason::kBadRequest, "the webhook's caBundle is not valid base64");
  const Destination to = TRY(destination_of(config, timeout, resolve_));
  http::ClientRequest request;
  request.method = "POST";
  request.url = to.url;
  request.detour = to.detour;
  request.headers.set("Host", to.host_header);
  request.headers.set("Content-Type", "application/json");
  request.headers.set("Accept", "application/json, */*");
  request.body = make_bytes(json::dump(body));
  request.timeout = timeout;
  request.connect_timeout = timeout;
  request.max_body_bytes = max_bytes;
  const auto client = client_for(*ca_pem, to.server_name);
  const Absence absence;
  if (!absence.allowed()) return http::too_many_requests();
  const std::stop_callback cancel(shutdown_token(), [&client] { client->stop(); });
  const auto answer = client->send(request);
  if (!answer) {
    const Reason reason = answer.error().reason;
    return Error(reason == Reason::kTooManyRequests ? Reason::kServiceUnavailable : reason,
                 "Post " + in_quotes(to.shown_url) + ": " + words_of(answer.error()));
  }
  if (answer->status / 100 != 2)
    return Error(Reason::kServiceUnavailable, words_of_status(answer->status, answer->body));
  auto parsed = json::parse_json_body(answer->body);
  if (!parsed)
    return Error(Reason::kServiceUnavailable, "the webhook's response is not valid JSON: " + parsed.error().message);
  return parsed;
}

}  // namespace skerry::client
