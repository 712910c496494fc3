// The configuration of Argo's Gateway API plugin in a Rollout, and what the status of a route confirms. Pure.
#pragma once

#include <array>

#include "delivery/rollouts/spec.h"
#include "delivery/route_split/split.h"
#include "kube/api/selector.h"

namespace skerry::rollouts {

inline constexpr char kGatewayPlugin[] = "argoproj-labs/gatewayAPI";

struct RouteKind {
  const char* name;
  const char* field;  // It names one route. "s" is appended for a list, and "Selector" for a selector.
  api::Gvr gvr;
};
extern const std::array<RouteKind, 2> kRouteKinds;
extern const api::Gvr kGateways, kListenerSets;

// A field of the configuration that names or selects routes.
struct RouteTarget {
  const RouteKind* kind;
  std::string path;  // The field, for messages.
  std::string ns;
  std::string name;  // Empty for a selector.
  api::LabelSelector selector{};
  bool uses_header_routes = false;
};

// Null if the canary strategy does not use the plugin.
const Json& gateway_plugin(const Json& canary);
// Invalid for a field that is not supported or cannot work.
Status check_gateway_plugin(const Json& canary);
std::vector<RouteTarget> route_targets(const Json& canary, const std::string& rollout_ns);

route_split::Split split_for(const Json& canary, const Route& route);

const Json& parents_of(const Json& route);
// Empty if every parent, whether a Gateway or a Service, has accepted this generation of the route with all its rules
// and backends. Otherwise the reason, as the rest of a sentence about the route.
std::string why_not_accepted(const Json& route);
// Whether every parent has accepted this or an earlier generation, and so applies some version of the route.
bool is_in_effect(const Json& route);
// Whether this entry of its parentRefs has accepted any generation of the route.
bool is_accepted_by(const Json& route, const Json& parent);

}  // namespace skerry::rollouts
