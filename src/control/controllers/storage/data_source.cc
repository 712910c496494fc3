#include "control/controllers/storage/data_source.h"

#include "kube/api/quantity.h"
#include "kube/api/replication.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_snapshot.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

// The content of a snapshot that is ready. `subject` names the claim's source in errors.
Result<Json> read_ready_content(client::Client& client, const Json& claim, const std::string& subject) {
  const api::Meta meta = api::parse_meta(claim);
  const auto found = client.get(api::volume_snapshot::snapshots_gvr(), meta.ns, source_snapshot_name(claim));
  if (!found && !found.error().is(Reason::kNotFound)) return found.error();
  if (!found) return Error(Reason::kServiceUnavailable, subject + " does not exist");
  const Json snapshot = (*found)->json();
  // Claims that are older than the deletion hold it up. Newer ones must not.
  const std::string deleted = json::str(snapshot, {"metadata", "deletionTimestamp"});
  if (!deleted.empty() && deleted < json::str(claim, {"metadata", "creationTimestamp"}))
    return Error(Reason::kInvalid, subject + " is being deleted");
  const Json& status = json::find(snapshot, "status");
  const std::string name = json::str(status, "boundVolumeSnapshotContentName");
  if (!json::boolean(status, "readyToUse") || name.empty()) {
    const std::string cause = json::str(status, {"error", "message"});
    return Error(Reason::kServiceUnavailable, subject + " is not ready" + (cause.empty() ? "" : ": " + cause));
  }
  const Json content = TRY(client.get(api::volume_snapshot::contents_gvr(), "", name))->json();
  // Only an administrator can write a content, so its reference decides who gets the data.
  if (json::str(content, {"spec", "volumeSnapshotRef", "uid"}) != (*found)->meta().uid)
    return Error(Reason::kInvalid, subject + " is not bound to VolumeSnapshotContent " + in_quotes(name));
  if (json::find(content, "metadata").contains("deletionTimestamp") && deleted.empty())
    return Error(Reason::kInvalid, "the content of " + subject + " is being deleted");
  return content;
}

}  // namespace

Result<DataSource> resolve_data_source(client::Client& client, const Json& claim) {
  namespace snapshots = api::volume_snapshot;
  using Kind = snapshots::Reference::Kind;
  const snapshots::Reference source = snapshots::data_source_of(claim);
  if (source.kind == Kind::kNone) return DataSource{};
  if (source.kind == Kind::kOther)
    return Error(Reason::kInvalid, "the data source must be a VolumeSnapshot or a PersistentVolumeClaim");
  if (!source.ns.empty() && source.ns != json::str(claim, {"metadata", "namespace"}))
    return Error(Reason::kInvalid, "the data source must be in the claim's namespace");
  const std::string subject =
      (source.kind == Kind::kClaim ? "the snapshot of claim " : "VolumeSnapshot ") + in_quotes(source.name);
  const Json content = TRY(read_ready_content(client, claim, subject));
  const std::string driver = json::str(content, {"spec", "driver"});
  const auto handle = snapshots::Handle::parse(json::str(content, {"status", "snapshotHandle"}));
  if (!snapshots::is_built_in(driver) || !handle)
    return Error(Reason::kInvalid,
                 subject + " belongs to driver " + in_quotes(driver) + ": use a class of that driver");
  const int64_t asked =
      api::Quantity::from_json(json::find(claim, {"spec", "resources", "requests", "storage"})).value();
  if (const int64_t needed = json::integer(content, {"status", "restoreSize"}); asked < needed)
    return Error(Reason::kInvalid, "the claim requests " + std::to_string(asked) + " bytes, but " + subject +
                                       " needs at least " + std::to_string(needed));
  if (const auto node = client.get(api::kNodes, "", handle->node); !node)
    return Error(Reason::kServiceUnavailable, subject + " is on node " + handle->node + ": " + node.error().message);
  return DataSource{handle->node, {{snapshots::kSource, handle->text()}}};
}

std::string source_snapshot_name(const Json& claim) {
  using Kind = api::volume_snapshot::Reference::Kind;
  const auto source = api::volume_snapshot::data_source_of(claim);
  if (source.kind == Kind::kClaim) return "clone-" + json::str(claim, {"metadata", "uid"});
  return source.kind == Kind::kSnapshot ? source.name : "";
}

bool has_been_mounted(const Json& volume) {
  if (!api::replication::is_synchronous(volume))
    return api::volume_data::state_of_volume(volume) != api::volume_data::State::kNew;
  const auto record = api::replication::record_of(volume);
  return record && record->formatted;
}

}  // namespace skerry::controllers
