#include "kube/api/volume_snapshot.h"

#include "kube/api/local_path.h"
#include "kube/api/replication.h"
#include "kube/api/volume_data.h"
#include "lib/base/strings.h"

namespace skerry::api::volume_snapshot {

Gvr snapshots_gvr() { return {kGroup, "v1", "volumesnapshots"}; }
Gvr contents_gvr() { return {kGroup, "v1", "volumesnapshotcontents"}; }
Gvr classes_gvr() { return {kGroup, "v1", "volumesnapshotclasses"}; }

bool is_built_in(std::string_view driver) {
  return driver == local_path::kProvisioner || driver == replication::kDriver;
}

std::string driver_of(const Json& volume) {
  if (replication::is_synchronous(volume)) return replication::kDriver;
  return local_path::node_of(volume).empty() ? "" : local_path::kProvisioner;
}

std::optional<Handle> Handle::parse(std::string_view text) {
  const size_t colon = text.find(':');
  if (colon == std::string_view::npos || text.find('\0') != std::string_view::npos) return std::nullopt;
  Handle handle{std::string(text.substr(0, colon)), std::string(text.substr(colon + 1))};
  const std::string marker = std::string(kDirectory) + "/snapshot-";
  const size_t last = handle.path.rfind(marker);
  if (!is_dns_subdomain(handle.node) || !handle.path.starts_with('/') || clean_path(handle.path) != handle.path ||
      last == std::string::npos ||
      handle.path.find_first_not_of("0123456789abcdef-", last + marker.size()) != std::string::npos)
    return std::nullopt;
  return handle;
}

Json message_of(const Json& node, std::string_view prefix, const std::string& id) {
  const auto message = json::parse_json(json::str(node, {"metadata", "annotations", std::string(prefix) + id}));
  return message && message->is_object() ? *message : Json();
}

Reference data_source_of(const Json& claim) {
  const Json& spec = json::find(claim, "spec");
  const Json& source = json::find(spec, spec.contains("dataSourceRef") ? "dataSourceRef" : "dataSource");
  if (source.empty() || json::find(claim, {"metadata", "annotations"}).contains(volume_data::kRestoring)) return {};
  const std::string group = json::str(source, "apiGroup"), kind = json::str(source, "kind");
  Reference reference{Reference::Kind::kOther, json::str(source, "name"), json::str(source, "namespace")};
  if (group == kGroup && kind == "VolumeSnapshot") reference.kind = Reference::Kind::kSnapshot;
  if (group.empty() && kind == "PersistentVolumeClaim") reference.kind = Reference::Kind::kClaim;
  return reference;
}

}  // namespace skerry::api::volume_snapshot
