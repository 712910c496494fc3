#include "kube/api/schema_rules.h"

#include <doctest/doctest.h>

#include "kube/api/schema_builder.h"

using namespace skerry;
using namespace skerry::api;

namespace {

std::vector<std::string> lines(const std::vector<ErrorCause>& causes) {
  std::vector<std::string> out;
  for (const ErrorCause& c : causes) out.push_back(c.field + ": " + c.message);
  return out;
}
using Lines = std::vector<std::string>;

SchemaRules compile(const char* schema) {
  std::vector<ErrorCause> faults;
  SchemaRules out = SchemaRules::compile(*build_schema(Json::parse(schema)).value(), "schema", faults);
  CHECK(lines(faults) == Lines());
  return out;
}
Lines faults_of(const char* schema) {
  std::vector<ErrorCause> faults;
  SchemaRules::compile(*build_schema(Json::parse(schema)).value(), "schema", faults);
  return lines(faults);
}
Lines check(const SchemaRules& rules, const char* object, const char* old = nullptr) {
  Json before = old != nullptr ? Json::parse(old) : Json();
  return lines(rules.validate(Json::parse(object), old != nullptr ? &before : nullptr));
}

}  // namespace

TEST_CASE("cel rules: messages, reasons and paths") {
  SchemaRules rules = compile(R"j({"type": "object", "properties": {"spec": {"type": "object",
    "x-kubernetes-validations": [
      {"rule": "self.min <= self.max", "message": "min must not exceed max"},
      {"rule": "self.min >= 0", "messageExpression": "'min is ' + (self.min < -4 ? 'very low' : 'low')", "fieldPath": ".min",
       "reason": "FieldValueForbidden"},
      {"rule": "self.max < 100"}],
    "properties": {"min": {"type": "integer"}, "max": {"type": "integer"},
      "names": {"type": "array", "maxItems": 10, "items": {"type": "string", "maxLength": 10,
        "x-kubernetes-validations": [{"rule": "self.startsWith('a')", "message": "must start with a"}]}}}}}})j");
  CHECK(check(rules, R"({"spec": {"min": 1, "max": 2, "names": ["a"]}})") == Lines());
  CHECK(check(rules, R"({"spec": {"min": -5, "max": -6, "names": ["a", "b"]}})") ==
        Lines{"spec: Invalid value: min must not exceed max", "spec.min: Forbidden: min is very low",
              "spec.names[1]: Invalid value: \"b\": must start with a"});
  CHECK(check(rules, R"({"spec": {"min": 1, "max": 100}})") ==
        Lines{"spec: Invalid value: failed rule: self.max < 100"});
  CHECK(check(rules, R"({"spec": {"max": 10}})")[0] ==
        "spec: Invalid value: \"object\": no such key: min evaluating rule: min must not exceed max");
}

TEST_CASE("cel rules: transitions, and what was wrong before") {
  SchemaRules rules = compile(R"j({"type": "object", "x-kubernetes-validations": [
      {"rule": "!oldSelf.hasValue() || self.size >= oldSelf.value().size", "optionalOldSelf": true, "message": "may not shrink"}],
    "properties": {"size": {"type": "integer"},
      "name": {"type": "string", "x-kubernetes-validations": [
        {"rule": "self == oldSelf", "message": "is immutable"}, {"rule": "self.size() < 4", "message": "too long"}]},
      "list": {"type": "array", "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["k"],
        "items": {"type": "object", "properties": {"k": {"type": "string"}, "v": {"type": "integer",
          "x-kubernetes-validations": [{"rule": "self > oldSelf", "message": "must grow"}]}}}}}})j");
  CHECK(check(rules, R"j({"size": 1, "name": "ab"})j") == Lines());
  CHECK(check(rules, R"j({"size": 1, "name": "ab"})j", R"j({"size": 2, "name": "xy"})j") ==
        Lines{"<nil>: Invalid value: may not shrink", "name: Invalid value: \"ab\": is immutable"});
  // It was too long already, and did not change.
  CHECK(check(rules, R"j({"size": 3, "name": "abcdef"})j", R"j({"size": 2, "name": "abcdef"})j") == Lines());
  CHECK(check(rules, R"j({"list": [{"k": "b", "v": 2}, {"k": "a", "v": 1}], "size": 1})j",
              R"j({"list": [{"k": "a", "v": 5}, {"k": "b", "v": 1}], "size": 1})j") ==
        Lines{"list[1].v: Invalid value: 1: must grow"});
}

TEST_CASE("cel rules: what is refused when they are written") {
  Lines faults = faults_of(R"j({"type": "object", "properties": {"a": {"type": "integer", "x-kubernetes-validations": [
    {"rule": "self.b"}, {"rule": " "}, {"rule": "self + 1"}, {"rule": "true", "reason": "Why"},
    {"rule": "true", "fieldPath": ".x"}]}}})j");
  REQUIRE(faults.size() == 5);
  const std::string rules = "schema.properties[a].x-kubernetes-validations";
  CHECK(faults[0] == rules +
                         "[0].rule: Invalid value: "
                         R"({"Rule":"self.b","Message":"","MessageExpression":"","Reason":null,"FieldPath":"",)"
                         R"("OptionalOldSelf":null}: compilation failed: ERROR: <input>:1:5: )"
                         "type 'int' does not support field selection\n | self.b\n | ....^");
  CHECK(faults[1] == rules + "[1].rule: Required value: rule is not specified");
  CHECK(faults[2].ends_with("cel expression must evaluate to a bool"));
  CHECK(faults[4].ends_with("must be a valid path"));
  faults = faults_of(R"j({"type": "object", "properties": {"a": {"type": "array", "items": {"type": "string"},
    "x-kubernetes-validations": [{"rule": "self.all(x, self.all(y, x == y))"}]}}})j");
  CHECK(faults[0] ==
        rules +
            "[0].rule: Forbidden: estimated rule cost exceeds budget by factor of more than 100x (try simplifying "
            "the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared)");
  faults = faults_of(R"j({"type": "array", "items": {"type": "integer",
    "x-kubernetes-validations": [{"rule": "self == oldSelf"}]}})j");
  CHECK(faults[0].ends_with("oldSelf cannot be used on the uncorrelatable portion of the schema within schema"));
}

TEST_CASE("cel rules: what is said of one object has a bound") {
  SchemaRules rules = compile(R"j({"type": "object", "properties": {"m": {"type": "object", "additionalProperties":
    {"type": "array", "items": {"type": "integer", "x-kubernetes-validations": [{"rule": "self > 0"}]}}}}})j");
  Json object;
  object["m"][std::string(10'000, 'k')] = std::vector<int>(10'000, -1);
  size_t bytes = 0;
  for (const ErrorCause& c : rules.validate(object, nullptr)) bytes += c.field.size() + c.message.size();
  CHECK(bytes > 10'000);
  CHECK(bytes < 100'000);
}

TEST_CASE("cel rules: the patterns of a definition have a bound together") {
  Json schema = {{"type", "object"}};
  for (int i = 0; i < 100; ++i) {
    Json& field = schema["properties"]["f" + std::to_string(i)];
    field = {{"type", "string"}, {"maxLength", 10}};
    field["x-kubernetes-validations"] = {{{"rule", "self.matches('(a{1000}){18}" + std::to_string(i) + "')"}}};
  }
  std::vector<ErrorCause> faults;
  SchemaRules::compile(*build_schema(schema).value(), "schema", faults);
  CHECK(faults.size() > 80);
}
