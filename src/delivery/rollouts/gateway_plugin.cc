#include "delivery/rollouts/gateway_plugin.h"

#include <algorithm>

#include "control/controllers/object_util.h"
#include "lib/base/strings.h"

namespace skerry::rollouts {
namespace {

constexpr char kGatewayGroup[] = "gateway.networking.k8s.io";
constexpr char kRoutingPath[] = "spec.strategy.canary.trafficRouting";
constexpr int64_t kMostBackendWeight = 1'000'000;

std::string plugin_path() { return std::string(kRoutingPath) + ".plugins." + kGatewayPlugin; }

// The controller that writes the status may fill in the defaults of a reference.
std::string parent_key(const Json& parent, const std::string& route_ns) {
  return json::str(parent, "kind", "Gateway") + " " + json::str(parent, "namespace", route_ns) + "/" +
         json::str(parent, "name") + " " + json::str(parent, "sectionName") + " " +
         std::to_string(json::integer(parent, "port"));
}

Json conditions_for(const Json& route, const Json& parent) {
  const std::string ns = json::str(route, {"metadata", "namespace"});
  Json conditions = Json::array();
  for (const Json& entry : json::list_of(json::find(route, "status"), "parents"))
    if (parent_key(json::find(entry, "parentRef"), ns) == parent_key(parent, ns))
      for (const Json& condition : json::list_of(entry, "conditions")) conditions.push_back(condition);
  return conditions;
}

// Without a generation, the conditions of any generation count.
std::string why_parent_refuses(const Json& parent, const Json& conditions, std::optional<int64_t> generation) {
  const std::string who = json::str(parent, "kind", "Gateway") + " " + in_quotes(json::str(parent, "name"));
  bool is_accepted = false;
  for (const Json& condition : conditions) {
    if (generation && json::integer(condition, "observedGeneration") != *generation) continue;
    const std::string type = json::str(condition, "type"), status = json::str(condition, "status");
    const std::string message = json::str(condition, "message");
    is_accepted |= type == "Accepted" && status == "True";
    // The Gateway API prescribes these words. Skerry also sets the condition for fields that have no effect.
    const bool lacks_rules = type == "PartiallyInvalid" && status == "True" &&
                             (message.starts_with("Dropped Rule") || message.starts_with("Fall Back"));
    if (lacks_rules || ((type == "Accepted" || type == "ResolvedRefs") && status == "False"))
      return "has " + type + "=" + status + " for " + who + ": " +
             (message.empty() ? json::str(condition, "reason") : message);
  }
  return is_accepted ? "" : "has not been accepted by " + who + " yet";
}

}  // namespace

const std::array<RouteKind, 2> kRouteKinds{{{"HTTPRoute", "httpRoute", {kGatewayGroup, "v1", "httproutes"}},
                                            {"GRPCRoute", "grpcRoute", {kGatewayGroup, "v1", "grpcroutes"}}}};
const api::Gvr kGateways{kGatewayGroup, "v1", "gateways"}, kListenerSets{kGatewayGroup, "v1", "listenersets"};

const Json& gateway_plugin(const Json& canary) {
  return json::find(canary, {"trafficRouting", "plugins", kGatewayPlugin});
}

Status check_gateway_plugin(const Json& canary) {
  TRY(only_fields(json::find(canary, {"trafficRouting", "plugins"}), std::string(kRoutingPath) + ".plugins",
                  kGatewayPlugin));
  const Json& plugin = gateway_plugin(canary);
  if (plugin.is_null()) return {};
  TRY(only_fields(plugin, plugin_path(),
                  "httpRoute httpRoutes httpRouteSelector grpcRoute grpcRoutes grpcRouteSelector namespace "
                  "disableInProgressLabel inProgressLabelKey inProgressLabelValue configMap"));
  const std::vector<RouteTarget> targets = route_targets(canary, "");
  if (targets.empty()) return invalid(plugin_path() + " must name or select an HTTPRoute or a GRPCRoute");
  for (const RouteTarget& target : targets)
    if (target.selector.matches_nothing()) return invalid(target.path + " is not a valid label selector");
  for (const RouteKind& kind : kRouteKinds) {
    const std::string field = std::string(kind.field) + "s";
    for (size_t i = 0; i < json::list_of(plugin, field).size(); ++i) {
      const std::string path = plugin_path() + "." + field + "[" + std::to_string(i) + "]";
      TRY(only_fields(plugin[field][i], path, "name useHeaderRoutes"));
      if (json::str(plugin[field][i], "name").empty()) return invalid(path + ".name is required");
    }
  }
  if (whole_weight(canary) > kMostBackendWeight)
    return invalid(std::string(kRoutingPath) + ".maxTrafficWeight must be at most 1000000 for a route");
  return {};
}

std::vector<RouteTarget> route_targets(const Json& canary, const std::string& rollout_ns) {
  const Json& plugin = gateway_plugin(canary);
  const std::string ns = json::str(plugin, "namespace").empty() ? rollout_ns : json::str(plugin, "namespace");
  std::vector<RouteTarget> targets;
  for (const RouteKind& kind : kRouteKinds) {
    const std::string field = kind.field, path = plugin_path() + "." + field;
    if (const std::string name = json::str(plugin, field); !name.empty())
      targets.push_back({&kind, path, ns, name, {}, true});
    size_t index = 0;
    for (const Json& entry : json::list_of(plugin, field + "s"))
      targets.push_back({&kind,
                         path + "s[" + std::to_string(index++) + "]",
                         ns,
                         json::str(entry, "name"),
                         {},
                         json::boolean(entry, "useHeaderRoutes")});
    if (const Json& selector = json::find(plugin, field + "Selector"); !selector.is_null())
      targets.push_back({&kind, path + "Selector", ns, "", controllers::selector_or_none(selector)});
  }
  return targets;
}

route_split::Split split_for(const Json& canary, const Route& route) {
  route_split::Split split{json::str(canary, "stableService"), json::str(canary, "canaryService"), route.weight,
                           whole_weight(canary)};
  for (const Json& match : json::list_of(route.header, "match")) {
    const Json& value = json::find(match, "headerValue");
    const bool is_exact = value.contains("exact");
    split.headers.push_back(json::object_of("type", is_exact ? "Exact" : "RegularExpression", "name",
                                            json::str(match, "headerName"), "value",
                                            is_exact ? json::str(value, "exact") : pattern_of(value)));
  }
  const Json& plugin = gateway_plugin(canary);
  if (json::boolean(plugin, "disableInProgressLabel")) return split;
  split.label = json::str(plugin, "inProgressLabelKey");
  split.label_value = json::str(plugin, "inProgressLabelValue");
  if (split.label.empty()) split.label = "rollouts.argoproj.io/gatewayapi-canary";
  if (split.label_value.empty()) split.label_value = "in-progress";
  return split;
}

const Json& parents_of(const Json& route) { return json::list_of(json::find(route, "spec"), "parentRefs"); }

std::string why_not_accepted(const Json& route) {
  if (parents_of(route).empty()) return "has no parentRefs";
  for (const Json& parent : parents_of(route)) {
    std::string why =
        why_parent_refuses(parent, conditions_for(route, parent), json::integer(route, {"metadata", "generation"}));
    if (!why.empty()) return why;
  }
  return "";
}

bool is_in_effect(const Json& route) {
  return !parents_of(route).empty() && std::ranges::all_of(parents_of(route), [&](const Json& parent) {
    return why_parent_refuses(parent, conditions_for(route, parent), std::nullopt).empty();
  });
}

bool is_accepted_by(const Json& route, const Json& parent) {
  return std::ranges::any_of(conditions_for(route, parent), [](const Json& condition) {
    return json::str(condition, "type") == "Accepted" && json::str(condition, "status") == "True";
  });
}

}  // namespace skerry::rollouts
