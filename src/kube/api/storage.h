// PersistentVolumes, their claims and classes, as binder and scheduler read them, and which volume does for which
// claim.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kube/api/gvr.h"
#include "kube/api/object.h"
#include "kube/api/quantity.h"
#include "kube/api/selector.h"
#include "lib/json/json.h"

namespace skerry::api::storage {

extern const Gvr kClasses, kAttributesClasses, kCsiDrivers, kCsiNodes, kCsiCapacities, kAttachments;

// The annotations by which binder, scheduler and provisioners speak to each other.
inline constexpr const char* kBindCompleted = "pv.kubernetes.io/bind-completed";
inline constexpr const char* kBoundByController = "pv.kubernetes.io/bound-by-controller";
inline constexpr const char* kProvisionedBy = "pv.kubernetes.io/provisioned-by";
inline constexpr const char* kProvisioner = "volume.kubernetes.io/storage-provisioner";
inline constexpr const char* kOlderProvisioner = "volume.beta.kubernetes.io/storage-provisioner";
inline constexpr const char* kSelectedNode = "volume.kubernetes.io/selected-node";

inline constexpr const char* kClaimProtection = "kubernetes.io/pvc-protection";
inline constexpr const char* kVolumeProtection = "kubernetes.io/pv-protection";
inline constexpr const char* kAttributesProtection = "kubernetes.io/vac-protection";

// What a claim asks for, or a volume offers.
struct Terms {
  std::string storage_class, attributes_class;
  std::vector<std::string> access_modes;  // sorted, each once
  Quantity size;
  bool block = false;
};

struct Claim {
  explicit Claim(ObjectPtr claim);
  const Meta& meta() const { return object->meta(); }

  ObjectPtr object;
  std::string key;
  Terms terms;
  LabelSelector selector;
  std::string volume, selected_node, phase;
  bool names_class = false;  // if only the empty one
  bool completed = false;    // it has been bound, and will never get another volume
};

struct Volume {
  explicit Volume(ObjectPtr volume);
  const Meta& meta() const { return object->meta(); }
  // Bound to it, or kept for a claim of its name.
  bool is_for(const Claim& c) const { return claim == c.key && (claim_uid.empty() || claim_uid == c.meta().uid); }

  ObjectPtr object;
  Terms terms;
  std::string claim, claim_uid;  // spec.claimRef: "namespace/name"; empty: free
  std::string phase, reclaim_policy, provisioned_by;
  std::string csi_driver, csi_handle;
  Json nodes;  // a NodeSelector; null: all reach it
  bool bound_by_controller = false;
};

struct Class {
  explicit Class(const Object& storage_class);

  std::string provisioner;
  bool waits_for_pod = false;
  Json topologies;  // allowedTopologies
};

// Why the volume does not do for the claim that names it, in Kubernetes' words; empty: it does.
std::string mismatch(const Volume& volume, const Claim& claim);
// The volumes that a claim which names none could have, the best first: the one that is kept for it and no other, or
// else the free ones, by the fewest access modes and then the least size. Where they lie is not looked at.
std::vector<const Volume*> volumes_for(const Claim& claim, std::span<const Volume> volumes);
// The volume with its claimRef to this claim.
Json given_to(const Volume& volume, const Claim& claim);

// An index for caches of volumes: by the key of their claim; those without one are found under kFree.
inline constexpr const char *kByClaim = "claim", *kFree = "-";
std::vector<std::string> claim_of_volume(const Object& volume);

struct PodClaim {
  std::string volume, name;  // in the pod; of the claim, in the pod's namespace
  bool ephemeral = false;    // made for this pod, and of use only if the pod owns it
};
// Costs next to nothing for a pod without any.
std::vector<PodClaim> claims_of_pod(const Object& pod);
// The index kByClaim for caches of pods.
std::vector<std::string> claim_keys_of_pod(const Object& pod);
// Why an ephemeral volume of the pod may not use this claim; empty: it may.
std::string not_made_for(const Meta& pod, const Meta& claim);

}  // namespace skerry::api::storage
