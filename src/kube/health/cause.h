// Cause: one reason why something is not healthy.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kube/health/reasons.h"
#include "lib/base/clock.h"
#include "lib/base/error.h"
#include "lib/json/json.h"

namespace skerry::health {

// Worst first.
enum class Severity {
  kCritical,  // Something does not run.
  kWarning,   // Something is at risk.
  kUnknown,   // Information is missing.
  kInfo,      // Something is in progress.
};
const char* severity_name(Severity severity);
// Of a cause in JSON. A severity of a later release counts as a warning.
Severity severity_of(const Json& cause);
inline bool is_fault(Severity severity) { return severity <= Severity::kWarning; }

struct Cause {
  Severity severity = Severity::kCritical;
  std::string reason{};
  std::string kind{}, ns{}, name{};  // the subject
  std::string summary{};             // Our own words, which name the subject.
  std::string detail{};              // It may quote another component.
  std::optional<WallTime> since{};
  std::string condition{};    // The type of the subject's condition that shows it, if there is one.
  bool may_be_brief = false;  // It also occurs for a moment in normal operation, so a notification should wait.
  std::string application{};  // A site adds these two for a pod that has crashed.
  std::vector<std::string> log{};

  std::string message() const { return detail.empty() ? summary : summary + ": " + detail; }
  // As in the status of a Site.
  Json to_json() const;
};
using Causes = std::vector<Cause>;

// Orders by severity, then faults that explain others before those, then by name.
void sort_worst_first(Causes& causes);

// The summary is the object's kind and name, followed by `predicate` if there is one.
Cause cause_about(const Json& object, const std::string& kind, Severity severity, std::string reason,
                  const std::string& predicate, std::string detail = "");
// The same, with the detail and the start time of one of the object's conditions.
Cause cause_from_condition(const Json& object, const std::string& kind, Severity severity, std::string reason,
                           const std::string& predicate, const std::string& type);
// `what` is a plural, such as "pods".
Cause not_checked(const std::string& what, const Error& error);

// When a condition got its status, or else when the object was created.
std::optional<WallTime> transition_time(const Json& object, std::string_view type);
// Whether it has the annotation `skerry.io/health: ignore`.
bool is_ignored(const Json& object);

}  // namespace skerry::health
