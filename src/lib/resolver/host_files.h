// Parsers for resolv.conf and /etc/hosts, shared by the resolver, the cluster DNS and the pods' files. Pure.
//
// They accept comments after a value, CRLF and a byte order mark, and skip what they cannot parse, as glibc does.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/resolver/address.h"

namespace skerry::resolver {

struct ResolvConf {
  static constexpr size_t kMaxServers = 3;  // glibc and musl use no more

  std::vector<Address> servers;       // in order, without duplicates; may be more than kMaxServers
  std::vector<std::string> searches;  // of the last `search` or `domain` line, without trailing dots
  bool has_search = false;            // there is such a line, even if it is only "search ."
  std::vector<std::string> options;   // as written: "ndots:2", "edns0"

  static ResolvConf parse(std::string_view text);

  bool has_option(std::string_view name) const;
  // The value of the last "name:N".
  std::optional<int> number(std::string_view name) const;
  // The names to query for `name`, in order, by the search list and ndots.
  std::vector<std::string> candidates(std::string_view name) const;
};

// The addresses of all lines of a hosts file that list `name`, which is in lower case and has no trailing dot.
std::vector<Address> find_in_hosts(std::string_view text, std::string_view name);

}  // namespace skerry::resolver
