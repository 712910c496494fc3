#include "control/registry/old_clients.h"

namespace skerry::registry {

std::optional<Json> with_merged_selector(const api::Request& request) {
  // Every other kubectl adds its version to the name.
  if (request.user_agent != "kubectl" || request.gvr != api::kPodDisruptionBudgets) return std::nullopt;
  if (!json::find(request.body, {"spec", "selector"}).is_object()) return std::nullopt;
  Json patch = request.body;
  patch["spec"]["selector"].emplace("$patch", "merge");
  return patch;
}

}  // namespace skerry::registry
