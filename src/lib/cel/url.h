// URLs as Go takes them apart: an absolute one, or an absolute path.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skerry::cel {

// Refers to the text it was parsed from.
struct Url {
  std::string_view text;
  std::string_view scheme;
  std::string_view host;  // with the port; IPv6 in brackets
  std::string_view path, query;

  std::string_view hostname() const;  // without port and brackets
  std::string_view port() const;
};

// What is wrong is said in Go's words.
std::optional<Url> parse_url(std::string_view text, std::string& why);
std::string escaped_path(const Url& url);
std::vector<std::pair<std::string, std::string>> query_of(const Url& url);

}  // namespace skerry::cel
