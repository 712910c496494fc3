#include "kubectl/commands/streaming/proxy_filter.h"

#include <algorithm>

#include "kubectl/commands/session.h"
#include "lib/base/strings.h"

namespace skerry::kubectl {
namespace {

Result<std::vector<Regex>> expressions(const std::string& list, const char* flag) {
  std::vector<Regex> out;
  if (list.empty()) return out;
  for (std::string_view text : split(list, ',')) {
    auto regex = Regex::compile(text);
    if (!regex)
      return plain_error("invalid regular expression \"" + std::string(text) + "\" in --" + flag + ": " +
                         regex.error().message);
    out.push_back(std::move(*regex));
  }
  return out;
}

bool any(const std::vector<Regex>& expressions, const std::string& text) {
  return std::any_of(expressions.begin(), expressions.end(), [&](const Regex& e) { return e.search(text); });
}

// Without the port; brackets of an address stay, as kubectl's default expects them.
std::string without_port(const std::string& host) {
  size_t close = host.rfind(']'), colon = host.rfind(':');
  if (colon == std::string::npos || (close != std::string::npos && colon < close)) return host;
  return host.substr(0, colon);
}

}  // namespace

Result<ProxyFilter> ProxyFilter::parse(const Rules& rules) {
  ProxyFilter filter;
  filter.accept_hosts_ = TRY(expressions(rules.accept_hosts, "accept-hosts"));
  filter.accept_paths_ = TRY(expressions(rules.accept_paths, "accept-paths"));
  filter.reject_paths_ = TRY(expressions(rules.reject_paths, "reject-paths"));
  filter.reject_methods_ = TRY(expressions(rules.reject_methods, "reject-methods"));
  return filter;
}

bool ProxyFilter::accepts(const std::string& host, const std::string& method, const std::string& path) const {
  if (any(reject_paths_, path) || any(reject_methods_, method)) return false;
  return any(accept_paths_, path) && any(accept_hosts_, without_port(host));
}

}  // namespace skerry::kubectl
