#include "delivery/gitops/applications/pending_restart.h"

#include "kube/api/reload_state.h"

namespace skerry::gitops {

std::optional<Health> pending_restart(const Json& live, Account& account) {
  const Json& annotations = json::find(live, {"metadata", "annotations"});
  if (json::str(live, "apiVersion") != "apps/v1" || json::str(live, "kind") == "ReplicaSet" ||
      !annotations.contains(api::reload::kState))
    return std::nullopt;
  const Json state = api::reload::state_of(live);
  for (const auto& entry : state.items()) {
    const auto [type, name] = api::split_key(entry.key());
    if (type.empty()) continue;
    const Json config = account
                            .neighbour(type == "secret" ? api::kSecrets : api::kConfigMaps, name,
                                       json::str(live, {"metadata", "namespace"}))
                            .value_or(Json());
    if (!config.is_null() && entry.value() != api::reload::digest_of(config))
      return Health{.state = Health::kProgressing,
                    .message = "it is about to restart, because " + entry.key() + " has changed",
                    .has_no_timeout = annotations.contains(api::reload::kPausePeriod)};
  }
  return std::nullopt;
}

}  // namespace skerry::gitops
