// Spec: what a VerticalPodAutoscaler asks for. Pure.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "kube/api/gvr.h"
#include "kube/api/object.h"

namespace skerry::vpa {

inline api::Gvr autoscalers_gvr() { return {"autoscaling.k8s.io", "v1", "verticalpodautoscalers"}; }

inline constexpr char kUnsupported[] = "ConfigUnsupported", kLowConfidence[] = "LowConfidence";

enum class Mode : uint8_t { kOff, kInitial, kRecreate, kInPlaceOrRecreate, kInPlace };

struct ContainerPolicy {
  std::set<std::string> resources{"cpu", "memory"};  // none if its mode is Off
  bool requests_only = false;
  Json min_allowed{}, max_allowed{};
};

struct Spec {
  // Invalid, with a message that begins with the field.
  static Result<Spec> parse(const Json& autoscaler);
  // A container's own policy replaces that of "*".
  const ContainerPolicy& policy_of(const std::string& container) const;

  // Whether the target is among a pod's controllers_of.
  bool controls(const std::vector<api::OwnerReference>& owners) const;

  Json target{};
  Mode mode = Mode::kRecreate;
  int64_t min_replicas = 2;
  Json eviction_requirements{};
  std::map<std::string, ContainerPolicy> policies{};
};

// Null unless the owner is a built-in workload.
const api::Gvr* workload_gvr(const api::OwnerReference& owner);

// Returns an object of the pod's namespace, or null.
using FindOwner = std::function<api::ObjectPtr(const api::Gvr& gvr, const std::string& name)>;
// A pod's controller, and as long as that is a built-in workload, its controller in turn.
std::vector<api::OwnerReference> controllers_of(const api::Meta& pod, const FindOwner& find);

}  // namespace skerry::vpa
