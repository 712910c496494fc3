#include "control/admission/claim_reference.h"

#include "kube/api/local_path.h"
#include "kube/api/replication_reports.h"
#include "kube/api/storage.h"

namespace skerry::admission {
namespace {

constexpr const char* kReclaimPolicy = "persistentVolumeReclaimPolicy";

std::string referenced(const Json& volume, const char* field) { return json::str(volume, {"spec", "claimRef", field}); }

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
    const Json none;
    ignore_outdated_uid(attempt, volume, attempt.existing != nullptr ? *attempt.existing : none);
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
    if (json::str(before, {"spec", kReclaimPolicy}) == "Retain")
      spec[kReclaimPolicy] = "Retain";  // It may be released.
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
