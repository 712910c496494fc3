// The controllers of ResourceClaims. To allocate them is the scheduler's (scheduler/devices/).
#pragma once

#include "control/controllers/devices/claim_plan.h"
#include "control/controllers/part.h"

namespace skerry::controllers {

// By pod: makes its claims from their templates and names them in its status; reserves those that are allocated for a
// pod that came to its node without the scheduler.
class PodDeviceClaims final : public Part {
 public:
  explicit PodDeviceClaims(Context& context);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  Result<std::string> make_claim(const api::Meta& pod, const api::PodDeviceClaim& wanted);
  Status reserve(const api::Meta& pod, const api::PodDeviceClaim& wanted);

  client::EventRecorder events_;
};

// By claim: takes back the reservations of pods that have ended, then its devices, and removes it if it was made for
// one.
class DeviceClaimRelease final : public Part {
 public:
  explicit DeviceClaimRelease(Context& context);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  Result<DeviceUser> find_user(const std::string& ns, const std::string& name, const std::string& uid);
};

}  // namespace skerry::controllers
