// GatewayRoutes: the HTTPRoutes and GRPCRoutes of one Rollout, for the time of one reconcile.
//
// A route that is missing or not accepted does not make the Rollout invalid, because that would freeze the weights of
// its other routes and block an abort. It is reported in Observed::unconfirmed.
#pragma once

#include "delivery/rollouts/gateway_plugin.h"
#include "delivery/rollouts/plan.h"
#include "kube/client/client.h"

namespace skerry::rollouts {

class GatewayRoutes {
 public:
  // `rollout` is "namespace/name".
  GatewayRoutes(client::Client& client, std::string rollout) : client_(client), rollout_(std::move(rollout)) {}

  // Fills in `unconfirmed`, and raises `weight` to that of the routes. Reads nothing unless the Rollout uses the plugin
  // or did so at its last reconcile.
  Status observe(Observed& observed);
  // Also releases the routes that the Rollout no longer uses. Invalid if the API server refuses a route.
  Status steer(const Json& canary, const Route& route);
  // For a Rollout that is gone: gives the requests of all its routes back to the stable Service.
  Status release();

 private:
  struct Found {
    const RouteKind* kind;
    Json value;
    bool is_used = false;  // Otherwise it only has a split left over.
    bool uses_header_routes = false;

    std::string title() const;
  };

  // Returns what is wrong with the first target that has no usable route.
  Result<std::string> load(const Json& canary);
  std::string why_unconfirmed(const Found& route, const Json& canary, int64_t weight) const;
  Status write(const Found& route, const std::optional<route_split::Split>& split);

  client::Client& client_;
  const std::string rollout_;
  std::vector<Found> routes_;
};

// The Rollouts, as "namespace/name", that have a split in a route.
std::vector<std::string> rollouts_splitting(const api::Object& route);

}  // namespace skerry::rollouts
