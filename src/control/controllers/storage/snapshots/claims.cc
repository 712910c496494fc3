// Claims: one with a data source gets the node that has it, and one that is a source stays until its snapshots exist.
#include "control/controllers/object_util.h"
#include "control/controllers/storage/data_source.h"
#include "control/controllers/storage/snapshots/controller.h"
#include "lib/base/strings.h"

namespace skerry::controllers {

Result<client::Outcome> SnapshotController::keep_claim(Json claim) {
  const api::Meta meta = api::parse_meta(claim);
  const api::Gvr snapshots = api::volume_snapshot::snapshots_gvr();
  if (has_finalizer(claim, kFinalizer) && !TRY(is_being_snapshotted(api::make_key(meta.ns, meta.name))))
    TRY(set_finalizer(api::kPersistentVolumeClaims, claim, kFinalizer, false));

  const auto reference = api::volume_snapshot::data_source_of(claim);
  if (!reference.is_snapshot_or_claim()) return Outcome{};
  const bool is_clone = reference.kind == api::volume_snapshot::Reference::Kind::kClaim;
  const std::string name = source_snapshot_name(claim), key = api::make_key(meta.ns, name);
  if (!TRY(awaits_data(claim))) {
    if (const api::ObjectPtr source = cache(snapshots).get(key); source && source->meta().deleting)
      enqueue(kSnapshot, key);
    else if (source && is_clone) TRY(ignore_not_found(context_.client.remove(snapshots, meta.ns, name)));
    // Its class may not exist yet.
    return json::str(claim, {"status", "phase"}) == "Pending" ? Outcome{kLookAgain} : Outcome{};
  }
  if (!json::str(claim, {"spec", "volumeName"}).empty()) return Outcome{};

  const bool is_local = reference.ns.empty() || reference.ns == meta.ns;
  const Status ordered = is_clone && is_local ? snapshot_for_clone(claim) : Status();
  const Result<DataSource> source = ordered ? resolve_data_source(context_.client, claim) : ordered.error();
  if (!source) {
    const bool waits = source.error().is(Reason::kServiceUnavailable);
    tell(claim, waits ? "Normal" : "Warning", waits ? "WaitingForDataSource" : "ProvisioningFailed",
         source.error().message);
    return Outcome{kLookAgain};
  }
  if (annotation(claim, api::storage::kSelectedNode) != source->node) {
    claim["metadata"]["annotations"][api::storage::kSelectedNode] = source->node;
    TRY(context_.client.update(api::kPersistentVolumeClaims, meta.ns, std::move(claim)));
  }
  return Outcome{};
}

// A snapshot without the finalizer has not begun, for example because its class does not exist.
Result<bool> SnapshotController::is_being_snapshotted(const std::string& claim_key) {
  const api::Gvr gvr = api::volume_snapshot::snapshots_gvr();
  for (const api::ObjectPtr& cached : cache(gvr).by_index(kBySource, claim_key)) {
    if (was_taken(cached->json())) continue;
    const Json snapshot = TRY(read(gvr, cached->key()));
    if (has_finalizer(snapshot, kFinalizer) && !is_deleting(snapshot)) return true;
  }
  return false;
}

Status SnapshotController::snapshot_for_clone(const Json& claim) {
  const api::Meta meta = api::parse_meta(claim);
  const api::Gvr gvr = api::volume_snapshot::snapshots_gvr();
  const std::string name = source_snapshot_name(claim), origin = api::volume_snapshot::data_source_of(claim).name;
  if (!TRY(read(gvr, api::make_key(meta.ns, name))).is_null()) return {};
  const std::string subject = "the source claim " + in_quotes(origin);
  const Json source = TRY(read(api::kPersistentVolumeClaims, api::make_key(meta.ns, origin)));
  const Json volume = TRY(read(api::kPersistentVolumes, json::str(source, {"spec", "volumeName"})));
  if (volume.is_null())
    return Error(Reason::kServiceUnavailable, subject + (source.is_null() ? " does not exist" : " is not bound yet"));
  if (api::volume_snapshot::driver_of(volume).empty())
    return Error(Reason::kInvalid, subject + " is not of a built-in class");
  const auto size = api::Quantity::from_json(json::find(volume, {"spec", "capacity", "storage"}));
  if (api::Quantity::from_json(json::find(claim, {"spec", "resources", "requests", "storage"})) < size)
    return Error(Reason::kInvalid, "a clone of " + subject + " must request at least " + size.to_string());
  Json snapshot = {{"apiVersion", gvr.api_version()}, {"kind", "VolumeSnapshot"}};
  snapshot["metadata"] = {{"name", name}, {"labels", {{kCloneLabel, "true"}}}};
  snapshot["metadata"]["ownerReferences"][0] = controller_reference("v1", "PersistentVolumeClaim", meta);
  snapshot["spec"]["source"]["persistentVolumeClaimName"] = origin;
  TRY(context_.client.create(gvr, meta.ns, std::move(snapshot)));
  return {};
}

// Whether it is a claim of a built-in class that has yet to be filled from its data source.
Result<bool> SnapshotController::awaits_data(const Json& claim) {
  if (is_deleting(claim)) return false;
  const api::storage::Claim terms(api::Object::from_json(claim));
  if (terms.volume.empty()) {
    const Json of_class = TRY(read(api::storage::kClasses, terms.terms.storage_class));
    return api::volume_snapshot::is_built_in(json::str(of_class, "provisioner"));
  }
  const Json volume = TRY(read(api::kPersistentVolumes, terms.volume));
  return !annotation(volume, api::volume_snapshot::kSource).empty() && !has_been_mounted(volume);
}

}  // namespace skerry::controllers
