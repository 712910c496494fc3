#include "delivery/route_split/split.h"

#include <doctest/doctest.h>

#include "lib/json/yaml.h"

namespace skerry::route_split {
namespace {

Json yaml(const std::string& text) { return *json::parse_yaml(text); }
Json route_with(const std::string& rules) {
  return yaml("{metadata: {namespace: web}, spec: {rules: [" + rules + "]}}");
}
const std::string kBoth = "backendRefs: [{name: s}, {name: c}]";
const Json kStaff = yaml("[{name: Who, value: staff}]");

// "s=80 c=20; c", with a semicolon between rules.
std::string weights(const Json& route) {
  std::string text;
  for (const Json& rule : route["spec"]["rules"]) {
    if (!text.empty()) text += ";";
    for (const Json& backend : json::list_of(rule, "backendRefs"))
      text += " " + json::str(backend, "name") + (backend.contains("weight") ? "=" + backend["weight"].dump() : "");
  }
  return text.substr(1);
}

TEST_CASE("route_split: only rules that name both Services get weights") {
  const std::pair<std::string, std::string> cases[] = {
      {"{" + kBoth + "}, {" + kBoth + "}", "s=80 c=20; s=80 c=20"},
      {"{backendRefs: [{name: s}]}, {backendRefs: [{name: c}]}, {" + kBoth + "}", "s; c; s=80 c=20"},
      {"{backendRefs: [{name: other, weight: 7}, {name: c}, {name: s}]}", "other=7 c=20 s=80"},
      {"{backendRefs: [{name: s, namespace: web, kind: Service, group: ''}, {name: c}]}", "s=80 c=20"},
      {"{backendRefs: [{name: s, namespace: elsewhere}, {name: c}]}", "s c"},
      {"{backendRefs: [{name: s}, {name: c, kind: Bucket}]}", "s c"}};
  for (const auto& one : cases) {
    Json route = route_with(one.first);
    CHECK(can_split(route, "web/r", {"s", "c"}) == (one.second != "s c"));
    set_split(route, "web/r", Split{"s", "c", 20});
    CHECK(weights(route) == one.second);
  }
}

TEST_CASE("route_split: a route in another namespace must name the Rollout's") {
  CHECK(!can_split(route_with("{" + kBoth + "}"), "m/r", {"s", "c"}));
  CHECK(can_split(route_with("{backendRefs: [{name: s, namespace: m}, {name: c, namespace: m}]}"), "m/r", {"s", "c"}));
}

TEST_CASE("route_split: a header route copies each rule once, and leaves nothing behind") {
  Json route = route_with("{matches: [{method: GET, headers: [{name: Key, value: k}]}], filters: [{type: F}], " +
                          kBoth + "}, {" + kBoth + "}, {name: preview, backendRefs: [{name: c}]}");
  set_split(route, "web/r", Split{"s", "c", 0, 100, kStaff});
  set_split(route, "web/r", Split{"s", "c", 5, 1000, kStaff, "busy", "yes"});
  CHECK(weights(route) == "s=995 c=5; s=995 c=5; c; c=1; c=1");
  CHECK(route["spec"]["rules"][3] ==
        yaml("{name: canary.web.c.0, filters: [{type: F}], backendRefs: [{name: c, weight: 1}], "
             "matches: [{method: GET, headers: [{name: Key, value: k}, {name: Who, value: staff}]}]}"));
  CHECK(route["spec"]["rules"][4]["matches"] == yaml("[{headers: [{name: Who, value: staff}]}]"));
  CHECK(route["metadata"]["labels"]["busy"] == "yes");

  set_split(route, "web/r", std::nullopt);
  CHECK(weights(route) == "s=1000 c=0; s=1000 c=0; c");
  CHECK(route["metadata"] == yaml("{namespace: web}"));
}

TEST_CASE("route_split: a match that already tests the header is not copied") {
  Json route = route_with("{matches: [{headers: [{name: who, value: guest}]}], " + kBoth + "}");
  set_split(route, "web/r", Split{"s", "c", 0, 100, kStaff});
  CHECK(weights(route) == "s=100 c=0");
}

TEST_CASE("route_split: Rollouts that share a route agree with each other and with its manifest") {
  const std::string rules = "{" + kBoth + "}, {backendRefs: [{name: t}, {name: d}]}";
  const Split first{"s", "c", 10, 100, kStaff, "busy", "yes"}, second{"t", "d", 30, 100, kStaff, "busy", "yes"};
  Json route = route_with(rules);
  set_split(route, "web/second", second);
  set_split(route, "web/first", first);
  CHECK(weights(route) == "s=90 c=10; t=70 d=30; c=1; d=1");
  const Json before = route;
  set_split(route, "web/second", second);
  CHECK(route == before);

  Json manifest = route_with(rules);
  keep_splits(manifest, route);
  CHECK(manifest["spec"] == route["spec"]);
  manifest = route_with("{backendRefs: [{name: new}]}, {" + kBoth + "}");
  keep_splits(manifest, route);
  CHECK(weights(manifest) == "new; s=90 c=10; c=1");

  set_split(route, "web/first", std::nullopt);
  CHECK(weights(route) == "s=100 c=0; t=70 d=30; d=1");
  CHECK(route["metadata"]["labels"]["busy"] == "yes");
}

TEST_CASE("route_split: a malformed annotation or manifest changes nothing") {
  const std::string start = R"({"web/r":{"stable":"s","canary":"c","total":100,)";
  Json live = route_with("");
  for (const std::string& text :
       {std::string("{"), std::string("[1]"), std::string(R"({"web/r":1})"), start + R"("weight":101}})",
        start + R"("weight":-1}})", start + R"("label":")" + std::string(20'000, 'x') + "\"}}"}) {
    live["metadata"]["annotations"][kAnnotation] = text;
    CHECK(splits_of(live).empty());
  }
  live["metadata"]["annotations"][kAnnotation] = start + R"("headers":[1]}})";
  REQUIRE(splits_of(live).size() == 1);
  for (const char* text : {"{}", "{spec: {rules: 1}}", "{spec: {rules: [1, {backendRefs: [1]}]}}"}) {
    Json manifest = yaml(text);
    keep_splits(manifest, live);
    CHECK(manifest == yaml(text));
  }
}

TEST_CASE("route_split: a header route that does not fit into 16 rules adds none") {
  for (const size_t count : {8U, 9U}) {
    Json manifest = route_with("");
    manifest["spec"]["rules"] = Json::array_t(count, yaml("{" + kBoth + "}"));
    const Split split{"s", "c", 10, 100, kStaff};
    Json route = manifest;
    set_split(route, "web/r", split);
    CHECK(route["spec"]["rules"].size() == (count == 8 ? 16 : 9));
    CHECK(has_header_rule(route, "web/r", split) == (count == 8));
    keep_splits(manifest, route);
    CHECK(manifest["spec"] == route["spec"]);
  }
}

TEST_CASE("route_split: a Rollout sets only its own label") {
  Json route = route_with("{" + kBoth + "}");
  route["metadata"]["annotations"][kAnnotation] = R"({"t/x":{"weight":1,"total":2,"label":"not a label"}})";
  set_split(route, "web/r", Split{"s", "c", 10, 100, {}, "busy", "yes"});
  CHECK(route["metadata"]["labels"] == yaml("{busy: 'yes'}"));
}

TEST_CASE("route_split: a manifest that was exported with the annotation loses it") {
  Json manifest = route_with("{" + kBoth + "}");
  set_split(manifest, "web/r", Split{"s", "c", 0});
  Json live = manifest;
  set_split(live, "web/r", Split{"s", "c", 50});
  keep_splits(manifest, live);
  CHECK(manifest["metadata"] == yaml("{namespace: web}"));
  CHECK(weights(manifest) == "s=50 c=50");
}

TEST_CASE("route_split: another route shares a match only with rules that have weights") {
  const Split split{"s", "c"};
  const Json route = route_with("{" + kBoth + "}, {matches: [{method: GET}]}");
  CHECK(shares_match(route, route_with("{matches: [{path: {type: PathPrefix, value: /}}]}"), "web/r", split));
  CHECK(!shares_match(route, route_with("{matches: [{path: {value: /a}}, {method: GET}]}"), "web/r", split));
  Json twin = route;
  CHECK(shares_match(route, twin, "web/r", split));
  set_split(twin, "web/r", split);
  CHECK(!shares_match(route, twin, "web/r", split));
}

}  // namespace
}  // namespace skerry::route_split
