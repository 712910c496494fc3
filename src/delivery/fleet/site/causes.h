// The causes of a site's Applications, and the start times of all its causes. kube/health judges the other kinds. Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "kube/health/cause.h"

namespace skerry::fleet {

using health::Cause;
using health::Causes;
using health::Severity;

// How a report names an Application: "NAME" in kube-system, and "NAMESPACE/NAME" elsewhere.
std::string reported_application_name(const std::string& ns, const std::string& name);

// `state` is Progressing or Degraded. A namespace in `name` replaces `ns`.
Cause application_cause(const std::string& ns, const std::string& name, std::string_view state,
                        const std::string& phase, const std::string& message);

// Of a local Application that waits for its Source or a dependency.
std::optional<Cause> waiting_cause(const Json& application);

// Whether it is graver than `other`, or would be reported earlier.
bool is_more_pressing(const Cause& cause, const Cause& other);

// Keeps the start time of each cause while it lasts, and delays the causes that may be brief.
class CauseTimer {
 public:
  // How long a cause must last before it is reported.
  static seconds report_delay(const Cause& cause);

  // Sets each `since`, and removes the causes that are not due yet. Returns when the first of those is due.
  std::optional<WallTime> update(Causes& causes, WallTime now);

 private:
  std::map<std::string, WallTime> started_;
};

}  // namespace skerry::fleet
