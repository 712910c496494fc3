// What becomes of a claim, and of a PersistentVolume, given the other. Pure.
//
// A binding is two references, written one after the other: first the volume's, which decides, then the claim's.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "kube/api/storage.h"

namespace skerry::controllers {

struct BindingEvent {
  std::string type{}, reason{}, message{};  // no reason: no event
};

struct AroundClaim {
  // The one that it names, if that exists. If it names none: those that are free or refer to it.
  std::vector<api::storage::Volume> volumes{};
  std::optional<api::storage::Class> storage_class{};
  std::string default_class{};
  std::vector<std::string> unscheduled_pods{};  // that use it
  std::string placed_pod{};                     // one that uses it and has a node
};

struct ClaimStep {
  enum Kind { kWait, kBind, kTakeClass, kProvision, kLose } kind = kWait;
  const api::storage::Volume* volume = nullptr;  // for kBind, which also mends what is missing of an old binding
  BindingEvent event{};
};
ClaimStep next_for_claim(const api::storage::Claim& claim, const AroundClaim& around);

// The claim, and its status, once it is bound to the volume.
Json bound_claim(Json claim, const std::string& volume);
Json bound_claim_status(const Json& claim, const Json& volume);

struct VolumeStep {
  std::string phase{};
  bool unbind = false;   // its claim has got another volume
  BindingEvent event{};  // its message is also the status's
};
// `claim`: the one of the name that the volume refers to; null: there is none.
VolumeStep next_for_volume(const api::storage::Volume& volume, const api::storage::Claim* claim);
// As it was before it was given to its claim.
Json unbound_volume(const api::storage::Volume& volume);

}  // namespace skerry::controllers
