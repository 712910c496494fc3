// A report: what a site says of itself. JSON, with the names and forms of a Site's status: tree, revision, health,
// held, waiting, problem, version, applications, nodes, pods, troubles.
#pragma once

#include <string>
#include <string_view>

#include "lib/json/json.h"

namespace skerry::fleet {

inline constexpr size_t kMaxReportBytes = 8 << 10;
inline constexpr char kSiteHealthy[] = "Healthy", kSiteProgressing[] = "Progressing", kSiteDegraded[] = "Degraded";

// Those fields of any value, of the right types, with lists and texts cut short. Doing it twice changes nothing.
Json bounded_report(const Json& said);

// One short line of printable ASCII: what a site says is shown on terminals.
std::string short_line(std::string_view text, size_t most = 240);

}  // namespace skerry::fleet
