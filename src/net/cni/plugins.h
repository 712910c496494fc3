// The runtime's side of the Container Network Interface, 0.3.0 to 1.1.0: configurations, and calls of their plugins.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::cni {

// As a list, also if the file has a single plugin.
Result<Json> parse_configuration(std::string_view text);
// The first file of the folder, by name, that is one.
Result<Json> find_configuration(const std::string& dir);

// What one plugin of `list` reads. `offers`: by capability; it gets those that it says it has.
Json input_for(const Json& list, const Json& plugin, const Json& offers, const Json& previous);
bool has_capability(const Json& list, std::string_view name);

// Of the pod's own interfaces: the first of each family, IPv6 first if `v6_first`.
std::vector<std::string> addresses_in(const Json& result, bool v6_first);

inline constexpr std::chrono::seconds kPluginTimeout{60};

struct Call {
  std::vector<std::string> bin_dirs;
  std::string container, netns, args;  // netns may be empty for DEL
  Json list, offers;
  std::chrono::milliseconds timeout = kPluginTimeout;  // of each plugin
  std::string interface = "eth0";
};
// Both block. add() returns the last plugin's result; after an Error remove() has to follow.
Result<Json> add(const Call& call);
Status remove(const Call& call, const Json& result);  // one that fails does not keep the others from their turn

}  // namespace skerry::cni
