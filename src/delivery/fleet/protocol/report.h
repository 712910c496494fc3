// A report: what a site says of itself. JSON, with the names and forms of a Site's status.
//
// Its `health` is that of the hub's applications alone, because every hub stops rollouts by it. A Site shows it as
// `revisionHealth`. Other faults, which a commit cannot have caused, are only in `causes`.
#pragma once

#include <string>
#include <string_view>

#include "lib/json/json.h"

namespace skerry::fleet {

inline constexpr size_t kMaxReportBytes = 8 << 10;
inline constexpr size_t kReportedApplications = 3, kReportedLogLines = 5;
inline constexpr char kSiteHealthy[] = "Healthy", kSiteProgressing[] = "Progressing", kSiteDegraded[] = "Degraded";
inline constexpr char kSiteUnknown[] = "Unknown";  // Only the whole site has this health, never its revision.
inline constexpr char kInfoCause[] = "Info";

// Those fields of any value, of the right types, with lists and texts cut short, so that it has at most
// kMaxReportBytes. Doing it twice changes nothing.
Json bounded_report(const Json& said);

// The health of the whole site: that of its revision, or Degraded or Unknown if a cause says so.
std::string health_of_site(const Json& report);

// Whether a cause of a report is about one of its `applications.others`, or about a pod of that application.
bool is_about_application(const Json& cause, const Json& application);

// One short line of printable ASCII: what a site says is shown on terminals.
std::string short_line(std::string_view text, size_t most = 240);

}  // namespace skerry::fleet
