#include "delivery/source/web.h"

#include <algorithm>

#include "lib/base/strings.h"
#include "lib/base/url.h"
#include "lib/http/outbound.h"
#include "lib/http/proxied_host.h"
#include "lib/http/retry_after.h"

namespace skerry::source {

namespace {

constexpr size_t kLargestKeptBody = 1 << 20;

std::string site_of(const Url& url) { return url.scheme + "://" + url.authority(); }

bool has_control_characters(std::string_view text) {
  return std::any_of(text.begin(), text.end(), [](unsigned char c) { return c < ' '; });
}

// A host that libcurl cannot read in another way than we do.
bool is_plain_host(const std::string& host) {
  return to_lower(host).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_:") == std::string::npos;
}

Result<http::ClientTls> with_tls_of_job(const Job& job, http::ClientTls tls, bool anonymous) {
  if (const std::string ca = job.credential("ca.crt"); !ca.empty())
    tls.ca_pem = tls.ca_pem.empty() ? ca : ca + "\n" + tls.ca_pem;
  tls.insecure = tls.insecure || job.origin.skip_tls_verify;
  if (anonymous) {
    tls.cert_pem = tls.key_pem = "";
  } else if (!job.credential("tls.crt").empty() || !job.credential("tls.key").empty()) {
    tls.cert_pem = job.credential("tls.crt");
    tls.key_pem = job.credential("tls.key");
  }
  // OpenSSL would ask for the passphrase on the server's terminal.
  if ((tls.cert_pem + tls.key_pem).find("ENCRYPTED") != std::string::npos)
    return Error(Reason::kBadRequest, "tls.key must not have a passphrase");
  return tls;
}

}  // namespace

std::string url_below(const std::string& base, const std::string& name) {
  const std::string folder = base.substr(0, base.find('?'));
  return folder + (folder.ends_with('/') ? "" : "/") + name + base.substr(folder.size());
}

Status WebAnswer::ok() const {
  if (status == 200) return {};
  const std::string said = url_to_show(url) + " answers " + std::to_string(status);
  if (status == 401 || status == 403)
    return Error(Reason::kUnauthorized, said + ": credentials are missing or not accepted");
  if (status == 404 || status == 410) return Error(Reason::kNotFound, said + ": not found");
  return http::with_retry_after({Reason::kServiceUnavailable, said}, headers);
}

std::string Web::authorization() const {
  if (const std::string token = job_.credential("bearerToken"); !token.empty()) return "Bearer " + token;
  const std::string user = job_.credential("username"), password = job_.credential("password");
  if (!user.empty() || !password.empty())
    return "Basic " + base64_encode((user.empty() ? "git" : user) + ":" + password);
  const std::string in_url = url_decode(Url::parse(job_.origin.url).value_or(Url{}).user_info).value_or("");
  return in_url.empty() ? "" : "Basic " + base64_encode(in_url + (in_url.find(':') == in_url.npos ? ":" : ""));
}

Result<http::ClientResponse> Web::exchange(http::ClientRequest request, http::ClientTls tls, bool anonymous,
                                           const http::Client::OnHead& on_head, const http::Client::OnChunk& on_chunk) {
  const auto url = Url::parse(request.url);
  if (!url || (url->scheme != "https" && url->scheme != "http") || !is_plain_host(url->host) ||
      has_control_characters(request.url))
    return Error(Reason::kBadRequest, in_quotes(url_to_show(request.url)) + " is not an https:// or http:// URL");
  request.url = site_of(*url) + url->path + url->query;
  request.connect_timeout = kConnectTimeout;
  request.timeout = milliseconds(0);
  request.stall_timeout = kStallTimeout;
  for (const auto& [name, value] : request.headers)
    if (has_control_characters(value))
      return Error(Reason::kBadRequest, "the header " + name + " would have control characters");
  http::ClientOptions options = http::outbound_options();
  options.retries = waits_if_busy_;
  options.tls = TRY(with_tls_of_job(job_, std::move(tls), anonymous));
  http::GuardedClient::Guard guard{[&](const IpAddress& address) { return job_.may_connect(url->host, address); },
                                   [&] { return job_.may_go_on(); }};
  if (const std::string named = job_.credential("proxy"); !named.empty()) {
    const auto proxy = Url::parse(named);
    if (!proxy || !is_plain_host(proxy->host) || proxy->user_info.find_first_of("@\\") != std::string::npos)
      return Error(Reason::kBadRequest, "the proxy is not a valid URL");
    options.proxy =
        proxy->scheme + "://" + proxy->user_info + (proxy->user_info.empty() ? "" : "@") + proxy->authority();
    guard.may_connect = [this, host = proxy->host](const IpAddress& address) {
      return job_.may_connect(host, address);
    };
  } else if (const std::string address = job_.limits.locate ? TRY(job_.limits.locate(to_lower(url->host))) : "";
             !address.empty()) {
    request.headers.set("Host", url->authority());
    options.tls.server_name = url->host;
    request.url = url->scheme + "://" + url_host(address) + ":" + url->port_or_default() + url->path + url->query;
    options.proxy.clear();
  } else {
    TRY(http::check_route(url->host, request.url, options, guard));
  }
  auto sent = client_.send(options, request, guard, on_head, on_chunk);
  if (sent) return sent;
  std::string& message = sent.error().message;
  if (const size_t at = message.find(request.url); at != message.npos)
    message.replace(at, request.url.size(), url_to_show(request.url));
  return sent;
}

Result<WebAnswer> Web::send_once(const WebRequest& asked) {
  http::ClientRequest request{.url = asked.url, .headers = asked.headers};
  if (!asked.body.empty()) {
    request.method = "POST";
    request.body = make_bytes(asked.body);
  }
  if (!asked.anonymous && !asked.authorization.empty()) request.headers.set("Authorization", asked.authorization);
  WebAnswer answer;
  if (const auto url = Url::parse(asked.url)) answer.url = site_of(*url) + url->path + url->query;
  Status taken;
  const auto on_head = [&](const http::ClientResponse& head) {
    static_cast<http::ClientResponse&>(answer) = head;
    return true;
  };
  const auto on_chunk = [&](std::string_view chunk) {
    if (answer.status == 200 && asked.sink) taken = asked.sink(chunk);
    else if (answer.body.append(chunk).size() > kLargestKeptBody)
      taken = Error(Reason::kRequestEntityTooLarge, "the answer of " + url_to_show(asked.url) + " is too large");
    return taken.has_value();
  };
  const auto sent = exchange(std::move(request), {}, asked.anonymous, on_head, on_chunk);
  TRY(taken);
  if (!sent) return sent.error();
  return answer;
}

Result<WebAnswer> Web::send(WebRequest request) {
  for (int redirects = 0; redirects <= http::kMaxRedirects; ++redirects) {
    WebAnswer answer = TRY(send_once(request));
    if (!http::is_redirect(answer)) return answer;
    request.url = resolve_url(answer.url, std::string(answer.headers.get("Location")));
    if (answer.url.starts_with("https:") && !to_lower(request.url).starts_with("https:"))
      return Error(Reason::kForbidden, url_to_show(answer.url) + " redirects to a URL without TLS");
    if (!same_site(answer.url, request.url)) request.anonymous = true;
  }
  return Error(Reason::kServiceUnavailable, url_to_show(request.url) + ": too many redirects");
}

}  // namespace skerry::source
