#include "delivery/rollouts/gateway_plugin.h"

#include <doctest/doctest.h>

#include "lib/json/yaml.h"

namespace skerry::rollouts {
namespace {

Json canary_with(const std::string& plugin) {
  return *json::parse_yaml("{stableService: s, canaryService: c, trafficRouting: {plugins: {" +
                           std::string(kGatewayPlugin) + ": {" + plugin + "}}}}");
}

TEST_CASE("rollouts: the Gateway API plugin refuses what it cannot do by field") {
  const std::pair<const char*, const char*> cases[] = {
      {"namespace: web", "gatewayAPI must name or select"},
      {"httpRoute: r, tcpRoute: t", "gatewayAPI.tcpRoute is not supported"},
      {"tlsRouteSelector: {}", "gatewayAPI.tlsRouteSelector is not supported"},
      {"httpRoutes: [{name: r}, {name: q, ruleName: x}]", "httpRoutes[1].ruleName is not supported"},
      {"grpcRoutes: [{useHeaderRoutes: true}]", "grpcRoutes[0].name is required"},
      {"httpRouteSelector: {matchExpressions: [{key: a, operator: Near}]}", "httpRouteSelector is not a valid"}};
  for (const auto& one : cases) {
    CAPTURE(one.first);
    const Status checked = check_gateway_plugin(canary_with(one.first));
    REQUIRE(!checked);
    CHECK(checked.error().message.find(one.second) != std::string::npos);
  }
}

TEST_CASE("rollouts: routes are named, listed or selected, by default in the Rollout's namespace") {
  const Json canary =
      canary_with("httpRoute: a, httpRoutes: [{name: b}, {name: c, useHeaderRoutes: true}], grpcRouteSelector: {}");
  CHECK(check_gateway_plugin(canary));
  std::string text;
  for (const RouteTarget& target : route_targets(canary, "own"))
    text += target.kind->name + (" " + target.ns) + "/" + target.name + (target.uses_header_routes ? "+ " : " ");
  CHECK(text == "HTTPRoute own/a+ HTTPRoute own/b HTTPRoute own/c+ GRPCRoute own/ ");
  CHECK(route_targets(canary_with("grpcRoute: a, namespace: other"), "own").at(0).ns == "other");
}

TEST_CASE("rollouts: a header route and the in-progress label become part of the split") {
  const Route route{.header = *json::parse_yaml("{match: [{headerName: A, headerValue: {exact: a.b}}, "
                                                "{headerName: B, headerValue: {prefix: a.b}}]}")};
  const route_split::Split split = split_for(canary_with("httpRoute: r"), route);
  CHECK(split.headers == *json::parse_yaml(R"([{type: Exact, name: A, value: a.b},
                                               {type: RegularExpression, name: B, value: 'a\.b.*'}])"));
  CHECK(split.label + "=" + split.label_value == "rollouts.argoproj.io/gatewayapi-canary=in-progress");
  CHECK(split_for(canary_with("inProgressLabelKey: busy"), {}).label == "busy");
  CHECK(split_for(canary_with("disableInProgressLabel: true"), {}).label.empty());
}

TEST_CASE("rollouts: a route counts when every parent has accepted its generation") {
  const std::string accepted = "{type: Accepted, status: 'True', observedGeneration: 2}";
  const auto why = [&](const std::string& of_service) {
    return why_not_accepted(*json::parse_yaml(
        "{metadata: {namespace: web, generation: 2}, spec: {parentRefs: [{name: a}, {group: '', kind: Service, name: "
        "a}]},"
        " status: {parents: [{parentRef: {kind: Gateway, namespace: web, name: a}, conditions: [" +
        accepted + "]}, {parentRef: {group: core, kind: Service, name: a}, conditions: [" + of_service + "]}]}}"));
  };
  const std::string partly = accepted + ", {type: PartiallyInvalid, status: 'True', observedGeneration: 2, message: ";
  CHECK(why(accepted).empty());
  CHECK(why("") == "has not been accepted by Service \"a\" yet");
  CHECK(why("{type: Accepted, status: 'True', observedGeneration: 1}") == why(""));
  CHECK(why("{type: Accepted, status: 'False', observedGeneration: 2, reason: NoMatchingParent}") ==
        "has Accepted=False for Service \"a\": NoMatchingParent");
  CHECK(why(accepted + ", {type: ResolvedRefs, status: 'False', observedGeneration: 2, message: no port}") ==
        "has ResolvedRefs=False for Service \"a\": no port");
  CHECK(why(partly + "Dropped Rule 1}").starts_with("has PartiallyInvalid=True"));
  CHECK(why(partly + "a field has no effect}").empty());
  CHECK(why_not_accepted(Json::object()) == "has no parentRefs");
}

Json accepted_route(const std::string& metadata, const std::string& parent) {
  return *json::parse_yaml("{metadata: {generation: 2, " + metadata + "}, spec: {parentRefs: [" + parent +
                           "]}, status: {parents: [{parentRef: " + parent +
                           ", conditions: [{type: Accepted, status: 'True', observedGeneration: 1}]}]}}");
}

TEST_CASE("rollouts: a route stays in effect while its change waits for the parent") {
  Json route = accepted_route("name: r", "{name: door}");
  CHECK(is_in_effect(route));
  route["status"]["parents"][0]["conditions"][0]["status"] = "False";
  CHECK(!is_in_effect(route));
  route.erase("status");
  CHECK(!is_in_effect(route));
}

}  // namespace
}  // namespace skerry::rollouts
