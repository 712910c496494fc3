#include "kube/api/schema.h"

#include <doctest/doctest.h>

#include "kube/api/catalog.h"
#include "kube/api/custom_kind.h"
#include "kube/api/decode.h"
#include "kube/api/defaults.h"
#include "kube/api/discovery.h"
#include "kube/api/openapi.h"
#include "kube/api/schema_builder.h"
#include "kube/api/strategic_merge.h"
#include "kube/api/structural.h"
#include "kube/api/table.h"
#include "kube/api/validation.h"

using namespace skerry;
using namespace skerry::api;

namespace {

Json definition(const char* schema, const char* more = "{}") {
  Json version = {{"name", "v1"}, {"served", true}, {"storage", true}};
  version["schema"]["openAPIV3Schema"] = Json::parse(schema);
  version.update(Json::parse(more));
  return {{"apiVersion", "apiextensions.k8s.io/v1"},
          {"kind", "CustomResourceDefinition"},
          {"metadata", {{"name", "boats.example.com"}, {"uid", "u"}, {"resourceVersion", "7"}}},
          {"spec",
           {{"group", "example.com"},
            {"scope", "Namespaced"},
            {"names", {{"plural", "boats"}, {"singular", "boat"}, {"kind", "Boat"}, {"listKind", "BoatList"}}},
            {"versions", Json::array({version})}}}};
}

ResourcePtr boats(const char* schema, const char* more = "{}") {
  auto rows = rows_of_definition(Object::from_json(definition(schema, more)), 7);
  REQUIRE_MESSAGE(rows.has_value(), (rows ? "" : rows.error().message));
  REQUIRE(rows->size() == 1);
  return rows->front();
}

// The spec of an object of that schema, as it is kept; its warnings; what is wrong with it.
struct Kept {
  Json spec;
  std::vector<std::string> warnings;
  std::string error;
};
Kept keep(const Resource& row, const char* spec) {
  Kept out;
  Json object = {{"metadata", {{"name", "x"}, {"namespace", "n"}}}, {"spec", Json::parse(spec)}};
  REQUIRE(decode(row, object, FieldValidation::kWarn, out.warnings));
  REQUIRE(set_defaults(row, object));
  if (Status s = validate_create(row, object); !s) out.error = s.error().message;
  out.spec = object["spec"];
  return out;
}

std::string refused(const char* schema) {
  static const Catalog catalog;
  auto row = catalog.find(kCustomResourceDefinitions);
  Json object = definition(schema);
  std::vector<std::string> warnings;
  REQUIRE(decode(*row, object, FieldValidation::kWarn, warnings));
  REQUIRE(set_defaults(*row, object));
  Status s = validate_create(*row, object);
  return s ? "" : s.error().message.substr(s.error().message.find("invalid: ") + 9);
}

constexpr const char* kBoat = R"({"type":"object","required":["spec"],"properties":{
  "metadata":{"type":"object","properties":{"name":{"type":"string","maxLength":5}}},
  "spec":{"type":"object","description":"what the boat is","required":["length"],"properties":{
    "length":{"type":"integer","minimum":1,"maximum":400,"description":"in metres"},
    "colour":{"type":"string","enum":["red","blue"],"default":"red"},
    "port":{"x-kubernetes-int-or-string":true,"anyOf":[{"type":"integer"},{"type":"string"}]},
    "code":{"type":"string","pattern":"^[a-z]+$","maxLength":3},
    "load":{"type":"object","default":{},"properties":{"tons":{"type":"number","default":1.5}}},
    "free":{"type":"object","x-kubernetes-preserve-unknown-fields":true},
    "note":{"type":"string","nullable":true},
    "grid":{"type":"array","items":{"type":"array","items":{"type":"integer"}}},
    "crew":{"type":"array","maxItems":2,"x-kubernetes-list-type":"map","x-kubernetes-list-map-keys":["name"],
      "items":{"type":"object","required":["name"],"properties":{"name":{"type":"string"},"rank":{"type":"string","default":"mate"}}}},
    "flags":{"type":"object","additionalProperties":{"type":"boolean"}}}}}})";

}  // namespace

TEST_CASE("schema: custom objects are pruned and defaulted") {
  auto row = boats(kBoat);
  Kept k = keep(*row, R"({"length":3.0,"colour":null,"wheels":4,"free":{"a":{"b":null}},"note":null,"grid":[[1],[]],
    "crew":[{"name":"a","age":3}],"flags":{"x":true}})");
  CHECK(k.error == "");
  CHECK(k.warnings == std::vector<std::string>{"unknown field \"spec.crew[0].age\"", "unknown field \"spec.wheels\""});
  CHECK(k.spec == Json::parse(R"({"length":3,"colour":"red","free":{"a":{"b":null}},"note":null,"grid":[[1],[]],
    "crew":[{"name":"a","rank":"mate"}],"flags":{"x":true},"load":{"tons":1.5}})"));
  // What is kept is kept as it is.
  Kept again = keep(*row, json::dump(k.spec).c_str());
  CHECK(again.spec == k.spec);
  CHECK(again.warnings.empty());
  Json strict = {{"spec", {{"length", 1}, {"wheels", 4}}}};
  std::vector<std::string> warnings;
  CHECK(decode(*row, strict, FieldValidation::kStrict, warnings).error().message ==
        "Boat in version \"v1\" cannot be handled as a Boat: strict decoding error: unknown field \"spec.wheels\"");
  CHECK(apply_strategic_merge(row->schema, Json::object(), Json::object()).error().is(Reason::kUnsupportedMediaType));
}

TEST_CASE("schema: a list that keeps unknown fields keeps those of its items, but not of their named fields") {
  auto row = boats(R"({"type":"object","properties":{"spec":{"type":"object","properties":{"list":{"type":"array",
    "x-kubernetes-preserve-unknown-fields":true,"items":{"type":"object","properties":{"a":{"type":"object"}}}}}}}})");
  CHECK(keep(*row, R"({"list":[{"a":{"b":1},"c":2}]})").spec == Json::parse(R"({"list":[{"a":{},"c":2}]})"));
}

TEST_CASE("schema: a map keeps its named fields, and drops null values") {
  auto row = boats(R"({"type":"object","properties":{"spec":{"type":"object","additionalProperties":true,"properties":{
    "tags":{"type":"object","additionalProperties":{"type":"string"}}}}}})");
  const Kept k = keep(*row, R"({"tags":{"a":"1","b":null},"other":{"c":1}})");
  CHECK(k.error == "");
  CHECK(k.spec == Json::parse(R"({"tags":{"a":"1"},"other":{}})"));
}

TEST_CASE("schema: what is wrong with a custom object, in Kubernetes' words") {
  auto row = boats(kBoat);
  auto error = [&](const char* spec) {
    std::string all = keep(*row, spec).error;
    return all.substr(std::min(all.size(), std::string("Boat.example.com \"x\" is invalid: ").size()));
  };
  CHECK(error(R"({"length":1})") == "");
  CHECK(error("{}") == "spec.length: Required value");
  CHECK(error(R"({"length":500})") ==
        "spec.length: Invalid value: 500: spec.length in body should be less than or equal to 400");
  CHECK(error(R"({"length":"long"})") ==
        "spec.length: Invalid value: \"string\": spec.length in body must be of type integer: \"string\"");
  CHECK(error(R"({"length":1,"colour":"green"})") ==
        "spec.colour: Unsupported value: \"green\": supported values: \"red\", \"blue\"");
  CHECK(error(R"({"length":1,"code":"X1"})") ==
        "spec.code: Invalid value: \"X1\": spec.code in body should match '^[a-z]+$'");
  CHECK(error(R"({"length":1,"code":"abcd"})") == "spec.code: Too long: may not be more than 3 bytes");
  CHECK(error(R"({"length":1,"port":true})") ==
        "spec.port: Invalid value: \"boolean\": spec.port in body must be of type integer,string: \"boolean\"");
  CHECK(error(R"({"length":1,"crew":[{"name":"a"},{"name":"a"}]})") ==
        "spec.crew[1]: Duplicate value: {\"name\":\"a\"}");
  CHECK(error(R"({"length":1,"crew":[{"name":"a"},{"name":"b"},{"name":"c"}]})") ==
        "spec.crew: Too many: 3: must have at most 2 items");
  CHECK(error(R"({"length":1,"flags":{"x":"y"}})") ==
        "spec.flags.x: Invalid value: \"string\": spec.flags.x in body must be of type boolean: \"string\"");
  // What was there before a rule may stay.
  Json old = {{"metadata", {{"name", "x"}, {"namespace", "n"}}}, {"spec", {{"length", 500}, {"colour", "red"}}}};
  Json now = old;
  now["spec"]["colour"] = "blue";
  CHECK(validate_update(*row, now, old));
  now["spec"]["length"] = 501;
  CHECK(!validate_update(*row, now, old));
}

TEST_CASE("schema: formats of texts") {
  struct {
    const char *format, *good, *bad;
  } cases[] = {{"uuid", "123E4567e89b12d3a456426614174000", "123e4567-e89b-12d3-a456-42661417400"},
               {"uuid", "123e4567-e89b-12d3-a456-426614174000", "x"},
               {"uuid4", "123e4567-e89b-42d3-a456-426614174000", "123e4567-e89b-12d3-a456-426614174000"},
               {"bsonobjectid", "507f1f77bcf86cd799439011", "507f1f77bcf86cd79943901"},
               {"k8s-short-name", "a-b", "a.b"},
               {"k8s-long-name", "a.b", "a_b"},
               {"ipv6", "::1", "1.2.3.4"},
               {"cidr", "10.0.0.0/8", "10.0.0.0"}};
  for (const auto& c : cases) {
    CAPTURE(c.format);
    auto row = boats((R"({"type":"object","properties":{"spec":{"type":"object","properties":{"x":{"type":"string",
      "format":")" + std::string(c.format) +
                      "\"}}}}}")
                         .c_str());
    CHECK(keep(*row, Json{{"x", c.good}}.dump().c_str()).error == "");
    CHECK(keep(*row, Json{{"x", c.bad}}.dump().c_str()).error.find("must be of type " + std::string(c.format)) !=
          std::string::npos);
  }
}

TEST_CASE("schema: an object within an object has a kind and metadata of its own") {
  auto row = boats(R"({"type":"object","properties":{"spec":{"type":"object","properties":{
    "raw":{"type":"object","x-kubernetes-embedded-resource":true,"x-kubernetes-preserve-unknown-fields":true}}}}})");
  auto error = [&](const char* raw) {
    std::string all = keep(*row, (R"({"raw":)" + std::string(raw) + "}").c_str()).error;
    return all.substr(std::min(all.size(), std::string("Boat.example.com \"x\" is invalid: ").size()));
  };
  CHECK(
      error(
          R"({"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"d","labels":{"a":"b"}},"spec":{"x":1}})") ==
      "");
  CHECK(error(R"({"apiVersion":"v1","kind":"Pod"})") == "");
  CHECK(error("{}") == "[spec.raw.apiVersion: Required value, spec.raw.kind: Required value]");
  CHECK(error(R"({"apiVersion":"a/b/c","kind":"Pod"})") ==
        "spec.raw.apiVersion: Invalid value: \"a/b/c\": unexpected GroupVersion string: a/b/c");
  CHECK(error(R"({"apiVersion":"v1","kind":"a b"})")
            .starts_with("spec.raw.kind: Invalid value: \"a b\": may have mixed case, but should otherwise match: "));
  CHECK(error(R"({"apiVersion":"v1","kind":"Pod","metadata":{"name":"a/b"}})") ==
        "spec.raw.metadata.name: Invalid value: \"a/b\": may not contain '/'");
  CHECK(error(R"({"apiVersion":"v1","kind":"Pod","metadata":{"labels":{"a b":""}}})")
            .starts_with("spec.raw.metadata.labels: Invalid value: \"a b\": "));
}

TEST_CASE("schema: who asks for a deprecated version is told, and what to take instead") {
  Json crd = definition(R"({"type":"object"})");
  auto told = [&](const char* versions) {
    Json& all = crd["spec"]["versions"] = Json::parse(versions);
    for (Json& v : all) v["schema"]["openAPIV3Schema"] = {{"type", "object"}};
    auto rows = rows_of_definition(Object::from_json(crd), 7);
    REQUIRE(rows);
    return std::string(rows->front()->custom->deprecation);
  };
  CHECK(told(R"([{"name":"v1","served":true,"storage":true}])") == "");
  CHECK(told(R"([{"name":"v1","served":true,"storage":true,"deprecated":true}])") ==
        "example.com/v1 Boat is deprecated");
  CHECK(told(R"([{"name":"v1beta1","served":true,"deprecated":true},{"name":"v1","served":true,"storage":true},
                 {"name":"v3","served":false},{"name":"v2","served":true},{"name":"v1alpha1","served":true}])") ==
        "example.com/v1beta1 Boat is deprecated; use example.com/v2 Boat");
  CHECK(told(R"([{"name":"v1","served":true,"storage":true,"deprecated":true,"deprecationWarning":"Sell it."}])") ==
        "Sell it.");
}

TEST_CASE("schema: whole numbers of 32 bits") {
  auto row = boats(R"({"type":"object","properties":{"spec":{"type":"object","properties":{
    "x":{"type":"integer","format":"int32"},"y":{"type":"integer","format":"int64"}}}}})");
  CHECK(keep(*row, R"({"x":2147483647,"y":5000000000})").error == "");
  CHECK(keep(*row, R"({"x":-2147483648})").error == "");
  CHECK(keep(*row, R"({"x":5000000000})").error ==
        "Boat.example.com \"x\" is invalid: <nil>: Invalid value: \"\": Checked value must be of type integer with "
        "format int32 in spec.x");
}

TEST_CASE("schema: what is told of a wrong object has a bound") {
  auto row = boats(R"({"type":"object","properties":{"spec":{"type":"object","additionalProperties":{"type":"array",
    "x-kubernetes-list-type":"set","items":{"type":"integer"}}}}})");
  for (const char* wrong : {"\"x\"", "7,7"}) {
    std::string elements = wrong;
    for (int i = 0; i < 2000; ++i) elements.append(",").append(wrong);
    const std::string key(200'000, 'k');
    const std::string error = keep(*row, ("{\"" + key + "\":[" + elements + "]}").c_str()).error;
    CHECK(error.find("is invalid: ") < 40);
    CHECK(error.find("spec.kkk") < 50);
    CHECK(error.size() < 200'000);
  }
  // Warnings of unknown fields too.
  auto open = boats(R"({"type":"object","properties":{"spec":{"type":"object","additionalProperties":{"type":"array",
    "items":{"type":"object","properties":{"a":{"type":"integer"}}}}}}})");
  Json spec;
  spec[std::string(200'000, 'k')] = Json(std::vector<Json>(500, {{"x", 1}}));
  CHECK(keep(*open, spec.dump().c_str()).warnings.size() == 1);
  // Definitions as well; and texts are cut between letters.
  Json keys = Json::array();
  for (int i = 0; i < 2000; ++i) keys.push_back("\u00e9\u00e9\u00e9" + std::to_string(i));
  const std::string error =
      refused((R"({"type":"object","properties":{"l":{"type":"array","x-kubernetes-list-type":"map",
    "x-kubernetes-list-map-keys":)" +
               keys.dump() + R"(,"items":{"type":"object"}}}})")
                  .c_str());
  CHECK(error.find("entries must all be names of item properties") != std::string::npos);
  CHECK(error.size() < 200'000);
  CHECK_NOTHROW((void)Json(error).dump());
}

TEST_CASE("schema: defaults add no more than a request may have") {
  Json schema = Json::parse(R"({"type":"object","properties":{"spec":{"type":"object","properties":{"l":
    {"type":"array","items":{"type":"object","properties":{"x":{"type":"string"}}}}}}}})");
  auto with = [&](const std::string& value, size_t elements) {
    schema["properties"]["spec"]["properties"]["l"]["items"]["properties"]["x"]["default"] = value;
    Json object = {{"spec", {{"l", std::vector<Json>(elements, Json::object())}}}};
    auto row = boats(schema.dump().c_str());
    Status s = set_defaults(*row, object);
    if (s) CHECK(object["spec"]["l"].back()["x"] == value);
    return s;
  };
  CHECK(with(std::string(1000, 'x'), 1000));
  for (const Status& s : {with(std::string(100'000, 'x'), 5000), with("", 200'001)}) {
    REQUIRE(!s);
    CHECK(s.error().is(Reason::kRequestEntityTooLarge));
  }
}

TEST_CASE("schema: choices between rules") {
  auto row =
      boats(R"({"type":"object","properties":{"spec":{"type":"object","oneOf":[{"required":["a"]},{"required":["b"]}],
    "properties":{"a":{"type":"integer","not":{"enum":[3]}},"b":{"type":"integer"}}}}})");
  CHECK(keep(*row, R"({"a":1})").error == "");
  CHECK(keep(*row, R"({"a":1,"b":1})").error ==
        "Boat.example.com \"x\" is invalid: <nil>: Invalid value: \"\": \"spec\" must validate one and only one schema "
        "(oneOf). Found 2 valid alternatives");
  CHECK(keep(*row, "{}").error.find("Found none valid") != std::string::npos);
  CHECK(keep(*row, R"({"a":3})").error.find("\"spec.a\" must not validate the schema (not)") != std::string::npos);
}

TEST_CASE("schema: what is not structural is refused") {
  CHECK(refused(kBoat) == "");
  CHECK(refused(R"({"properties":{"spec":{"type":"object"}}})") ==
        "spec.validation.openAPIV3Schema.type: Required value: must not be empty at the root");
  CHECK(refused(R"({"type":"object","properties":{"spec":{}}})") ==
        "spec.validation.openAPIV3Schema.properties[spec].type: Required value: must not be empty for specified object "
        "fields");
  CHECK(refused(R"({"type":"object","properties":{"l":{"type":"array"}}})") ==
        "spec.validation.openAPIV3Schema.properties[l].items: Required value: must be specified");
  CHECK(refused(R"({"type":"object","properties":{"a":{"type":"string","anyOf":[{"type":"string"}]}}})") ==
        "spec.validation.openAPIV3Schema.properties[a].anyOf[0].type: Forbidden: must be empty to be structural");
  CHECK(refused(R"({"type":"object","properties":{"a":{"type":"string","pattern":"("}}})")
            .find("must be a valid regular expression, but isn't: error parsing regexp: missing closing )") !=
        std::string::npos);
  CHECK(refused(R"({"type":"object","x-kubernetes-preserve-unknown-fields":true})") == "");
  Json wide = {{"type", "object"}};
  for (size_t i = 0; i <= kMaxSchemas; ++i) wide["properties"]["f" + std::to_string(i)] = {{"type", "string"}};
  CHECK(
      refused(wide.dump().c_str()).starts_with("spec.validation.openAPIV3Schema: Forbidden: the schema is too large"));
  CHECK(refused(R"({"type":"object","anyOf":[{"properties":{"a":{"minimum":1}}}]})")
            .find("because it is defined in spec.validation.openAPIV3Schema.anyOf[0].properties[a]") !=
        std::string::npos);
}

TEST_CASE("schema: groups of Kubernetes itself are for kinds that it approved") {
  static const Catalog catalog;
  auto row = catalog.find(kCustomResourceDefinitions);
  auto made = [&](const char* group, const Json& annotation) {
    Json object = definition(R"({"type":"object"})");
    object["spec"]["group"] = group;
    object["metadata"]["name"] = "boats." + std::string(group);
    if (!annotation.is_null()) object["metadata"]["annotations"]["api-approved.kubernetes.io"] = annotation;
    std::vector<std::string> warnings;
    REQUIRE(decode(*row, object, FieldValidation::kWarn, warnings));
    REQUIRE(set_defaults(*row, object));
    return object;
  };
  auto error = [&](const char* group, const Json& annotation) {
    Status s = validate_create(*row, made(group, annotation));
    return s ? "" : s.error().message.substr(s.error().message.find("invalid: ") + 9);
  };
  CHECK(error("my.example-k8s.io", nullptr) == "");
  for (const char* ours : {"harbour.k8s.io", "x.kubernetes.io", "k8s.io"}) {
    CHECK(error(ours, nullptr) ==
          "metadata.annotations[api-approved.kubernetes.io]: Required value: protected groups must have approval "
          "annotation \"api-approved.kubernetes.io\", see https://github.com/kubernetes/enhancements/pull/1111");
    CHECK(error(ours, "yes").find("Invalid value: \"yes\": protected groups must have") != std::string::npos);
    CHECK(error(ours, "unapproved, for a test") == "");
    CHECK(error(ours, "https://github.com/kubernetes/kubernetes/pull/1") == "");
  }
  // What is there already may be changed otherwise, but not lose its approval.
  const Json bare = made("harbour.k8s.io", nullptr), approved = made("harbour.k8s.io", "https://a/b");
  CHECK(validate_update(*row, bare, bare));
  CHECK(validate_update(*row, approved, bare));
  CHECK(!validate_update(*row, bare, approved));
}

TEST_CASE("schema: tables, scale and statuses of custom kinds") {
  auto row = boats(
      kBoat,
      R"({"subresources":{"status":{},"scale":{"specReplicasPath":".spec.length","statusReplicasPath":".status.n"}},
    "additionalPrinterColumns":[{"name":"Length","type":"integer","jsonPath":".spec.length"},
    {"name":"Afloat","type":"string","jsonPath":".status.conditions[?(@.type==\"Afloat\")].status","priority":1},
    {"name":"Built","type":"date","jsonPath":".spec.built"}]})");
  const WallTime now = *parse_rfc3339("2020-01-02T00:00:00Z");
  Json table = table_of(
      *row,
      *Object::from_json(Json::parse(R"({"metadata":{"name":"a"},"spec":{"length":7,"built":"2020-01-01T00:00:00Z"},
    "status":{"conditions":[{"type":"Sunk","status":"False"},{"type":"Afloat","status":"True"}]}})")),
      now);
  CHECK(json::dump(table["rows"][0]["cells"]) == R"(["a",7,"True","24h"])");
  CHECK(table["columnDefinitions"][2]["priority"] == 1);
  CHECK(row->has_status);
  CHECK(row->subresource("scale")->allows(Verb::kUpdate));
  Json plain = table_of(*boats(kBoat), *Object::from_json(Json::parse(R"({"metadata":{"name":"a"}})")), now);
  CHECK(json::dump(plain["rows"][0]["cells"]) == R"(["a",null])");
  CHECK(plain["columnDefinitions"][1]["name"] == "Age");
}

TEST_CASE("schema: custom kinds in discovery and OpenAPI") {
  Catalog catalog;
  REQUIRE(catalog.set_custom("example.com", "boats", {boats(kBoat, R"({"subresources":{"status":{}}})")}));
  Json list = *api_resource_list(catalog, "example.com", "v1");
  CHECK(list["resources"][0]["kind"] == "Boat");
  CHECK(list["resources"][1]["name"] == "boats/status");
  Json v3 = Json::parse(*openapi_v3(catalog, "example.com", "v1"));
  const Json& boat = v3["components"]["schemas"]["com.example.v1.Boat"];
  CHECK(boat["properties"]["spec"]["description"] == "what the boat is");
  CHECK(boat["properties"]["spec"]["properties"]["length"] ==
        Json::parse(R"({"type":"integer","minimum":1,"maximum":400,"description":"in metres"})"));
  CHECK(boat["properties"]["spec"]["properties"]["crew"]["x-kubernetes-list-map-keys"] == Json::array({"name"}));
  CHECK(boat["properties"]["metadata"]["allOf"][0]["$ref"] ==
        "#/components/schemas/io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta");
  CHECK(v3["components"]["schemas"].contains("io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta"));
  CHECK(v3["components"]["schemas"].contains("com.example.v1.BoatList"));
  CHECK(boat["x-kubernetes-group-version-kind"][0]["kind"] == "Boat");
  Json v2 = Json::parse(openapi_v2(catalog));
  CHECK(!v2["definitions"]["com.example.v1.Boat"]["properties"]["spec"]["properties"]["note"].contains("type"));
}

TEST_CASE("schema: a thousand definitions fit into little memory") {
  const Json openapi = Json::parse(kBoat);
  SchemaMemory memory;
  REQUIRE(build_schema(openapi, memory));
  MESSAGE("a schema of 20 values: " << memory.arena.bytes() << " bytes");
  CHECK(memory.arena.bytes() < 8000);
  Json wide = {{"type", "object"}};
  for (int i = 0; i < 300; ++i) wide["properties"]["field" + std::to_string(i)] = {{"type", "string"}};
  SchemaMemory more;
  REQUIRE(build_schema(wide, more));
  CHECK(more.arena.bytes() < 20'000);
}

TEST_CASE("custom kinds: rules in CEL are asked once the schema is kept") {
  auto row = boats(R"({"type": "object", "properties": {"spec": {"type": "object", "required": ["crew"],
    "x-kubernetes-validations": [{"rule": "self.crew <= self.berths", "message": "not enough berths"}],
    "properties": {"crew": {"type": "integer"}, "berths": {"type": "integer", "default": 4}}}}})");
  CHECK(keep(*row, R"({"crew": 4})").error.empty());
  CHECK(keep(*row, R"({"crew": 5})").error ==
        "Boat.example.com \"x\" is invalid: spec: Invalid value: not enough berths");
  CHECK(keep(*row, "{}").error.find("some validation rules were not checked") != std::string::npos);
  CHECK(refused(R"({"type": "object", "x-kubernetes-validations": [{"rule": "self.nothing"}]})")
            .find("undefined field 'nothing'") != std::string::npos);
}
