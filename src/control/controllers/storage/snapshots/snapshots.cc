// VolumeSnapshots: each gets a content and shows its status, and stays while a claim has yet to be filled from it.
#include <algorithm>

#include "control/controllers/object_util.h"
#include "control/controllers/storage/snapshots/controller.h"
#include "kube/api/quantity.h"
#include "kube/api/replication.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

constexpr const char* kMarksDefaultSnapshotClass = "snapshot.storage.kubernetes.io/is-default-class";

Json snapshot_status_from(const Json& content) {
  const Json& from = json::find(content, "status");
  Json status = {{"boundVolumeSnapshotContentName", json::str(content, {"metadata", "name"})},
                 {"readyToUse", json::boolean(from, "readyToUse")}};
  if (from.contains("creationTime"))
    status["creationTime"] = format_rfc3339(WallTime() + seconds(json::integer(from, "creationTime") / 1'000'000'000));
  if (from.contains("restoreSize"))
    status["restoreSize"] =
        api::Quantity::units(json::integer(from, "restoreSize"), api::Quantity::Format::kBinarySi).to_string();
  if (from.contains("error")) status["error"] = json::find(from, "error");
  return status;
}

}  // namespace

Result<client::Outcome> SnapshotController::keep_snapshot(Json snapshot) {
  const std::string name = content_name_of(snapshot);
  Json content = TRY(read(api::volume_snapshot::contents_gvr(), name));
  if (is_deleting(snapshot)) return release_snapshot(std::move(snapshot), content);
  if (!content.is_null())
    return api::volume_snapshot::is_built_in(json::str(content, {"spec", "driver"}))
               ? bind(std::move(snapshot), std::move(content))
               : Outcome{};
  // A snapshot whose content is gone is not taken again: it would show another point in time.
  if (json::find(snapshot, {"spec", "source"}).contains("persistentVolumeClaimName") &&
      json::str(snapshot, {"status", "boundVolumeSnapshotContentName"}).empty())
    return create_content(std::move(snapshot));
  if (may_be_foreign(snapshot)) return Outcome{};
  return fail(snapshot, "VolumeSnapshotContent " + in_quotes(name) + " does not exist");
}

// For a snapshot whose source does not tell whose it is.
bool SnapshotController::may_be_foreign(const Json& snapshot) {
  if (has_finalizer(snapshot, kFinalizer)) return false;
  const auto is_foreign = [](const api::ObjectPtr& one) {
    return !api::volume_snapshot::is_built_in(json::str(one->json(), "driver"));
  };
  client::Cache& classes = cache(api::volume_snapshot::classes_gvr());
  const api::ObjectPtr named = classes.get(json::str(snapshot, {"spec", "volumeSnapshotClassName"}));
  return named ? is_foreign(named) : std::ranges::any_of(classes.all(), is_foreign);
}

Result<client::Outcome> SnapshotController::fail(const Json& snapshot, const std::string& message) {
  // A snapshot-controller may write another error, which is then left as it is.
  const bool is_news = tell(snapshot, "Warning", "SnapshotCreationFailed", message);
  Json status = json::object_or_empty(json::find(snapshot, "status"));
  if (json::str(status, {"error", "message"}) != message && (is_news || !status.contains("error"))) {
    status["readyToUse"] = false;
    status["error"] = {{"message", message}, {"time", format_rfc3339(context_.clock.now())}};
    if (const Status written = set_status(api::volume_snapshot::snapshots_gvr(), snapshot, status); !written) {
      told_.erase(json::str(snapshot, {"metadata", "uid"}));
      return written.error();
    }
  }
  return Outcome{kLookAgain};
}

// The class that it names, the default one or the built-in one. Null if there is none. Invalid says what is wrong.
Result<Json> SnapshotController::class_for(const Json& snapshot, const std::string& driver) {
  const api::Gvr gvr = api::volume_snapshot::classes_gvr();
  if (const std::string name = json::str(snapshot, {"spec", "volumeSnapshotClassName"}); !name.empty()) {
    const Json named = TRY(read(gvr, name));
    const std::string subject = "VolumeSnapshotClass " + in_quotes(name);
    if (named.is_null()) return Error(Reason::kInvalid, subject + " does not exist");
    if (api::volume_snapshot::is_built_in(json::str(named, "driver"))) return named;
    return Error(Reason::kInvalid, subject + " is for driver " + in_quotes(json::str(named, "driver")) +
                                       ", but the claim's volume needs " + in_quotes(driver));
  }
  Json chosen;
  for (const api::ObjectPtr& object : cache(gvr).all()) {
    Json one = object->json();
    if (json::str(one, "driver") != driver || annotation(one, kMarksDefaultSnapshotClass) != "true") continue;
    if (!chosen.is_null())
      return Error(Reason::kInvalid, "driver " + in_quotes(driver) + " has several default VolumeSnapshotClasses");
    chosen = std::move(one);
  }
  if (!chosen.is_null()) return chosen;
  const Json built_in = TRY(read(gvr, driver == api::replication::kDriver ? api::replication::kClass : "local-path"));
  return json::str(built_in, "driver") == driver ? built_in : Json();
}

Result<client::Outcome> SnapshotController::create_content(Json snapshot) {
  const api::Meta meta = api::parse_meta(snapshot);
  const std::string claim_name = json::str(snapshot, {"spec", "source", "persistentVolumeClaimName"});
  const std::string subject = "claim " + in_quotes(claim_name);
  Json claim = TRY(read(api::kPersistentVolumeClaims, api::make_key(meta.ns, claim_name)));
  const Json volume = TRY(read(api::kPersistentVolumes, json::str(claim, {"spec", "volumeName"})));
  if (volume.is_null() || json::str(claim, {"status", "phase"}) != "Bound" ||
      json::str(volume, {"spec", "claimRef", "uid"}) != json::str(claim, {"metadata", "uid"})) {
    if (may_be_foreign(snapshot)) return Outcome{};
    return fail(snapshot, subject + (claim.is_null() ? " does not exist" : " is not bound yet"));
  }
  const std::string driver = api::volume_snapshot::driver_of(volume);
  if (driver.empty()) {
    if (json::find(volume, "spec").contains("csi") || may_be_foreign(snapshot)) return Outcome{};
    return fail(snapshot, subject + " is neither of a built-in class nor of a CSI driver");
  }
  if (is_deleting(claim) && !has_finalizer(claim, kFinalizer)) return fail(snapshot, subject + " is being deleted");
  const Result<Json> terms = class_for(snapshot, driver);
  if (!terms) return terms.error().is(Reason::kInvalid) ? fail(snapshot, terms.error().message) : terms.error();

  // A snapshot-controller would keep reporting an error for a snapshot that names no class.
  if (!terms->is_null() && json::str(snapshot, {"spec", "volumeSnapshotClassName"}).empty()) {
    snapshot["spec"]["volumeSnapshotClassName"] = json::str(*terms, {"metadata", "name"});
    snapshot = TRY(context_.client.update(api::volume_snapshot::snapshots_gvr(), meta.ns, snapshot))->json();
  }
  TRY(set_finalizer(api::volume_snapshot::snapshots_gvr(), snapshot, kFinalizer, true));
  TRY(set_finalizer(api::kPersistentVolumeClaims, claim, kFinalizer, true));
  const api::Gvr gvr = api::volume_snapshot::contents_gvr();
  Json content = {{"apiVersion", gvr.api_version()}, {"kind", "VolumeSnapshotContent"}};
  content["metadata"]["name"] = content_name_of(snapshot);
  Json& spec = content["spec"];
  spec["deletionPolicy"] =
      api::find_label(meta.labels, kCloneLabel) ? "Delete" : json::str(*terms, "deletionPolicy", "Delete");
  spec["driver"] = driver;
  spec["source"]["volumeHandle"] = json::str(volume, {"metadata", "name"});
  spec["sourceVolumeMode"] = "Filesystem";
  if (!terms->is_null()) spec["volumeSnapshotClassName"] = json::str(*terms, {"metadata", "name"});
  spec["volumeSnapshotRef"] = {{"apiVersion", gvr.api_version()},
                               {"kind", "VolumeSnapshot"},
                               {"namespace", meta.ns},
                               {"name", meta.name},
                               {"uid", meta.uid}};
  TRY(context_.client.create(gvr, "", std::move(content)));
  tell(snapshot, "Normal", "CreatingSnapshot", "Waiting for the node to take the snapshot");
  return Outcome{};
}

Result<client::Outcome> SnapshotController::bind(Json snapshot, Json content) {
  const api::Meta meta = api::parse_meta(snapshot);
  Json& reference = content["spec"]["volumeSnapshotRef"];
  const std::string uid = json::str(reference, "uid");
  if (json::str(reference, "namespace") != meta.ns || json::str(reference, "name") != meta.name ||
      (!uid.empty() && uid != meta.uid))
    return fail(snapshot, "VolumeSnapshotContent " + in_quotes(content_name_of(snapshot)) +
                              " is bound to another VolumeSnapshot");
  TRY(set_finalizer(api::volume_snapshot::snapshots_gvr(), snapshot, kFinalizer, true));
  if (uid.empty()) {
    reference["uid"] = meta.uid;
    TRY(context_.client.update(api::volume_snapshot::contents_gvr(), "", content));
  }
  const Json status = snapshot_status_from(content);
  // Nothing changes once both are ready, and a snapshot-controller may write the status too.
  if (json::boolean(status, "readyToUse") && json::boolean(snapshot, {"status", "readyToUse"})) return Outcome{};
  if (status.contains("error"))
    tell(snapshot, "Warning", was_taken(content) ? "SnapshotLost" : "SnapshotCreationFailed",
         json::str(status, {"error", "message"}));
  else if (json::boolean(status, "readyToUse"))
    tell(snapshot, "Normal", "SnapshotReady", "The snapshot is ready to use");
  TRY(set_status(api::volume_snapshot::snapshots_gvr(), std::move(snapshot), status));
  return Outcome{};
}

Result<client::Outcome> SnapshotController::release_snapshot(Json snapshot, const Json& content) {
  if (!has_finalizer(snapshot, kFinalizer)) return Outcome{};
  const api::Meta meta = api::parse_meta(snapshot);
  const std::string deleted = json::str(snapshot, {"metadata", "deletionTimestamp"});
  for (const auto& object :
       cache(api::kPersistentVolumeClaims).by_index(kBySource, api::make_key(meta.ns, meta.name))) {
    const Json claim = object->json();
    if (!json::boolean(snapshot, {"status", "readyToUse"}) ||
        json::str(claim, {"metadata", "creationTimestamp"}) > deleted || !TRY(awaits_data(claim)))
      continue;
    tell(snapshot, "Warning", "SnapshotDeletePending",
         "Claim " + object->meta().name + " has yet to be filled from the snapshot: start its pod, or delete it");
    return Outcome{kLookAgain};
  }
  if (json::str(content, {"spec", "volumeSnapshotRef", "uid"}) == meta.uid &&
      json::str(content, {"spec", "deletionPolicy"}) == "Delete") {
    if (!is_deleting(content))
      TRY(context_.client.remove(api::volume_snapshot::contents_gvr(), "", content_name_of(snapshot)));
    return Outcome{};
  }
  TRY(set_finalizer(api::volume_snapshot::snapshots_gvr(), snapshot, kFinalizer, false));
  return Outcome{};
}

}  // namespace skerry::controllers
