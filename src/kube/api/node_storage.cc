#include "kube/api/node_storage.h"

#include "kube/api/pod.h"
#include "kube/api/view.h"
#include "kube/api/volume_recovery.h"
#include "lib/base/strings.h"

namespace skerry::api::node_storage {

std::optional<int64_t> free_bytes(const Json& node) {
  const int64_t bytes = parse_int(json::str(node, {"metadata", "annotations", kFree})).value_or(-1);
  return bytes < 0 ? std::nullopt : std::optional(bytes);
}

std::optional<int64_t> free_bytes(const Object& node) {
  const int64_t bytes = parse_int(annotations_in(node)[kFree]).value_or(-1);
  return bytes < 0 ? std::nullopt : std::optional(bytes);
}

bool reports_copies(const Json& node) {
  const std::string version = json::str(node, {"metadata", "annotations", kReportsCopies});
  return !version.empty() && version == json::str(node, {"status", "nodeInfo", "containerRuntimeVersion"});
}

bool has_reported_fault(const std::string& node, const Json& claim) {
  const std::string message = json::str(find_condition(claim, volume_data::kFileSystemFailed), "message");
  return message.find(" on node " + node + ". ") != std::string::npos ||
         message.find(" On node " + node + ": ") != std::string::npos;
}

std::string printable_cause(std::string_view text, size_t max_bytes) {
  std::string line(text.substr(0, max_bytes));
  for (char& c : line)
    if (c < ' ' || c > '~') c = c == '\n' || c == '\t' ? ' ' : '?';
  return line;
}

MountFailures mount_failures(const Json& node) {
  MountFailures failures;
  const Json& annotations = json::object_or_empty(json::find(node, {"metadata", "annotations"}));
  for (const auto& [key, value] : annotations.items())
    if (key.starts_with(kCannotMount)) failures[key.substr(kCannotMount.size())] = json::str(annotations, key);
  return failures;
}

void show_mount_failure(replication::Record& record, const std::string& volume, const std::string& node,
                        const MountFailures& failures) {
  replication::Copy* copy = record.find(node);
  if (copy == nullptr || !copy->problem.empty() || !failures.contains(volume)) return;
  copy->problem = "it cannot be mounted: " + failures.at(volume);
  if (record.primary == node) record.attached = false;
}

}  // namespace skerry::api::node_storage
