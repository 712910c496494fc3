#include "control/controllers/storage/synchronous_records.h"

#include <algorithm>
#include <utility>

#include "control/controllers/object_util.h"
#include "control/controllers/storage/copy_report.h"
#include "control/controllers/storage/restored_record.h"
#include "control/controllers/storage/synchronous_volume.h"
#include "kube/api/local_path.h"
#include "kube/api/pod.h"
#include "kube/api/view.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_snapshot.h"

namespace skerry::controllers {

SynchronousRecords::SynchronousRecords(Context& context) : SynchronousPart(context, "synchronous-records") {
  enqueue_volumes_on_change();
  claims_.add_handler([this](auto& before, auto& after) { enqueue_volumes_of_claim((after ? after : before)->key()); });
}

Result<Outcome> SynchronousRecords::reconcile(const Key& name) {
  const api::ObjectPtr object = volumes_.get(name);
  const Json value = object ? object->json() : Json();
  const auto record = api::replication::record_of(value);
  if (!record || !api::replication::is_synchronous(value)) {
    failure_timers_.erase(name);
    return Outcome{};
  }
  const api::storage::Volume volume(object);
  const api::ObjectPtr namesake = claims_.get(volume.claim);
  const api::ObjectPtr claim = namesake && namesake->meta().uid == volume.claim_uid ? namesake : nullptr;
  const CopySettings settings =
      copy_settings(json::find(value, {"spec", "csi", "volumeAttributes"})).value_or(CopySettings());

  RecordFacts facts{.wanted_copies = settings.copies,
                    .placement = placement(volume.claim, volume.terms.storage_class),
                    .has_source = !annotation(value, api::volume_snapshot::kSource).empty(),
                    .loss_accepted = claim && is_loss_accepted(claim->json())};
  // The pods of a new claim with the same name use another volume, unless this one is still mounted.
  if (claim || !namesake || record->attached)
    for (const api::ObjectPtr& pod : live_pods(volume.claim))
      if (const std::string node = api::node_of_pod(*pod); record->find(node) != nullptr) facts.users.insert(node);
  const bool unused = !claim && facts.users.empty(), delete_policy = api::local_path::is_to_be_deleted(value);
  facts.to_delete = unused && delete_policy;
  const bool retained =
      !delete_policy && volume.meta().deleting && volume.phase != "Bound" && volume.phase != "Pending";
  if ((facts.to_delete && record->copies.empty()) || (unused && retained)) {
    TRY(ignore_not_found(release(volume)));
    return Outcome{};
  }

  const bool complete = record->count_in_sync() >= settings.copies;
  CopyHosts hosts = copy_hosts(nodes_, *record, false);
  const auto [overdue, next] = failure_timers_[name].update(*record, hosts, clock().mono(), settings.replace_after);
  facts.overdue = overdue;
  if (!complete || !facts.overdue.empty() || hosts.size() < record->copies.size())
    hosts = copy_hosts(nodes_, *record, true);
  const std::string restore = api::replication::restore_of(value);
  if (!restore.empty()) {
    RestoreWait wait = RestoreWait::kContinues;
    if (awaits_only_earlier_versions(value, *record, hosts, clock().now())) wait = RestoreWait::kLeftToNodes;
    else if (facts.to_delete || (claim && annotation(claim->json(), api::volume_data::kAcceptLoss) == restore))
      wait = RestoreWait::kLossAccepted;
    if (Json confirmed = confirm_restored_record(value, *record, wait); confirmed != value) {
      TRY(client().update(api::kPersistentVolumes, "", std::move(confirmed)));
      return Outcome{};
    }
    failure_timers_.erase(name);
  }
  facts.reports = api::replication::reports_of(value);
  const RecordPlan plan = restore.empty() ? plan_record(*record, hosts, facts) : RecordPlan{*record};
  if (!plan.changes.empty()) TRY(ignore_not_found(write_record(volume, claim, plan)));
  else if (claim && api::storage::Claim(claim).phase == "Bound")
    TRY(ignore_not_found(report(*claim, value, *record, hosts, settings.copies)));
  return Outcome{restore.empty() ? next : seconds(10)};
}

// The update is conditional on the volume's resourceVersion, so a plan from a stale record is never stored.
Status SynchronousRecords::write_record(const api::storage::Volume& volume, const api::ObjectPtr& claim,
                                        const RecordPlan& plan) {
  Json value = volume.object->json();
  api::replication::set_record(value, plan.record);
  TRY(client().update(api::kPersistentVolumes, "", std::move(value)));
  for (const auto& [reason, message] : plan.changes) {
    const char* type = reason == "CopyAdded" || reason == "VolumeDeleting" ? "Normal" : "Warning";
    if (claim) tell(*claim, type, reason, message);
    else
      events_.record(client::reference_to(api::kPersistentVolumes, "PersistentVolume", *volume.object), type, reason,
                     message);
  }
  return {};
}

Status SynchronousRecords::report(const api::Object& claim, const Json& volume, const api::replication::Record& record,
                                  const CopyHosts& hosts, size_t wanted) {
  const Json before = claim.json();
  Json value = before;
  // If no node can mount the volume, they report that themselves, and no data is lost.
  const auto for_pods = with_mount_failures(record, json::str(value, {"spec", "volumeName"}), hosts);
  const std::vector<CopyEvent> events =
      report_copies(value, is_data_lost(for_pods, hosts) ? record : for_pods, hosts, wanted, now_text(), volume);
  if (value == before) return {};
  TRY(client().update_status(api::kPersistentVolumeClaims, claim.meta().ns, std::move(value)));
  for (const CopyEvent& event : events) tell(claim, event.type, event.reason, event.message);
  return {};
}

Status SynchronousRecords::release(const api::storage::Volume& volume) {
  Json value = volume.object->json();
  std::vector<std::string> finalizers = json::strings(value["metadata"]["finalizers"]);
  if (std::erase(finalizers, kSynchronousFinalizer) > 0) {
    value["metadata"]["finalizers"] = finalizers;
    TRY(client().update(api::kPersistentVolumes, "", std::move(value)));
  }
  api::Options same;
  same.precondition_uid = volume.meta().uid;
  return volume.meta().deleting ? Status() : client().remove(api::kPersistentVolumes, "", volume.meta().name, same);
}

std::string SynchronousRecords::metrics() const {
  std::string out;
  for (const api::ObjectPtr& object : volumes_.by_index(kByCopy, kAllVolumes))
    if (const Json volume = object->json(); const auto record = api::replication::record_of(volume))
      out += copy_metrics(volume, *record, copy_hosts(nodes_, *record, false));
  return out.empty() ? out : kCopyMetricHeader + out;
}

CopyAnnotations::CopyAnnotations(Context& context) : SynchronousPart(context, "synchronous-nodes") {
  volumes_.add_handler([this](auto& before, auto& after) {
    for (const api::ObjectPtr& volume : {before, after})
      if (may_have_record(volume))
        if (const auto record = api::replication::record_of(volume->json()))
          for (const auto& copy : record->copies) queue_.enqueue(copy.node);
  });
  nodes_.add_handler([this](auto&, auto& after) {
    if (after && (api::annotations_in(*after).has_key_with_prefix(api::replication::kHasCopy) ||
                  !volumes_.by_index(kByCopy, after->key()).empty()))
      queue_.enqueue(after->key());
  });
}

Result<Outcome> CopyAnnotations::reconcile(const Key& name) {
  const api::ObjectPtr object = nodes_.get(name);
  if (!object) return Outcome{};
  const Json node = object->json();
  Json patch = Json::object();
  for (const auto& [key, value] : json::object_or_empty(json::find(node, {"metadata", "annotations"})).items())
    if (key.starts_with(api::replication::kHasCopy)) patch[key] = nullptr;
  for (const api::ObjectPtr& volume : volumes_.by_index(kByCopy, name)) {
    const std::string key = std::string(api::replication::kHasCopy) + volume->key();
    if (annotation(node, key) == "true") patch.erase(key);
    else patch[key] = "true";
  }
  if (patch.empty()) return Outcome{};
  const auto patched = client().patch(api::kNodes, "", name, api::PatchType::kMerge,
                                      {{"metadata", {{"annotations", std::move(patch)}}}});
  if (!patched) TRY(ignore_not_found(patched.error()));
  return Outcome{};
}

}  // namespace skerry::controllers
