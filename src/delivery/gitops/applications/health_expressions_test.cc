#include "delivery/gitops/applications/health_expressions.h"

#include <doctest/doctest.h>

#include "lib/cel/program.h"
#include "lib/json/yaml.h"

namespace skerry::gitops::health_expressions_test {

Json yaml(const std::string& text) { return json::parse_yaml(text).value(); }

TEST_CASE("health expressions: the first that is true decides, and an error is not healthy") {
  const Json spec = yaml(R"yaml(
healthCheckExprs:
- {apiVersion: shop.example/v9, current: "data.open"}
- apiVersion: shop.example/v9
  kind: Till
  inProgress: "status.?busy.orValue(false)"
  failed: "status.color in ['red']"
  current: "status.conditions.filter(c, c.type == 'Up').all(c, c.status == 'True')")yaml");
  CHECK(check_health_expressions(spec["healthCheckExprs"]).has_value());
  const std::pair<std::string, std::string> cases[] = {
      {"kind: Till", "Unknown"},
      {"kind: Till, status: {conditions: []}", "Unknown"},
      {"kind: Till, status: {busy: true, color: red}", "Progressing"},
      {"kind: Till, status: {color: red, conditions: []}", "Degraded"},
      {"kind: Till, status: {color: red, observedGeneration: 1}", "Progressing"},
      {"kind: Till, status: {color: green, conditions: [{type: Up, status: 'False'}]}", "Progressing"},
      {"kind: Till, status: {color: green, observedGeneration: 2, conditions: [{type: Up, status: 'True'}]}",
       "Healthy"},
      {"kind: Door, data: {open: true}", "Healthy"},
      {"kind: Door, data: {open: wide}", "Unknown"},
  };
  for (const auto& row : cases) {
    const Json object = yaml("{apiVersion: shop.example/v1, metadata: {generation: 2}, " + row.first + "}");
    const Health health = health_by_expressions(spec, object).value();
    CHECK_MESSAGE(health.name() == row.second, row.first, ": ", health.message);
    CHECK(health.final == (row.second == "Degraded"));
  }
  CHECK(!health_by_expressions(spec, yaml("{apiVersion: other.example/v1, kind: Till}")));
}

TEST_CASE("health expressions: a mistake is refused with its field") {
  const auto error = [](const std::string& entry) {
    return check_health_expressions(yaml("[{apiVersion: v1, " + entry + "}]")).error().message;
  };
  CHECK(error("failed: 'true'").starts_with("spec.healthCheckExprs[0].current is required"));
  CHECK(error("current: 'true', failed: 'a =='").starts_with("spec.healthCheckExprs[0].failed is not valid CEL"));
  CHECK(error("current: " + std::string(5000, 'a')).ends_with("longer than 4096 bytes"));
}

TEST_CASE("health expressions: readyExpr compares a dependency with its dependent") {
  const std::string same = "dep.spec.version == self.spec.version";
  const Json self = yaml("spec: {version: 2}");
  CHECK(unmet_dependency(same, self, self).value().empty());
  CHECK(unmet_dependency(same, self, yaml("spec: {version: 1}")).value() == "is not ready according to readyExpr");
  CHECK(unmet_dependency(same, self, yaml("spec: {}")).value().ends_with("no such key: version"));
  CHECK(unmet_dependency("true", self, Json()).value() == "does not exist");
  CHECK(!unmet_dependency("other.ready", self, self).has_value());
}

TEST_CASE("health expressions: they have the base64 functions, which Kubernetes lacks") {
  const Json spec = yaml("healthCheckExprs: [{apiVersion: v1, current: \"string(base64.decode(data.a)) == 'up'\"}]");
  const auto state_with = [&](const std::string& value) {
    return health_by_expressions(spec, yaml("{apiVersion: v1, kind: Secret, data: {a: " + value + "}}")).value().state;
  };
  CHECK(state_with("dXA=") == Health::kHealthy);
  CHECK(state_with("dXA") == Health::kHealthy);
  CHECK(state_with("bm8=") == Health::kProgressing);
  CHECK(state_with("d.A=") == Health::kUnknown);
  const std::string encodes = "base64.encode(b'up') == 'dXA='";
  CHECK(unmet_dependency(encodes, spec, spec).value().empty());
  CHECK(!cel::Program::compile(encodes, {}).has_value());
}

}  // namespace skerry::gitops::health_expressions_test
