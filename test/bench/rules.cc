// What a rule in CEL costs: as custom kinds have them, and as an admission policy asks it of a pod.
#include <doctest/doctest.h>

#include <ctime>
#include <vector>

#include "../bench/measure.h"
#include "kube/api/admission_expressions.h"
#include "kube/api/expression_types.h"
#include "kube/api/schema_builder.h"
#include "lib/cel/program.h"

using namespace skerry;
using namespace skerry::bench;

namespace {

double thread_cpu_seconds() {
  timespec used{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) / 1e9;
}

// Of one run, everything that belongs to it included, in nanoseconds: the median of 1,000 series, in CPU time of this
// thread.
double cost_of(const cel::Program& program, const Json& object, const cel::Type* type) {
  constexpr int kRuns = 500;
  std::vector<double> costs;
  for (int series = 0; series < 1000; ++series) {
    int held = 0;
    const double start = thread_cpu_seconds();
    for (int i = 0; i < kRuns; ++i) {
      cel::Evaluation evaluation;
      const cel::Value value = cel::Value::json(evaluation, object, type);
      held += program.run(evaluation, {&value, 1}).is_true();
    }
    costs.push_back((thread_cpu_seconds() - start) / kRuns * 1e9);
    REQUIRE(held == kRuns);
  }
  return percentile(costs, 0.5);
}

}  // namespace

TEST_CASE("rules") {
  const auto schema = api::build_schema(Json::parse(
      R"({"type": "object", "properties": {"replicas": {"type": "integer"}, "maxReplicas": {"type": "integer"}}})"));
  REQUIRE(schema);
  const cel::TypeRef type = api::type_of(**schema, true);
  const auto rule = cel::Program::compile("self.replicas <= self.maxReplicas", {{{"self", type}}});
  REQUIRE(rule);
  print("rule_of_custom_kind", cost_of(*rule, Json::parse(R"({"replicas": 3, "maxReplicas": 5})"), type.get()), "ns");

  const auto policy = api::compile_expression(
      "object.spec.containers.all(c, !c.image.endsWith(':latest') && has(c.resources.limits))", {}, {"bool"});
  REQUIRE(policy.program);
  const Json pod = Json::parse(R"({"spec": {"containers": [
    {"name": "a", "image": "registry.example.com/shop/front:1.2.3", "resources": {"limits": {"memory": "64Mi"}}},
    {"name": "b", "image": "registry.example.com/shop/proxy:4.5.6", "resources": {"limits": {"memory": "32Mi"}}}]}})");
  print("rule_of_policy", cost_of(*policy.program, pod, nullptr), "ns");
}
