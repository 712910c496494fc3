#include "control/admission/claim_reference.h"

#include "kube/api/local_path.h"
#include "kube/api/replication_reports.h"
#include "kube/api/storage.h"
#include "kube/api/volume_recovery.h"

namespace skerry::admission {
namespace {

constexpr const char* kReclaimPolicy = "persistentVolumeReclaimPolicy";

std::string referenced(const Json& volume, const char* field) { return json::str(volume, {"spec", "claimRef", field}); }

std::string phase_of(const Json& volume) { return json::str(volume, {"status", "phase"}); }

// It is not stored. Server-side apply drops it from the object, so the pipeline leaves it in the request.
std::string exported_phase(const Attempt& attempt, const Json& volume) {
  return phase_of(attempt.request.patch_type == api::PatchType::kApply ? attempt.request.body : volume);
}

bool is_retained(const Json& volume) { return json::str(volume, {"spec", kReclaimPolicy}) == "Retain"; }

bool is_released_and_retained(const Json& volume, const std::string& phase) {
  const std::string successor = json::str(volume, {"metadata", "annotations", api::volume_data::kReplacedBy});
  const bool is_replaced = !successor.empty() && successor == referenced(volume, "uid");
  return is_retained(volume) && (is_replaced || phase == "Released");
}

void ignore_outdated_policy(Attempt& attempt, Json& volume, const Json& before) {
  if (exported_phase(attempt, volume) != "Bound" || is_retained(volume) ||
      !is_released_and_retained(before, phase_of(before)))
    return;
  volume["spec"][kReclaimPolicy] = "Retain";
  attempt.warnings.emplace_back(
      "the reclaim policy stays Retain, because the volume has been released since this export, and would be deleted");
}

class ClaimReference final : public Plugin {
 public:
  explicit ClaimReference(Reader reader) : reader_(std::move(reader)) {}
  std::string_view name() const override { return "ClaimReference"; }

  Status mutate(Attempt& attempt, Json& volume) override {
    // The controllers release volumes on purpose, for example after a swap.
    if (!attempt.is(api::kPersistentVolumes) || attempt.request.user.name == "system:kube-controller-manager")
      return {};
    if (api::local_path::node_of(volume).empty() && !api::replication::is_synchronous(volume)) return {};
    // The copies may have continued since the export, so they have to confirm its record.
    if (attempt.existing == nullptr &&
        api::replication::record_of(volume).value_or(api::replication::Record()).formatted)
      api::replication::set_restore(volume, std::to_string(SystemClock().now().time_since_epoch() / seconds(1)));
    // Otherwise the next claim of that name could get this volume instead of the current one.
    if (attempt.existing == nullptr && is_released_and_retained(volume, exported_phase(attempt, volume))) return {};
    const Json none;
    const Json& before = attempt.existing != nullptr ? *attempt.existing : none;
    ignore_outdated_uid(attempt, volume, before);
    ignore_outdated_policy(attempt, volume, before);
    return {};
  }

 private:
  void ignore_outdated_uid(Attempt& attempt, Json& volume, const Json& before) const {
    const std::string uid = referenced(volume, "uid"), earlier_uid = referenced(before, "uid");
    const bool has_same_name = referenced(volume, "name") == referenced(before, "name") &&
                               referenced(volume, "namespace") == referenced(before, "namespace");
    if (uid.empty() || (has_same_name && uid == earlier_uid) || can_be_bound(volume)) return;

    Json& spec = volume["spec"];
    if (has_same_name && !earlier_uid.empty()) spec["claimRef"]["uid"] = earlier_uid;
    else spec["claimRef"].erase("uid");
    if (is_retained(before)) spec[kReclaimPolicy] = "Retain";  // It may be released.
    attempt.warnings.emplace_back(
        "spec.claimRef.uid is ignored, because no claim of this volume has that UID. The reclaim policy is " +
        json::str(spec, kReclaimPolicy));
  }

  bool can_be_bound(const Json& volume) const {
    const api::ObjectPtr claim =
        reader_.find(api::kPersistentVolumeClaims, referenced(volume, "namespace"), referenced(volume, "name"));
    if (!claim || claim->meta().uid != referenced(volume, "uid")) return false;
    const std::string bound = json::str(claim->json(), {"spec", "volumeName"});
    return bound.empty() || bound == json::str(volume, {"metadata", "name"});
  }

  const Reader reader_;
};

}  // namespace

std::unique_ptr<Plugin> make_claim_reference(const Reader& reader) { return std::make_unique<ClaimReference>(reader); }

}  // namespace skerry::admission
