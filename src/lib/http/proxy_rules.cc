#include "lib/http/proxy_rules.h"

#include <algorithm>

#include "lib/base/ip_address.h"
#include "lib/base/strings.h"

namespace skerry::http {
namespace {

IpAddress address_in(std::string_view text) { return IpAddress::parse(text).value_or(IpAddress()).unmapped(); }

bool is_loopback_host(const std::string& host) {
  const IpAddress address = address_in(host);
  return to_lower(host) == "localhost" || IpRange(IpAddress::v4(0x7f000000), 8).contains(address) ||
         address == address_in("::1");
}

// An entry is "*", a CIDR, or an address or domain with an optional port.
bool matches_no_proxy_entry(std::string entry, const Url& url) {
  if (entry == "*") return true;
  const std::string host = to_lower(url.host);
  const IpAddress address = address_in(host);
  if (entry.find('/') != entry.npos) {
    const auto range = IpRange::parse(entry);
    return range && range->contains(address);
  }
  std::string port;
  if (entry.starts_with('[')) {
    const size_t close = entry.find(']');
    if (close == entry.npos) return false;
    if (close + 1 < entry.size() && entry[close + 1] == ':') port = entry.substr(close + 2);
    entry = entry.substr(1, close - 1);
  } else if (std::ranges::count(entry, ':') == 1) {
    port = entry.substr(entry.find(':') + 1);
    entry.erase(entry.find(':'));
  }
  if (entry.empty() || (!port.empty() && port != url.port_or_default())) return false;
  if (const IpAddress wanted = address_in(entry); wanted || address) return wanted == address;
  if (entry.starts_with("*.")) entry.erase(0, 1);
  if (entry.starts_with('.')) return host.ends_with(entry);  // subdomains only
  return host == entry || host.ends_with("." + entry);
}

// Users write passwords both percent-encoded and as they are.
std::string percent_encoded(std::string_view text) { return url_encode(url_decode(text).value_or(std::string(text))); }

}  // namespace

ProxyRules ProxyRules::from_variables(const std::function<std::string(const std::string&)>& variable,
                                      const std::string& prefix) {
  const auto in_either_case = [&](const std::string& name) {
    const std::string value = variable(prefix + name);
    return value.empty() ? variable(prefix + to_lower(name)) : value;
  };
  // In a CGI program, HTTP_PROXY is a header of the request.
  return {.http = variable("REQUEST_METHOD").empty() ? in_either_case("HTTP_PROXY") : "",
          .https = in_either_case("HTTPS_PROXY"),
          .no_proxy = in_either_case("NO_PROXY")};
}

ProxyRules ProxyRules::or_else(const ProxyRules& defaults) const {
  return {.http = http.empty() ? defaults.http : http,
          .https = https.empty() ? defaults.https : https,
          .no_proxy = no_proxy.empty() ? defaults.no_proxy : no_proxy};
}

std::string ProxyRules::proxy_for(const Url& url) const {
  if (url.scheme != "https" && url.scheme != "http") return "";
  const std::string_view proxy = trim(url.scheme == "https" ? https : http);
  return proxy.empty() || is_loopback_host(url.host) || matches_no_proxy(no_proxy, url) ? "" : std::string(proxy);
}

bool matches_no_proxy(std::string_view no_proxy, const Url& url) {
  return std::ranges::any_of(
      split(no_proxy, ','), [&](std::string_view entry) { return matches_no_proxy_entry(to_lower(trim(entry)), url); });
}

Result<std::string> normalize_proxy(std::string_view text) {
  text = trim(text);
  std::string scheme = "http", credentials;
  if (const size_t end = text.find("://"); end != text.npos) {
    scheme = to_lower(text.substr(0, end));
    text.remove_prefix(end + 3);
  }
  if (scheme != "http" && scheme != "https" && scheme != "socks5" && scheme != "socks5h")
    return Error(Reason::kBadRequest, "a proxy's URL must start with http://, https:// or socks5://");
  if (const size_t at = text.rfind('@'); at != text.npos) {
    const size_t colon = std::min(text.find(':'), at);
    const std::string_view password = colon < at ? text.substr(colon + 1, at - colon - 1) : "";
    if (at > 0) credentials = percent_encoded(text.substr(0, colon)) + ":" + percent_encoded(password) + "@";
    text.remove_prefix(at + 1);
  }
  const auto url = Url::parse(scheme + "://" + std::string(text));
  const int64_t port = url ? parse_int(url->port_or_default()).value_or(0) : 0;
  if (port < 1 || port > 65535 ||
      to_lower(url->host).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_:") != std::string::npos)
    return Error(Reason::kBadRequest, "a proxy's URL must have the form http://[USER:PASSWORD@]HOST:PORT");
  return scheme + "://" + credentials + url_host(url->host) + ":" + std::to_string(port);
}

std::string without_credentials(std::string_view url) {
  const size_t at = url.rfind('@'), scheme = url.find("://");
  if (at == url.npos) return std::string(url);
  return std::string(url.substr(0, scheme < at ? scheme + 3 : 0)).append(url.substr(at + 1));
}

}  // namespace skerry::http
