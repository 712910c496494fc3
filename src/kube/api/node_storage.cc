#include "kube/api/node_storage.h"

#include "lib/base/strings.h"

namespace skerry::api::node_storage {

std::optional<int64_t> free_bytes(const Json& node) {
  const int64_t bytes = parse_int(json::str(node, {"metadata", "annotations", kFree})).value_or(-1);
  return bytes < 0 ? std::nullopt : std::optional(bytes);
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
