// Costs, field names and choices of a CRD's schema. The expected values are those of kube-apiserver 1.36.
#include <doctest/doctest.h>

#include "kube/api/expression_types.h"
#include "kube/api/schema_builder.h"
#include "kube/api/schema_rules.h"
#include "kube/api/schema_validation.h"
#include "lib/cel/program.h"

using namespace skerry;
using namespace skerry::api;

namespace {

constexpr const char* kShelfSchema = R"({"type": "object", "properties": {
    "namespace": {"type": "string", "maxLength": 63}, "while": {"type": "integer"},
    "port": {"x-kubernetes-int-or-string": true, "maxLength": 15},
    "codes": {"type": "array", "maxItems": 200, "items": {"type": "string", "maxLength": 40}},
    "notes": {"type": "object", "maxProperties": 4, "additionalProperties": {"type": "string", "maxLength": 30}},
    "shelves": {"type": "array", "maxItems": 5, "items": {"type": "object", "properties": {
      "name": {"type": "string", "maxLength": 10},
      "rows": {"type": "array", "maxItems": 300, "items": {"type": "string", "maxLength": 8}}}}}}})";
constexpr const char* kShelf = R"({"namespace": "shop", "while": 1, "port": "50%", "notes": {"a": "b"},
    "codes": ["a-1", "a-code-of-more-than-twenty"], "shelves": [{"name": "x", "rows": ["x", "y"]}]})";

std::vector<ErrorCause> compile_faults(const Json& schema, SchemaRules* rules = nullptr) {
  std::vector<ErrorCause> faults;
  SchemaRules compiled = SchemaRules::compile(*build_schema(schema).value(), "schema", faults);
  if (rules != nullptr) *rules = std::move(compiled);
  return faults;
}

}  // namespace

TEST_CASE("rule cost: the estimate and the cost of a run are those of Kubernetes") {
  struct Row {
    std::string rule;
    uint64_t estimate, run;
  };
  const Row rows[] = {
      {"(has(self.codes) ? self.codes : []).all(c, c.contains('-'))", 812, 15},
      {"self.codes.all(c, c.contains('-'))", 4003, 15},
      {"self.__namespace__.matches('^[a-z]+$')", 54, 4},
      {"self.namespace.matches('^[a-z]+$')", 3689348814741910530, 4},
      {"self.namespace != 'office' && self.while == self.__while__", 7, 8},
      {"self.notes['a'].contains('b')", 15, 4},
      {"self.notes.a.contains('b')", 1844674407370955267, 4},
      {"self.__namespace__.find('[a-z]+').contains('h')", 80, 5},
      {"self.port.indexOf('%') > 0", 9, 3},
      {"self.codes.distinct().size() > 0", 80015, 23},
      {"self.shelves.all(s, s.rows.all(r, r != ''))", 6033, 17},
      {"self.shelves.all(s, s.rows.all(r, r != s.name))", 2033, 18},
      {"self.codes.filter(c, c in ['a-1', 'b', 'c']).size() == 1", 5415, 20},
      {"self.codes.isSorted() && self.codes.join(',') != ''", 6624, 12},
      {"!self.codes[0].startsWith('a-prefix-of-more-than-twenty')", 7, 5},
      {"matches(self.namespace, '^[a-z]+$')", 3, 3},
  };
  const SchemaPtr schema = build_schema(Json::parse(kShelfSchema)).value();
  const cel::TypeRef type = type_of(*schema, true);
  const Json shelf = Json::parse(kShelf);
  for (const Row& row : rows) {
    CAPTURE(row.rule);
    const auto program = cel::Program::compile(row.rule, {.variables = {{"self", type}}});
    REQUIRE(program);
    CHECK(program->estimated_cost().most == row.estimate);
    cel::Evaluation evaluation;
    const cel::Value self[] = {cel::Value::json(evaluation, shelf, type.get())};
    CHECK(program->run(evaluation, self).is(cel::Kind::kBool));
    CHECK(evaluation.cost() == row.run);
  }
}

TEST_CASE("rule cost: a stored rule is enforced even if its estimate is over the budget") {
  Json schema = Json::parse(kShelfSchema);
  schema["x-kubernetes-validations"] = Json::parse(R"j([{"rule": "self.namespace.matches('^office$')"}])j");
  SchemaRules rules;
  CHECK(!compile_faults(schema, &rules).empty());
  CHECK(rules.validate(Json::parse(kShelf), nullptr).size() == 1);
  CHECK(rules.validate(Json::parse(R"({"namespace": "office"})"), nullptr).empty());
}

TEST_CASE("rule cost: the bound of a name counts if both names are declared") {
  Json schema = Json::parse(R"j({"type": "object",
    "x-kubernetes-validations": [{"rule": "self.metadata.name.contains(self.metadata.name)"}],
    "properties": {"apiVersion": {"type": "string"}, "kind": {"type": "string"},
      "metadata": {"type": "object", "properties": {"name": {"type": "string", "maxLength": 20}}}}})j");
  CHECK(!compile_faults(schema).empty());
  schema["properties"]["metadata"]["properties"]["generateName"] = {{"type", "string"}};
  CHECK(compile_faults(schema).empty());
}

TEST_CASE("schema choices: the errors are those of the alternative that checks the most fields") {
  for (const char* keyword : {"oneOf", "anyOf"}) {
    Json openapi =
        Json::parse(R"({"type": "object", "properties": {"type": {"type": "string"}, "value": {"type": "string"}}})");
    openapi[keyword] = Json::parse(R"([{"properties": {"type": {"enum": ["Name"]}}},
      {"properties": {"type": {"enum": ["Address"]}, "value": {"minLength": 7}}, "required": ["port"]}])");
    FieldErrors errors;
    validate_schema(errors, *build_schema(openapi).value(), Json::parse(R"({"type": "Address", "value": "x"})"),
                    nullptr);
    std::vector<std::string> fields;
    for (const ErrorCause& cause : errors.causes()) fields.push_back(cause.field);
    CHECK(fields == std::vector<std::string>{"<nil>", "port", "value"});
  }
}
