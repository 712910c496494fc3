// Url: the parts of an absolute URL, as far as servers and proxies need them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace skerry {

struct Url {
  std::string scheme{};     // lower case
  std::string user_info{};  // before '@', as written
  std::string host{};       // without brackets
  std::string port{};       // digits; empty: none given
  std::string path{};       // "/x/y"
  std::string query{};      // "?a=b"; what follows '#' is dropped

  // None if it has no scheme or is malformed (no host, a port that is no number, blanks).
  static std::optional<Url> parse(std::string_view text);

  std::string authority() const;        // "[::1]:6443"
  std::string port_or_default() const;  // 443, 80, 1080
};

// As it stands before ":port": an IPv6 address in brackets, all else as it is.
std::string url_host(const std::string& host);

}  // namespace skerry
