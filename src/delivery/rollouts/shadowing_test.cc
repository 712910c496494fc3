#include "delivery/rollouts/shadowing.h"

#include <doctest/doctest.h>

#include "lib/json/yaml.h"

namespace skerry::rollouts {
namespace {

// `reference` has the fields that differ from a reference to the Gateway web/door.
Json attached_route(const std::string& reference, const std::string& hostnames = "", const std::string& ns = "web") {
  Json parent = *json::parse_yaml("{name: door, namespace: web}");
  parent.update(*json::parse_yaml("{" + reference + "}"));
  return *json::parse_yaml("{kind: HTTPRoute, metadata: {name: r, creationTimestamp: '1', namespace: " + ns +
                           "}, spec: {hostnames: [" + hostnames + "], parentRefs: [" + json::dump(parent) +
                           "]}, status: {parents: [{parentRef: " + json::dump(parent) +
                           ", conditions: [{type: Accepted, status: 'True'}]}]}}");
}

bool is_shadowed(Json route, const std::vector<Json>& rivals, const char* created = "2") {
  RouteParents parents;
  parents.listeners["Gateway web/door"] = *json::parse_yaml(R"([
      {name: a, port: 80, protocol: HTTP, hostname: a.y},
      {name: t, port: 80, protocol: HTTP, hostname: t.y,
       allowedRoutes: {namespaces: {from: Selector, selector: {matchLabels: {team: t}}}}},
      {name: wide, port: 443, protocol: HTTPS, hostname: '*.x', allowedRoutes: {namespaces: {from: All}}},
      {name: calls, port: 81, protocol: HTTP, allowedRoutes: {kinds: [{kind: GRPCRoute}]}},
      {name: tcp, port: 82, protocol: TCP}])");
  parents.namespace_labels = {{"web", Json::object()}, {"tenant", json::object_of("team", "t")}};
  route["metadata"]["creationTimestamp"] = created;
  return !shadowing_route(route, rivals, parents).empty();
}

TEST_CASE("rollouts: older routes shadow a route only if they cover all its listeners") {
  const Json all = attached_route(""), a = attached_route("sectionName: a"), secure = attached_route("port: 443");
  const Json of_tenant = attached_route("", "", "tenant");
  CHECK(is_shadowed(a, {all}));
  CHECK(!is_shadowed(a, {all}, "0"));
  CHECK(!is_shadowed(a, {a}, "1"));
  CHECK(!is_shadowed(a, {of_tenant, secure}));
  CHECK(is_shadowed(secure, {of_tenant}));
  CHECK(is_shadowed(attached_route("sectionName: t", "", "tenant"), {of_tenant}));
  CHECK(!is_shadowed(all, {a}));
  CHECK(is_shadowed(all, {a, secure}));
  Json refused = all;
  refused.erase("status");
  CHECK(!is_shadowed(a, {refused}));
}

TEST_CASE("rollouts: older routes shadow a route only if they cover all its effective hostnames") {
  const struct {
    const char *listener, *ours, *older;
    bool is_shadowed;
  } cases[] = {{"a", "", "a.y", true},          {"a", "", "'*.y'", true},           {"a", "a.y", "", false},
               {"a", "a.y, b.y", "a.y", true},  {"wide", "", "a.x", false},         {"wide", "", "'*.x'", true},
               {"wide", "a.x", "'*.x'", false}, {"wide", "a.x, b.x", "a.x", false}, {"wide", "a.x", "a.x, b.x", true}};
  for (const auto& one : cases) {
    CAPTURE(&one - cases);
    const std::string reference = std::string("sectionName: ") + one.listener;
    CHECK(is_shadowed(attached_route(reference, one.ours), {attached_route(reference, one.older)}) == one.is_shadowed);
  }
}

TEST_CASE("rollouts: a route on a Service is shadowed from its own namespace, and one on an unknown parent never") {
  const Json service = attached_route("kind: Service"), port = attached_route("kind: Service, port: 80");
  CHECK(is_shadowed(port, {service}));
  CHECK(!is_shadowed(service, {port}));
  CHECK(!is_shadowed(service, {attached_route("kind: Service", "", "tenant")}));
  CHECK(!is_shadowed(attached_route("name: unknown"), {attached_route("name: unknown")}));
}

}  // namespace
}  // namespace skerry::rollouts
