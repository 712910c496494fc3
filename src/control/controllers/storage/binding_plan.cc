#include "control/controllers/storage/binding_plan.h"

#include "control/controllers/object_util.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

// Such names are those of what was once compiled into Kubernetes: no program answers to them.
bool is_in_tree(std::string_view provisioner) { return provisioner.starts_with("kubernetes.io/"); }

ClaimStep claim_waits(const char* type, const char* reason, std::string message) {
  return {.event = {type, reason, std::move(message)}};
}

ClaimStep claim_waits_for_pods(const AroundClaim& around) {
  const std::vector<std::string>& pods = around.unscheduled_pods;
  if (pods.empty() && !around.placed_pod.empty())
    return claim_waits("Warning", "FailedBinding",
                       "the claim gets its volume when a pod is scheduled, but pod " + around.placed_pod +
                           " has a node already: recreate the pod with a nodeSelector in place of a nodeName");
  if (pods.empty())
    return claim_waits("Normal", "WaitForFirstConsumer", "waiting for first consumer to be created before binding");
  return claim_waits(
      "Normal", "WaitForPodScheduled",
      (pods.size() == 1 ? "waiting for pod " : "waiting for pods ") + join(pods, ",") + " to be scheduled");
}

ClaimStep next_for_open_claim(const api::storage::Claim& claim, const AroundClaim& around) {
  const auto& of_class = around.storage_class;
  const bool waits_for_pod = of_class && of_class->waits_for_pod;
  const auto fitting = api::storage::volumes_for(claim, around.volumes);
  if (!fitting.empty() && (!waits_for_pod || fitting[0]->is_for(claim))) return {ClaimStep::kBind, fitting[0]};
  if (!claim.names_class && !around.default_class.empty()) return {ClaimStep::kTakeClass};
  if (waits_for_pod && claim.selected_node.empty()) return claim_waits_for_pods(around);
  if (claim.terms.storage_class.empty())
    return claim_waits("Normal", "FailedBinding",
                       "no persistent volumes available for this claim and no storage class is set");
  if (!of_class)
    return claim_waits("Warning", "ProvisioningFailed",
                       "storageclass.storage.k8s.io " + in_quotes(claim.terms.storage_class) + " not found" +
                           (claim.terms.storage_class == "replicated" ? ". `skerry replace enable` creates it" : ""));
  if (is_in_tree(of_class->provisioner))
    return claim_waits("Warning", "ProvisioningFailed", "no volume plugin matched name: " + of_class->provisioner);
  return {.kind = ClaimStep::kProvision,
          .event = {"Normal", "ExternalProvisioning",
                    "Waiting for a volume to be created either by the external provisioner '" + of_class->provisioner +
                        "' or manually by the system administrator. If volume creation is delayed, please verify that "
                        "the provisioner is running and correctly registered."}};
}

ClaimStep next_for_naming_claim(const api::storage::Claim& claim, const api::storage::Volume* volume) {
  if (!volume) return {};
  if (volume->is_for(claim)) return {ClaimStep::kBind, volume};
  const std::string name = in_quotes(claim.volume);
  if (!volume->claim.empty())
    return claim_waits("Warning", "FailedBinding", "volume " + name + " already bound to a different claim.");
  if (const std::string why = api::storage::mismatch(*volume, claim); !why.empty())
    return claim_waits("Warning", "VolumeMismatch", "Cannot bind to requested volume " + name + ": " + why);
  return {ClaimStep::kBind, volume};
}

ClaimStep next_for_bound_claim(const api::storage::Claim& claim, const api::storage::Volume* volume) {
  const auto lost = [&](const char* reason, const char* message) -> ClaimStep {
    if (claim.phase == "Lost") return {ClaimStep::kLose};
    return {.kind = ClaimStep::kLose, .event = {"Warning", reason, message}};
  };
  if (claim.volume.empty())
    return lost("ClaimLost", "Bound claim has lost reference to PersistentVolume. Data on the volume is lost!");
  if (!volume) return lost("ClaimLost", "Bound claim has lost its PersistentVolume. Data on the volume is lost!");
  if (!volume->claim.empty() && !volume->is_for(claim))
    return lost("ClaimMisbound", "Two claims are bound to the same volume, this one is bound incorrectly");
  if (claim.terms.size <= volume->terms.size) return {ClaimStep::kBind, volume};
  return {ClaimStep::kBind,
          volume,
          {"Normal", "ExternalExpanding", "waiting for an external controller to expand this PVC"}};
}

// Data is deleted only by whoever has made the volume, when he sees it Released.
VolumeStep next_for_released(const api::storage::Volume& volume) {
  if (volume.phase == "Failed") return {"Failed"};
  if (volume.meta().deleting) return {"Released"};
  if (volume.reclaim_policy == "Recycle")
    return {.phase = "Failed", .event = {"Warning", "VolumeFailedRecycle", "No recycler plugin found for the volume!"}};
  const bool has_deleter =
      !volume.csi_driver.empty() || (!volume.provisioned_by.empty() && !is_in_tree(volume.provisioned_by));
  if (volume.reclaim_policy != "Delete" || has_deleter) return {"Released"};
  return {.phase = "Failed",
          .event = {"Warning", "VolumeFailedDelete",
                    "error getting deleter volume plugin for volume " + in_quotes(volume.meta().name) +
                        ": no deletable volume plugin matched"}};
}

}  // namespace

ClaimStep next_for_claim(const api::storage::Claim& claim, const AroundClaim& around) {
  const auto* named = around.volumes.empty() ? nullptr : &around.volumes[0];
  if (claim.completed) return next_for_bound_claim(claim, named);
  if (claim.meta().deleting) return {};  // it would only take a volume with it
  return claim.volume.empty() ? next_for_open_claim(claim, around) : next_for_naming_claim(claim, named);
}

Json bound_claim(Json claim, const std::string& volume) {
  Json& annotations = claim["metadata"]["annotations"];
  if (json::str(claim, {"spec", "volumeName"}) != volume) annotations[api::storage::kBoundByController] = "yes";
  annotations.emplace(api::storage::kBindCompleted, "yes");
  claim["spec"]["volumeName"] = volume;
  return claim;
}

Json bound_claim_status(const Json& claim, const Json& volume) {
  Json status = json::find(claim, "status");
  status["accessModes"] = json::find(volume, {"spec", "accessModes"});
  // From then on size and attributes are told by those who change them: a file system grows later than its volume.
  if (json::str(status, "phase") == "Bound") return status;
  status["phase"] = "Bound";
  status["capacity"] = json::find(volume, {"spec", "capacity"});
  const std::string not_grown_yet = annotation(volume, "volume.alpha.kubernetes.io/pre-resize-capacity");
  if (!not_grown_yet.empty() && api::Quantity::parse(not_grown_yet)) status["capacity"]["storage"] = not_grown_yet;
  status["currentVolumeAttributesClassName"] = json::find(volume, {"spec", "volumeAttributesClassName"});
  return status;
}

VolumeStep next_for_volume(const api::storage::Volume& volume, const api::storage::Claim* claim) {
  if (volume.claim_uid.empty()) return {"Available"};
  if (!claim || claim->meta().uid != volume.claim_uid) return next_for_released(volume);
  if (claim->volume == volume.meta().name) return {"Bound"};
  if (claim->volume.empty()) {
    if (claim->terms.block == volume.terms.block) return {volume.phase};
    return {.phase = volume.phase,
            .event = {"Warning", "VolumeMismatch",
                      "Cannot bind PersistentVolume to requested PersistentVolumeClaim " +
                          in_quotes(claim->meta().name) + " due to incompatible volumeMode."}};
  }
  // One that was made for this claim is empty. One that was found for it may hold what an earlier claim has left.
  const bool made_in_vain = !volume.provisioned_by.empty() && !volume.bound_by_controller;
  if (made_in_vain && volume.reclaim_policy == "Delete") return next_for_released(volume);
  return {.phase = "Available", .unbind = true};
}

Json unbound_volume(const api::storage::Volume& volume) {
  Json value = volume.object->json();
  if (volume.bound_by_controller) {
    value["spec"].erase("claimRef");
    value["metadata"]["annotations"].erase(api::storage::kBoundByController);
  } else {
    value["spec"]["claimRef"].erase("uid");
  }
  return value;
}

}  // namespace skerry::controllers
