// How ResourceQuotas count: what objects use of them, and what is too much. Pure functions over decoded JSON.
//
// `resource` is always "pods", "deployments.apps": what collections are called.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "kube/api/gvr.h"
#include "kube/api/object.h"
#include "kube/api/pod.h"
#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::api {

// Which kinds of objects have to be counted for limits by these names: "requests.cpu" is of pods, "count/jobs.batch" of
// jobs.batch.
std::set<std::string> counted_by_quota(const Json& hard);

// False: objects of this kind are only counted, whatever is in them.
bool quota_looks_into(std::string_view resource);

// The use of a ResourceClaim depends on other objects. Returns null if there is none of that name: `resource` is
// kDeviceClasses, or kPods in the claim's namespace.
using QuotaLookup = std::function<ObjectPtr(const Gvr& resource, const std::string& name)>;

// The last second (Unix time) in which a deleted pod is charged as running. Nothing for a pod that is not deleted.
std::optional<int64_t> charged_until_s(const Json& pod);

// False for a pod that has ended, or should have gone by `now_s` (Unix seconds). It uses nothing but "count/pods".
bool is_charged_as_running(const Json& pod, int64_t now_s);

// What one object uses of the quota, by the names that its status.hard has; nothing if its scopes leave the object out.
ResourceAmounts quota_usage(const Json& quota, std::string_view resource, const Json& object, int64_t now_s,
                            const QuotaLookup& lookup = nullptr);

// One write of an object in the quota's namespace. Null: it is created, or deleted.
struct QuotaCharge {
  std::string_view resource;
  const Json* before = nullptr;
  const Json* after = nullptr;
  int64_t now_s = 0;
  QuotaLookup lookup = nullptr;
};
// status.used as it is afterwards; nothing if it stays. Forbidden, in Kubernetes' words ("exceeded quota: ..."), where
// there is not that much left.
Result<std::optional<Json>> charge_quota(const Json& quota, const QuotaCharge& charge);

}  // namespace skerry::api
