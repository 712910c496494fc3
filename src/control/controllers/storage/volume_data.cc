#include "control/controllers/storage/volume_data.h"

#include <algorithm>

#include "control/controllers/object_util.h"
#include "control/controllers/storage/missing_copy.h"
#include "control/controllers/storage/node_findings.h"
#include "kube/api/corev1.h"
#include "kube/api/local_path.h"
#include "kube/api/pod.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_generation.h"
#include "kube/api/volume_inventory.h"
#include "kube/api/volume_recovery.h"

namespace skerry::controllers {
namespace {

namespace volume_data = api::volume_data;

constexpr const char* kLocalPathOnNode = "local-path-on-node";
constexpr const char* kBySavedClaim = "saved-claim";
using api::volume_generation::kSuperseded;
using volume_data::kNodeMissing;

std::vector<std::string> node_of_local_path(const api::Object& object) {
  std::string node = api::local_path::node_of(object.json());
  if (node.empty()) return {};
  return {std::move(node)};
}

std::vector<api::volume_generation::SavedVolume> volumes_saved_on(const api::ObjectPtr& node) {
  return api::volume_generation::saved_on(
      node && api::annotations_in(*node).has_key_with_prefix(api::volume_generation::kSaved) ? node->json() : Json());
}

bool is_running_pod(const api::ObjectPtr& pod) {
  return pod && !pod->meta().deleting && api::phase_of_pod(*pod) == "Running";
}

bool runs_with_claim(const api::ObjectPtr& pod, const std::string& claim) {
  if (!is_running_pod(pod)) return false;
  const Json value = pod->json();
  for (const auto& used : api::storage::claims_of_pod(*pod))
    for (const Json& container : json::list_of(json::find(value, "spec"), "containers"))
      for (const Json& mount : json::list_of(container, "volumeMounts"))
        if (used.name == claim && json::str(mount, "name") == used.volume) return true;
  return false;
}

// A node's report says more, and stays.
void show_restore(const Json& claim, Json& conditions, const std::string& now) {
  const std::string reason = json::str(api::find_condition(claim, volume_data::kUnavailable), "reason");
  const bool restoring = volume_data::is_being_restored(claim);
  if (restoring && reason.empty())
    set_condition(conditions, volume_data::kUnavailable, "True", volume_data::kBeingRestored,
                  "its restore has not finished. If `skerry backup restore` has exited, run it again", now);
  if (!restoring && reason == volume_data::kBeingRestored) remove_condition(conditions, volume_data::kUnavailable);
}

// It replaces what the node last reported, because those remedies need the node. `node` is empty if it exists.
void show_missing_node(const Json& claim, const std::string& node, Json& conditions, const std::string& now) {
  if (!node.empty())
    set_condition(conditions, volume_data::kUnavailable, "True", kNodeMissing,
                  "its data is on node " + node +
                      ", which is not in the cluster. Join that node again, or "
                      "run `skerry backup restore`. Deleting the claim without a restore accepts the loss",
                  now);
  else if (json::str(api::find_condition(claim, volume_data::kUnavailable), "reason") == kNodeMissing)
    remove_condition(conditions, volume_data::kUnavailable);
}

void show_missing_volume(const Json& volume, const std::string& reason, Json& conditions, const std::string& now) {
  if (reason.empty()) {
    remove_condition(conditions, api::volume_inventory::kMissing);
    return;
  }
  std::string message =
      "its data is gone. Put it back, run `skerry backup restore`, or delete the claim. It was on node " +
      api::local_path::node_of(volume) + " at " + json::str(volume, {"spec", "local", "path"}) +
      ". If you have moved that directory, leave a link in its place";
  if (reason == api::volume_inventory::kPeerCopyPossible)
    message += ". Other nodes may have a copy (`skerry replace status` on that node), which is deleted with the claim";
  set_condition(conditions, api::volume_inventory::kMissing, "True", reason, message, now);
}

}  // namespace

bool may_lack_data(const api::ObjectPtr& claim) {
  return claim && api::corev1::PersistentVolumeClaim(*claim).status().conditions().find([](const auto& condition) {
    const std::string type = condition.type();
    return type == volume_data::kUnavailable || type == volume_data::kFileSystemFailed || type == kSuperseded ||
           type == api::volume_inventory::kMissing;
  });
}

void show_unavailable_data(Json& status, const std::vector<api::ObjectPtr>& pods, client::Cache& claims,
                           const std::string& now) {
  api::ObjectPtr first;
  for (const api::ObjectPtr& pod : pods)
    for (const std::string& key : api::storage::claim_keys_of_pod(*pod))
      if (auto claim = claims.get(key);
          may_lack_data(claim) && (!first || key < first->key()) && volume_data::is_unavailable(claim->json()))
        first = std::move(claim);
  if (!first) {
    if (status.contains("conditions")) remove_condition(status["conditions"], volume_data::kUnavailable);
    return;
  }
  const Json claim = first->json();
  const Json& condition = volume_data::unavailability(claim);
  set_condition(status["conditions"], volume_data::kUnavailable, "True", json::str(condition, "reason"),
                "claim " + first->meta().name + ": " + json::str(condition, "message"), now);
}

VolumeDataController::VolumeDataController(Context& context)
    : Part(context, "local-path-data"), events_(context.client, context.executor, api::local_path::kProvisioner) {
  enqueue_all_of(api::kPersistentVolumeClaims, false);
  cache(api::kPersistentVolumes).add_index(kLocalPathOnNode, node_of_local_path);
  cache(api::kPersistentVolumes).add_handler([this](auto&, auto& after) {
    if (!after) return;
    if (const api::storage::Volume volume(after); !volume.claim.empty()) queue_.enqueue(volume.claim);
  });
  cache(api::kPods).add_index(api::storage::kByClaim, api::storage::claim_keys_of_pod);
  cache(api::kPods).add_handler([this](auto& before, auto& after) {
    if (after && is_running_pod(after) == is_running_pod(before)) return;
    for (const std::string& key : api::storage::claim_keys_of_pod(after ? *after : *before)) queue_.enqueue(key);
  });
  cache(api::kNodes).add_index(kBySavedClaim, claims_saved_on);
  cache(api::kNodes).add_handler([this](auto& before, auto& after) {
    if (volumes_saved_on(before) != volumes_saved_on(after)) enqueue_bound_claims();
    on_node(before, after);
    on_backup_peer(before, after);
  });
  cache(api::storage::kClasses).add_handler([this](auto&, auto& after) {
    if (after && is_replicated_class(after->json())) enqueue_bound_claims();
  });
}

void VolumeDataController::enqueue_bound_claims() {
  for (const api::ObjectPtr& object : cache(api::kPersistentVolumes).all())
    if (const api::storage::Volume volume(object); !volume.claim.empty()) queue_.enqueue(volume.claim);
}

// The claims on other nodes may have their only copy on this one.
void VolumeDataController::on_backup_peer(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  if (is_available_peer(before) != is_available_peer(after)) enqueue_bound_claims();
}

void VolumeDataController::on_node(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  const auto volumes = cache(api::kPersistentVolumes).by_index(kLocalPathOnNode, (after ? after : before)->key());
  if (volumes.empty()) return;
  if (before && after) {
    const Json old = before->json(), node = after->json();
    const auto same = [&](const char* key) {
      return json::find(old, {"metadata", key}) == json::find(node, {"metadata", key});
    };
    if (same("annotations") && same("labels")) return;
  }
  for (const api::ObjectPtr& volume : volumes) queue_.enqueue(api::storage::Volume(volume).claim);
}

Result<Outcome> VolumeDataController::reconcile(const Key& key) {
  const api::ObjectPtr object = cache(api::kPersistentVolumeClaims).get(key);
  if (!object) return Outcome{};
  const api::storage::Claim claim(object);
  Json value = object->json();
  const Json& before = json::list_of(value["status"], "conditions");
  Json conditions = before;
  show_restore(value, conditions, now_text());
  const api::ObjectPtr bound = claim.phase == "Bound" ? cache(api::kPersistentVolumes).get(claim.volume) : nullptr;
  const Json volume = bound && api::storage::Volume(bound).is_for(claim) ? bound->json() : Json();
  const std::string newer = describe_newer_volume(volume, cache(api::kNodes).by_index(kBySavedClaim, claim.meta().uid));
  // A node may see the claim change before it sees that the older volume is released, and would start a pod on that.
  const bool is_being_released = claim.phase == "Bound" && volume.is_null();
  if (!newer.empty()) set_condition(conditions, kSuperseded, "True", kSuperseded, newer, now_text());
  else if (!is_being_released) remove_condition(conditions, kSuperseded);
  if (is_fault_outdated(value, volume, cache(api::kPods).by_index(api::storage::kByClaim, key),
                        [this](const std::string& name) { return cache(api::kNodes).get(name); }))
    remove_condition(conditions, volume_data::kFileSystemFailed);
  if (!volume.is_null()) show_missing_copy(claim, volume, conditions);
  if (!api::local_path::node_of(volume).empty()) {
    TRY(record_state(claim, volume));
    remove_condition(conditions, volume_data::kInitialized);
    const std::string node = api::local_path::node_of(volume);
    const api::ObjectPtr host = cache(api::kNodes).get(node);
    show_missing_node(value, host ? "" : node, conditions, now_text());
    const bool is_used =
        std::ranges::any_of(cache(api::kPods).by_index(api::storage::kByClaim, key),
                            [&](const api::ObjectPtr& pod) { return runs_with_claim(pod, claim.meta().name); });
    show_missing_volume(volume, missing_volume_reason(value, volume, host ? host->json() : Json(), is_used), conditions,
                        now_text());
  }
  if (json::array_or_empty(conditions) == before) return Outcome{};
  if (conditions.empty()) value["status"].erase("conditions");
  else value["status"]["conditions"] = std::move(conditions);
  const auto updated = client().update_status(api::kPersistentVolumeClaims, claim.meta().ns, std::move(value));
  if (!updated) TRY(ignore_not_found(updated.error()));
  return Outcome{};
}

Status VolumeDataController::record_state(const api::storage::Claim& claim, Json volume) {
  // An older server provisioned a volume without a state, for a pod that had been scheduled.
  auto state = volume_data::recorded_state(volume, claim.object->json()).value_or(volume_data::State::kCreated);
  // Older nodes report nothing.
  if (state == volume_data::State::kNew &&
      std::ranges::any_of(cache(api::kPods).by_index(api::storage::kByClaim, claim.key),
                          [&](const api::ObjectPtr& pod) { return runs_with_claim(pod, claim.meta().name); }))
    state = volume_data::State::kCreated;
  if (volume_data::state_of_volume(volume) == state) return {};
  volume["metadata"]["annotations"][state_annotation(state)] = "true";
  TRY(client().update(api::kPersistentVolumes, "", std::move(volume)));
  return {};
}

void VolumeDataController::show_missing_copy(const api::storage::Claim& claim, const Json& volume, Json& conditions) {
  const api::ObjectPtr storage_class =
      cache(api::storage::kClasses).get(json::str(volume, {"spec", "storageClassName"}));
  const MissingCopy missing = missing_copy(volume, storage_class ? storage_class->json() : Json(),
                                           [this](const std::string& name) { return cache(api::kNodes).get(name); });
  if (missing.reason.empty()) {
    remove_condition(conditions, volume_data::kNotReplicated);
  } else if (set_condition(conditions, volume_data::kNotReplicated, "True", missing.reason, missing.message,
                           now_text()) &&
             !missing.is_expected) {
    events_.record(client::reference_to(api::kPersistentVolumeClaims, "PersistentVolumeClaim", *claim.object),
                   "Warning", volume_data::kNotReplicated, missing.message);
  }
}

}  // namespace skerry::controllers
