#include "control/controllers/storage/protection.h"

#include <algorithm>
#include <set>

#include "control/controllers/object_util.h"
#include "kube/api/pod.h"
#include "kube/api/storage.h"

namespace skerry::controllers {
namespace {

// A cache that lists anew never tells of a user that came and went meanwhile.
constexpr std::chrono::minutes kStillInUse{1};

bool pod_holds_claim(const api::Object& pod, const api::Meta& claim) {
  if (api::node_of_pod(pod).empty()) return false;
  for (const auto& used : api::storage::claims_of_pod(pod)) {
    if (used.name != claim.name) continue;
    if (!used.ephemeral) return true;
    // A pod that is deleted in the foreground waits for its own claims: these go once its node has let go of it.
    const bool let_go = json::find(pod.json(), {"metadata", "deletionGracePeriodSeconds"}) == 0;
    if (!let_go && api::storage::not_made_for(pod.meta(), claim).empty()) return true;
  }
  return false;
}

std::set<std::string> attributes_classes_of(const api::Object& claim_or_volume) {
  const Json value = claim_or_volume.json();
  return {json::str(value, {"spec", "volumeAttributesClassName"}),
          json::str(value, {"status", "currentVolumeAttributesClassName"}),
          json::str(value, {"status", "modifyVolumeStatus", "targetVolumeAttributesClassName"})};
}

}  // namespace

InUseProtection::InUseProtection(Context& context, const api::Gvr& gvr, const char* finalizer)
    : Part(context, gvr.resource + "-protection"), objects_(cache(gvr)), finalizer_(finalizer) {
  enqueue_all_of(gvr, false);
}

void InUseProtection::look_again(const Key& key) {
  if (auto object = objects_.get(key); object && object->meta().deleting) queue_.enqueue(key);
}

Result<Outcome> InUseProtection::reconcile(const Key& key) {
  const api::ObjectPtr object = objects_.get(key);
  if (!object) return Outcome{};
  Json value = object->json();
  const bool deleting = object->meta().deleting;
  if (has_finalizer(value, finalizer_) != deleting) return Outcome{};
  if (deleting && TRY(in_use(*object))) return Outcome{kStillInUse};
  std::vector<std::string> finalizers = json::strings(value["metadata"]["finalizers"]);
  if (deleting) std::erase(finalizers, finalizer_);
  else finalizers.push_back(finalizer_);
  value["metadata"]["finalizers"] = finalizers;
  const auto written = client().update(objects_.gvr(), object->meta().ns, std::move(value));
  if (!written) TRY(ignore_not_found(written.error()));
  return Outcome{};
}

ClaimProtection::ClaimProtection(Context& context)
    : InUseProtection(context, api::kPersistentVolumeClaims, api::storage::kClaimProtection) {
  cache(api::kPods).add_handler([this](auto& before, auto& after) {
    if (!before || (after && !after->meta().deleting && after->meta().uid == before->meta().uid)) return;
    for (auto& key : api::storage::claim_keys_of_pod(*before)) look_again(key);
  });
}

Result<bool> ClaimProtection::in_use(const api::Object& claim) {
  const api::List pods = TRY(client().list(api::kPods, claim.meta().ns));
  return std::any_of(pods.items.begin(), pods.items.end(),
                     [&](auto& pod) { return pod_holds_claim(*pod, claim.meta()); });
}

VolumeProtection::VolumeProtection(Context& context)
    : InUseProtection(context, api::kPersistentVolumes, api::storage::kVolumeProtection) {}

// If this is not the volume as the server has it, the write is refused.
Result<bool> VolumeProtection::in_use(const api::Object& volume) {
  return json::str(volume.json(), {"status", "phase"}) == "Bound";
}

AttributesProtection::AttributesProtection(Context& context)
    : InUseProtection(context, api::storage::kAttributesClasses, api::storage::kAttributesProtection) {
  for (auto& users : {api::kPersistentVolumeClaims, api::kPersistentVolumes})
    cache(users).add_handler([this](auto& before, auto&) {
      if (before)
        for (auto& name : attributes_classes_of(*before)) look_again(name);
    });
}

Result<bool> AttributesProtection::in_use(const api::Object& attributes) {
  for (auto& gvr : {api::kPersistentVolumeClaims, api::kPersistentVolumes}) {
    const api::List users = TRY(client().list(gvr));
    for (auto& user : users.items)
      if (attributes_classes_of(*user).contains(attributes.meta().name)) return true;
  }
  return false;
}

}  // namespace skerry::controllers
