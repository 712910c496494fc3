#include "control/vpa/sizing.h"

#include <algorithm>
#include <cmath>

#include "control/controllers/autoscaling/recommendation.h"
#include "kube/api/pod.h"

namespace skerry::vpa {
namespace {

using api::Quantity;

struct Range {
  Quantity least{}, most{};  // A zero `most` is no bound.
};

Range container_range(const std::vector<api::ObjectPtr>& limit_ranges, const std::string& resource) {
  Range range;
  for (const api::ObjectPtr& object : limit_ranges) {
    const Json limit_range = object->json();
    for (const Json& item : json::list_of(json::find(limit_range, "spec"), "limits")) {
      if (json::str(item, "type") != "Container") continue;
      range.least = std::max(range.least, Quantity::from_json(json::find(item, {"min", resource})));
      const auto most = Quantity::from_json(json::find(item, {"max", resource}));
      if (!most.is_zero() && (range.most.is_zero() || most < range.most)) range.most = most;
    }
  }
  return range;
}

// Rounded down to whole millicores or mebibytes, so that it stays within a LimitRange's maxLimitRequestRatio.
Quantity scaled_limit(const Quantity& limit, double factor, const std::string& resource) {
  const double amount = std::min(limit.as_double() * factor, 1e15);
  if (resource == "cpu") return Quantity::milli(static_cast<int64_t>(amount * 1000 + 1e-6));
  return Quantity::units(static_cast<int64_t>(amount / (1 << 20) + 1e-6) << 20, Quantity::Format::kBinarySi);
}

struct Sized {
  Quantity request, limit;
};

Sized size_for(const Sized& now, Quantity target, const ContainerPolicy& policy, const Range& range,
               const std::string& resource) {
  target = std::max(target, range.least);
  if (!range.most.is_zero()) target = std::min(target, range.most);
  if (now.limit.is_zero()) return {target, now.limit};
  if (policy.requests_only) return {std::min(target, now.limit), now.limit};
  if (now.request == now.limit) return {target, target};
  if (now.request.is_zero()) return {target, std::max(target, now.limit)};
  const Quantity limit =
      std::max(target, scaled_limit(now.limit, target.as_double() / now.request.as_double(), resource));
  return {target, range.most.is_zero() ? limit : std::min(limit, range.most)};
}

}  // namespace

std::vector<Change> changes_for(const Json& pod, const Spec& spec, const Json& autoscaler,
                                const std::vector<api::ObjectPtr>& limit_ranges, Occasion occasion) {
  // Resources for the whole pod bound those of its containers.
  if (!json::find(pod, {"spec", "resources"}).empty()) return {};
  const bool may_lower = json::str(api::find_condition(autoscaler, kLowConfidence), "status") == "False";
  const Json& recommendations = json::find(autoscaler, {"status", "recommendation", "containerRecommendations"});
  std::vector<Change> changes;
  bool is_due = occasion == Occasion::kCreation;
  for (const std::string list : {"containers", "initContainers"})
    for (const Json& container : json::list_of(json::find(pod, "spec"), list)) {
      if (list == "initContainers" && !api::is_sidecar(container)) continue;
      const std::string name = json::str(container, "name");
      const Json& recommended = json::entry_with(recommendations, "containerName", name);
      const ContainerPolicy& policy = spec.policy_of(name);
      for (const std::string& resource : policy.resources) {
        const auto amount = [&](const Json& in, const char* of) {
          return Quantity::from_json(json::find(in, {of, resource}));
        };
        const Json& resources = json::find(container, "resources");
        const Sized now{amount(resources, "requests"), amount(resources, "limits")};
        const Quantity target = amount(recommended, "target");
        if (target <= Quantity()) continue;
        const Sized next = size_for(now, target, policy, container_range(limit_ranges, resource), resource);
        // The user's own maximum applies at once.
        const Quantity most = Quantity::from_json(json::find(policy.max_allowed, resource));
        if (next.request == now.request || (next.request < now.request && !may_lower && target != most)) continue;
        is_due |= now.request < amount(recommended, "lowerBound") || now.request > amount(recommended, "upperBound");
        changes.push_back({list, name, resource, next.request.to_string(),
                           next.limit.is_zero() ? "" : next.limit.to_string(), next.request > now.request,
                           controllers::restarts_for_resize(container, resource)});
      }
    }
  if (!is_due) changes.clear();
  return changes;
}

void apply_changes(const std::vector<Change>& changes, Json& pod) {
  for (const Change& change : changes)
    for (Json& container : pod["spec"][change.list]) {
      if (json::str(container, "name") != change.container) continue;
      container["resources"]["requests"][change.resource] = change.request;
      if (!change.limit.empty()) container["resources"]["limits"][change.resource] = change.limit;
    }
}

bool meets_eviction_requirements(const std::vector<Change>& changes, const Spec& spec) {
  return std::ranges::all_of(json::array_or_empty(spec.eviction_requirements), [&](const Json& requirement) {
    const bool must_raise = json::str(requirement, "changeRequirement") == "TargetHigherThanRequests";
    const std::vector<std::string> resources = json::strings(json::find(requirement, "resources"));
    return std::ranges::any_of(changes, [&](const Change& change) {
      return change.raises == must_raise && std::ranges::count(resources, change.resource) > 0;
    });
  });
}

}  // namespace skerry::vpa
