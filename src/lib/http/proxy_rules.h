// Which forward proxy HTTP_PROXY, HTTPS_PROXY and NO_PROXY select for a URL, by the rules of Go programs. Pure.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/base/url.h"

namespace skerry::http {

struct ProxyRules {
  std::string http{}, https{};  // the proxy for URLs of that scheme, as the user wrote it; empty: none
  std::string no_proxy{};       // comma-separated

  // `variable` returns an empty string for a variable that is not set. Upper case takes precedence over lower case.
  static ProxyRules from_variables(const std::function<std::string(const std::string&)>& variable,
                                   const std::string& prefix = "");
  // These rules, with each empty field taken from `defaults`.
  ProxyRules or_else(const ProxyRules& defaults) const;
  // Empty if the URL is reached directly. Loopback addresses and "localhost" always are.
  std::string proxy_for(const Url& url) const;
};

bool matches_no_proxy(std::string_view no_proxy, const Url& url);

// Returns "scheme://[user:password@]host:port" with the credentials percent-encoded, which every parser reads alike.
// The error (BadRequest) does not quote the text, because it may hold a password.
Result<std::string> normalize_proxy(std::string_view text);

// The URL without its user name and password, for messages.
std::string without_credentials(std::string_view url);

}  // namespace skerry::http
