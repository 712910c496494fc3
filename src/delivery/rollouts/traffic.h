// Traffic: the Services and Ingresses of one Rollout, for the time of one reconcile.
#pragma once

#include "delivery/rollouts/plan.h"
#include "kube/client/client.h"

namespace skerry::rollouts {

// On a Service: the name of the Rollout that has put a hash into its selector.
inline constexpr char kManagedBy[] = "argo-rollouts.argoproj.io/managed-by-rollouts";

// Pure: spec and annotations of the canary of an Ingress. Invalid if that has no path to the stable Service.
Result<Json> canary_ingress(const Json& canary, const Json& stable, const Route& route);

// Makes a Service select one version's pods for the Rollout; both empty: as it was before.
Status point_service(client::Client& client, const api::Object& service, const std::string& rollout,
                     const std::string& hash);

class Traffic {
 public:
  Traffic(client::Client& client, const api::Meta& rollout) : client_(client), rollout_(rollout) {}

  // Fills in `selected` and `weight`. Invalid where something is missing, or is not this Rollout's to change.
  Status observe(Observed& observed);
  Status steer(const Observed& observed, const Plan& plan);
  // Do the endpoints of the Services name no other version's pods any more?
  Result<bool> has_arrived(const Plan& plan);

 private:
  Status write_ingresses(const Json& canary, const Route& route);

  client::Client& client_;
  const api::Meta& rollout_;
  std::vector<api::ObjectPtr> services_, canaries_;
  std::map<std::string, Json> stables_;  // by their canaries' names
};

}  // namespace skerry::rollouts
