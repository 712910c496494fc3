#include "kube/api/expression_types.h"

#include <doctest/doctest.h>

#include "kube/api/schema_builder.h"
#include "lib/cel/program.h"

using namespace skerry;
using namespace skerry::api;

namespace {

std::string type_at(const Schema& schema, std::string_view path, bool names_only = false) {
  cel::TypeRef type = type_of(schema, names_only, "self");
  for (size_t at = 0; at < path.size();) {
    const size_t end = std::min(path.find('.', at), path.size());
    if (type->kind == cel::Kind::kList) type = type->params[0];
    const cel::Type::Field* field = type->field(path.substr(at, end - at));
    if (field == nullptr) return "none";
    type = field->type;
    at = end + 1;
  }
  return cel::to_string(*type);
}

}  // namespace

TEST_CASE("expression types: of built-in kinds") {
  const Schema& deployment = *find_schema("apps/v1.Deployment");
  CHECK(type_at(deployment, "kind") == "string");
  CHECK(type_at(deployment, "spec.replicas") == "int");
  CHECK(type_at(deployment, "metadata.labels") == "map(string, string)");
  CHECK(type_at(deployment, "metadata.creationTimestamp") == "timestamp");
  CHECK(type_at(deployment, "metadata.labels", true) == "none");
  CHECK(type_at(deployment, "metadata.name", true) == "string");
  CHECK(type_at(deployment, "spec.strategy.rollingUpdate.maxSurge") == "dyn");
  CHECK(type_at(deployment, "spec.template.spec.containers.resources.limits") == "map(string, dyn)");
  CHECK(type_at(deployment, "spec.template.spec.containers.imagePullPolicy") == "string");
  CHECK(type_at(deployment, "spec.replica") == "none");
  // Its schemas hold schemas.
  const Schema& definition = *find_schema("apiextensions/v1.CustomResourceDefinition");
  CHECK(type_at(definition, "spec.versions.schema.openAPIV3Schema.not") == "dyn");
}

TEST_CASE("expression types: of custom kinds") {
  const auto schema = build_schema(Json::parse(R"({"type": "object", "properties": {
    "pod-cidr": {"type": "string"}, "key": {"type": "string", "format": "byte"}, "in": {"type": "number"},
    "free": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}, "any": {"x-kubernetes-preserve-unknown-fields": true},
    "open": {"type": "object", "additionalProperties": true},
    "zones": {"type": "array", "x-kubernetes-list-type": "set", "items": {"type": "string"}}}})"));
  REQUIRE(schema);
  CHECK(type_at(**schema, "pod__dash__cidr") == "string");
  CHECK(type_at(**schema, "key") == "bytes");
  CHECK(type_at(**schema, "__in__") == "double");
  CHECK(type_at(**schema, "any") == "none");
  CHECK(type_at(**schema, "open") == "self.open");
  CHECK(type_at(**schema, "zones") == "list(string)");
  CHECK(type_at(**schema, "metadata.labels") == "map(string, string)");
}

TEST_CASE("expression types: costs are estimated as Kubernetes estimates them") {
  struct Estimate {
    std::string schema, rule;
    uint64_t most;
  };
  const Estimate cases[] = {
      {R"({"type":"array","items":{"type":"number"}})", "self.all(x, true)", 4718591},
      {R"({"type":"array","maxItems":10,"items":{"type":"number"}})", "self.all(x, true)", 32},
      {R"({"type":"array","items":{"type":"string"}})", "self.all(x, true)", 3145727},
      {R"({"type":"array","items":{"type":"boolean"}})", "self.all(x, true)", 1887437},
      {R"({"type":"array","maxItems":10,"items":{"type":"number"}})", "self.all(x, self.all(y, true))", 352},
      {R"({"type":"object","additionalProperties":{"type":"number"}})", "self.all(x, true)", 1348169},
      {R"({"type":"object","additionalProperties":{"type":"string"}})", "self.all(x, true)", 1179647},
      {R"({"type":"string"})", "self.contains('test')", 314574},
      {R"({"type":"string"})", "self.startsWith('test')", 2},
      {R"({"type":"string"})", "size(self + \"hello\") > size(\"hello\")", 314578},
      {R"({"type":"string"})", "self.matches(\"x\")", 314574},
      {R"({"type":"string"})", "\"\".matches(\"(((((((((())))))))))[0-9]\")", 7},
      {R"({"type":"string"})", "self == \"x\"", 2},
      {R"({"type":"array","items":{"type":"number"}})", "self[1] == 0.0", 2},
      {R"({"type":"array","items":{"type":"string"}})", "self[1] == self[1]", 314577},
      {R"({"type":"array","items":{"type":"string","format":"duration"}})", "self.all(x, true)", 2359295},
      {R"({"type":"array","items":{"type":"string","format":"duration"}})", "self[0].getHours() == 2", 4},
      {R"({"type":"array","items":{"type":"string","format":"date"}})", "self.all(x, true)", 725936},
      {R"({"type":"array","items":{"type":"string","format":"date-time"}})", "self.all(x, true)", 428963},
      {R"({"type":"array","items":{"x-kubernetes-int-or-string":true}})", "self[0] == 5", 3},
  };
  for (const Estimate& c : cases) {
    CAPTURE(c.schema);
    CAPTURE(c.rule);
    const auto schema = build_schema(Json::parse(c.schema));
    REQUIRE(schema);
    auto program = cel::Program::compile(c.rule, {{{"self", type_of(**schema, true)}}});
    REQUIRE(program);
    CHECK(program->estimated_cost().most == c.most);
  }
}
