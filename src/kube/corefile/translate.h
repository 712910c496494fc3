// Translates k3s's coredns-custom ConfigMap into Skerry's DNS settings. docs/networking/dns.md has the table of
// plugins.
#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::corefile {

inline constexpr char kCustomName[] = "coredns-custom", kCustomKey[] = "kube-system/coredns-custom";

struct Translation {
  Json data;                          // as the data of the ConfigMap skerry-dns; valid
  std::vector<std::string> warnings;  // what was left out, with key and line; at most 10
};

// Adds what `custom` (the data of coredns-custom) configures to `own` (the valid data of skerry-dns), which takes
// precedence. BadRequest for a syntax error, or if the result exceeds the limits of the settings.
Result<Translation> translate(const Json& custom, const Json& own);

}  // namespace skerry::corefile
