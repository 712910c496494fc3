// One revision of a release in Helm's storage format: the JSON that Helm keeps, compressed, in a Secret. Pure.
#pragma once

#include <optional>
#include <string>

#include "delivery/gitops/applications/release.h"

namespace skerry::gitops {

struct HelmRevision {
  int64_t version = 1;
  std::string status{};       // "deployed", "failed", "pending-install", ...
  std::string description{};  // for `helm history`
  std::string first_deployed{}, last_deployed{};
  // Set if the readers of the record must not see secret values: the values to record instead of the release's. The
  // notes, and the content of objects outside `storage_namespace`, are then left out too.
  std::optional<Json> public_values{};
  std::string storage_namespace{};
};

// The text of the Secret's key "release". To stay within a Secret's size it leaves out the chart's default values,
// then the content of the objects.
Result<std::string> encode_helm_record(const Release& release, const HelmRevision& revision);
Result<Json> decode_helm_record(std::string_view record);
// The same record, whoever wrote it, with another status.
Result<std::string> helm_record_with_status(std::string_view record, const std::string& status);

}  // namespace skerry::gitops
