// Compares two versions of an object, and describes the difference for the timeline. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kube/api/object.h"

namespace skerry::history {

// What makes recorded_form() alter an object, beside being a CustomResourceDefinition.
inline constexpr size_t kLargestObjectBytes = 256 << 10;
inline constexpr char kLastAppliedAnnotation[] = "kubectl.kubernetes.io/last-applied-configuration";
inline constexpr char kReportLogsAnnotation[] = "skerry.io/report-logs";

// The object without what changes with every write, repeats the object, or is too large to record.
Json recorded_form(const api::Object& object);

struct FieldChange {
  std::string path;                         // "spec.containers[till].image"
  std::optional<std::string> from{}, to{};  // shortened; none if the field is absent, or if the value is secret
};
// At most 200 changes. The elements of lists are matched by their name or type if they have one.
std::vector<FieldChange> changed_fields(const Json& before, const Json& after);

// Whether the changes only move timestamps in the status or renew a leader's lock. True if there are none.
bool is_heartbeat(const std::vector<FieldChange>& changes);
// Whether a change belongs in the timeline. Of the status, only the phase and the main conditions do.
bool is_notable(const FieldChange& change, std::string_view kind);

// The field manager that made the change, according to managedFields, or "". `before` may be null.
std::string manager_of_change(const api::Object* before, const api::Object& after);

struct ContainerExit {
  std::string container;
  Json terminated;  // ContainerStateTerminated
};
// The containers that failed, or that exited and will be restarted, between two versions of a pod.
std::vector<ContainerExit> new_exits(const Json& before, const Json& after);
// Whether that exit's log is now the container's previous one (true) or its current one (false), or is gone.
std::optional<bool> is_previous_log(const Json& pod, const ContainerExit& exit);

// Whether the pod asks to keep its log lines out of the record.
bool withholds_logs(const Json& pod);

// Cuts at a character boundary, and appends "..." if it cuts.
std::string shortened(std::string text, size_t most_bytes);

}  // namespace skerry::history
