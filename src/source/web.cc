#include "source/web.h"

#include <algorithm>

#include "base/strings.h"
#include "base/url.h"

namespace skerry::source {

namespace {

constexpr int kMostRedirects = 10;
constexpr size_t kLargestKeptBody = 1 << 20;

std::string site_of(const Url& url) { return url.scheme + "://" + url.authority(); }

bool has_control_characters(std::string_view text) {
  return std::any_of(text.begin(), text.end(), [](unsigned char c) { return c < ' '; });
}

// A host that libcurl cannot read in another way than we do.
bool is_plain_host(const std::string& host) {
  return to_lower(host).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_:") == std::string::npos;
}

}  // namespace

bool same_site(const std::string& from, const std::string& to) {
  const auto a = Url::parse(from), b = Url::parse(to);
  if (!a || !b || to_lower(a->host) != to_lower(b->host)) return false;
  if (a->scheme == b->scheme) return a->port_or_default() == b->port_or_default();
  return b->scheme == "https" && a->port.empty() && b->port.empty();
}

std::string resolve_url(const std::string& base, const std::string& reference) {
  const auto from = Url::parse(base);
  const size_t mark = reference.find_first_of(":/?");
  if (!from || (mark != reference.npos && reference[mark] == ':')) return reference;
  if (reference.starts_with("//")) return from->scheme + ":" + reference;
  if (reference.starts_with('/')) return site_of(*from) + reference;
  const std::string path = reference.substr(0, reference.find('?'));
  if (path.empty()) return site_of(*from) + from->path + reference;
  const std::string folder = from->path.substr(0, from->path.rfind('/'));
  return site_of(*from) + clean_path(folder + "/" + path) + reference.substr(path.size());
}

std::string url_below(const std::string& base, const std::string& name) {
  const std::string folder = base.substr(0, base.find('?'));
  return folder + (folder.ends_with('/') ? "" : "/") + name + base.substr(folder.size());
}

std::string url_to_show(const std::string& url) {
  if (const auto parts = Url::parse(url)) return one_line(site_of(*parts) + parts->path);
  const std::string after_user = url.substr(url.rfind('@') + 1);
  return one_line(after_user.substr(0, after_user.find('?')));
}

Status WebAnswer::ok() const {
  if (status == 200) return {};
  const std::string said = url_to_show(url) + " answers " + std::to_string(status);
  if (status == 401 || status == 403)
    return Error(Reason::kUnauthorized, said + ": credentials are missing or not accepted");
  if (status == 404 || status == 410) return Error(Reason::kNotFound, said + ": not found");
  Error error(Reason::kServiceUnavailable, said);
  error.retry_after_s =
      static_cast<int>(std::clamp<int64_t>(parse_int(headers.get("Retry-After")).value_or(0), 0, 3600));
  return error;
}

std::string Web::authorization() const {
  if (const std::string token = job_.credential("bearerToken"); !token.empty()) return "Bearer " + token;
  const std::string user = job_.credential("username"), password = job_.credential("password");
  if (!user.empty() || !password.empty())
    return "Basic " + base64_encode((user.empty() ? "git" : user) + ":" + password);
  const std::string in_url = url_decode(Url::parse(job_.origin.url).value_or(Url{}).user_info).value_or("");
  return in_url.empty() ? "" : "Basic " + base64_encode(in_url + (in_url.find(':') == in_url.npos ? ":" : ""));
}

Result<WebAnswer> Web::send_once(const WebRequest& asked) {
  const auto url = Url::parse(asked.url);
  if (!url || (url->scheme != "https" && url->scheme != "http") || !is_plain_host(url->host) ||
      has_control_characters(asked.url))
    return Error(Reason::kBadRequest, in_quotes(url_to_show(asked.url)) + " is no https:// or http:// URL");
  http::ClientRequest request{.url = site_of(*url) + url->path + url->query,
                              .headers = asked.headers,
                              .connect_timeout = kConnectTimeout,
                              .timeout = milliseconds(0),
                              .stall_timeout = kStallTimeout};
  if (!asked.body.empty()) {
    request.method = "POST";
    request.body = make_bytes(asked.body);
  }
  http::ClientOptions options{.tls = {.ca_pem = job_.credential("ca.crt"), .insecure = job_.origin.skip_tls_verify}};
  if (!asked.anonymous) {
    if (!asked.authorization.empty()) request.headers.set("Authorization", asked.authorization);
    options.tls.cert_pem = job_.credential("tls.crt");
    options.tls.key_pem = job_.credential("tls.key");
    // OpenSSL would ask for the passphrase on the server's terminal.
    if ((options.tls.cert_pem + options.tls.key_pem).find("ENCRYPTED") != std::string::npos)
      return Error(Reason::kBadRequest, "tls.key must not have a passphrase");
  }
  for (const auto& [name, value] : request.headers)
    if (has_control_characters(value))
      return Error(Reason::kBadRequest, "the header " + name + " would have control characters");
  std::string host = url->host;
  if (const std::string named = job_.credential("proxy"); !named.empty()) {
    const auto proxy = Url::parse(named);
    if (!proxy || !is_plain_host(proxy->host) || proxy->user_info.find_first_of("@\\") != std::string::npos)
      return Error(Reason::kBadRequest, "the proxy is no URL");
    options.proxy =
        proxy->scheme + "://" + proxy->user_info + (proxy->user_info.empty() ? "" : "@") + proxy->authority();
    host = proxy->host;
  }

  WebAnswer answer;
  answer.url = request.url;
  Status taken;
  const auto on_head = [&](const http::ClientResponse& head) {
    static_cast<http::ClientResponse&>(answer) = head;
    return true;
  };
  const auto on_chunk = [&](std::string_view chunk) {
    if (answer.status == 200 && asked.sink) taken = asked.sink(chunk);
    else if (answer.body.append(chunk).size() > kLargestKeptBody)
      taken = Error(Reason::kRequestEntityTooLarge, "the answer of " + url_to_show(request.url) + " is too large");
    return taken.has_value();
  };
  const http::GuardedClient::Guard guard{[&](const IpAddress& address) { return job_.may_connect(host, address); },
                                         [&] { return job_.may_go_on(); }};
  auto sent = client_.send(options, request, guard, on_head, on_chunk);
  TRY(taken);
  if (sent) return answer;
  std::string& message = sent.error().message;
  if (const size_t at = message.find(request.url); at != message.npos)
    message.replace(at, request.url.size(), url_to_show(request.url));
  return sent.error();
}

Result<WebAnswer> Web::send(WebRequest request) {
  for (int redirects = 0; redirects <= kMostRedirects; ++redirects) {
    WebAnswer answer = TRY(send_once(request));
    if (answer.status / 100 != 3 || answer.status == 304 || !answer.headers.has("Location")) return answer;
    request.url = resolve_url(answer.url, std::string(answer.headers.get("Location")));
    if (answer.url.starts_with("https:") && !to_lower(request.url).starts_with("https:"))
      return Error(Reason::kForbidden, url_to_show(answer.url) + " redirects to a URL without TLS");
    if (!same_site(answer.url, request.url)) request.anonymous = true;
  }
  return Error(Reason::kServiceUnavailable, url_to_show(request.url) + ": too many redirects");
}

}  // namespace skerry::source
