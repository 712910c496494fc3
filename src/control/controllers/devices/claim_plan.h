// What becomes of ResourceClaims as their pods come and go. Pure.
#pragma once

#include <functional>
#include <optional>

#include "kube/api/devices.h"
#include "lib/base/clock.h"

namespace skerry::controllers {

// Its name follows from the pod's uid, so that a second try meets the first and makes no twin.
Json device_claim_from(const Json& claim_template, const api::Meta& pod, const std::string& entry);

// It has ended, or is deleted before it had a node.
bool needs_no_devices(const Json& pod);

// One write; the next follows when it has come back.
struct DeviceClaimStep {
  enum class Kind { kNothing, kUpdateStatus, kUpdate, kDelete } kind = Kind::kNothing;
  Json claim{};
};
// Of a pod in the claim's namespace.
enum class DeviceUser { kActive, kDone, kGone };
using FindDeviceUser = std::function<DeviceUser(const std::string& name, const std::string& uid)>;
// `just_freed`: the step before took its allocation. Otherwise a finalizer without one is the scheduler's first half.
DeviceClaimStep plan_device_claim(Json claim, const FindDeviceUser& find_user, bool just_freed);

// When the pods that use an allocated device (`result`) have to leave for its taints; nothing: never.
std::optional<WallTime> device_eviction_time(const Json& result, const Json& taints);

}  // namespace skerry::controllers
