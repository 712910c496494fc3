#include "kube/api/apply/field_set.h"

#include <doctest/doctest.h>

#include "kube/api/apply/encoded_fields.h"
#include "lib/base/strings.h"

using namespace skerry;
using namespace skerry::api;

namespace {

FieldSet set_of(const char* fields) { return FieldSet::parse(Json::parse(fields)).value(); }
std::string error_of(const char* fields) { return FieldSet::parse(Json::parse(fields)).error().message; }

// A small tree of random steps, some of which need escapes in JSON.
FieldSet random_set(uint32_t& seed, int depth) {
  static const char* kSteps[] = {"f:a",          "f:b/c", "k:{\"name\":\"a b\"}", "k:{\"name\":\"a\"}",
                                 "v:\"x\\\\y\"", "f:\x01"};
  FieldSet set;
  for (const char* step : kSteps) {
    seed = seed * 1664525 + 1013904223;
    if ((seed >> 24) % 3 == 0) continue;
    FieldSet child;
    if (depth > 0) child = random_set(seed, depth - 1);
    child.member = child.below.empty() || (seed >> 20) % 2 == 0;
    set.add(step, std::move(child));
  }
  return set;
}

}  // namespace

TEST_CASE("field set: fieldsV1 is read and written as Kubernetes does") {
  for (const char* text : {R"({"f:data":{".":{},"f:a":{}},"f:metadata":{"f:labels":{"f:app":{}}}})",
                           R"({"f:spec":{"f:ports":{"k:{\"port\":80,\"protocol\":\"TCP\"}":{".":{},"f:port":{}}}}})",
                           R"({"f:metadata":{"f:finalizers":{"v:\"a\"":{}}}})", "{}"})
    CHECK(set_of(text).encode() == text);
  // Another order and other spelling say the same.
  CHECK(set_of(R"({"k:{ \"b\":1.0, \"a\":\"x\" }":{"f:z":{},".":{}}})").encode() ==
        R"({"k:{\"a\":\"x\",\"b\":1}":{".":{},"f:z":{}}})");
  CHECK(set_of(R"({"x:of the future":{},"f:a":{}})").encode() == R"({"f:a":{}})");
  CHECK(error_of(R"({"a":{}})") == "key must be 2 characters long:");
  CHECK(error_of(R"({"abc":{}})") == "missing colon: abc");
  CHECK(!FieldSet::parse(Json::parse(R"({"k:[1]":{}})")));
  CHECK(!FieldSet::parse(Json::parse(R"({"k:{":{}})")));
  CHECK(!FieldSet::parse(Json(1)));
}

TEST_CASE("field set: paths read as in conflicts") {
  const FieldSet set = set_of(R"({"f:spec":{"f:replicas":{},"f:template":{".":{},"f:x":{}},)"
                              R"("f:ports":{"k:{\"port\":80,\"protocol\":\"TCP\"}":{"f:name":{}}}},)"
                              R"("f:metadata":{"f:finalizers":{"v:\"a\"":{}}},"f:l":{"i:3":{}}})");
  CHECK(join(set.paths(), " ") ==
        R"(.l[3] .metadata.finalizers[="a"] .spec.replicas .spec.template .spec.ports[port=80,protocol="TCP"].name)"
        R"( .spec.template.x)");
  CHECK(set.paths(10).size() == 1);
}

TEST_CASE("field set: operations go by paths") {
  const char* all = R"({"f:a":{".":{},"f:b":{},"f:c":{"f:d":{}}},"f:e":{}})";
  FieldSet set = set_of(all);
  set.subtract(set_of(R"({"f:a":{}})"));
  CHECK(set.encode() == R"({"f:a":{"f:b":{},"f:c":{"f:d":{}}},"f:e":{}})");
  set.subtract(set_of(R"({"f:a":{"f:b":{},"f:c":{"f:d":{}}}})"));
  CHECK(set.encode() == R"({"f:e":{}})");
  set = set_of(all);
  set.subtract_trees(set_of(R"({"f:a":{}})"));
  CHECK(set.encode() == R"({"f:e":{}})");
  set = set_of(all);
  set.intersect(set_of(R"({"f:a":{"f:c":{".":{},"f:d":{}}},"f:x":{}})"));
  CHECK(set.encode() == R"({"f:a":{"f:c":{"f:d":{}}}})");
  set.unite(set_of(R"({"f:a":{"f:c":{}},"f:z":{}})"));
  CHECK(set.encode() == R"({"f:a":{"f:c":{".":{},"f:d":{}}},"f:z":{}})");
}

TEST_CASE("encoded fields: text is changed as the sets would be") {
  uint32_t seed = 7;
  for (int i = 0; i < 500; ++i) {
    CAPTURE(i);
    const FieldSet a = random_set(seed, 2), b = random_set(seed, 2);
    FieldSet left = a, both = a;
    left.subtract(b);
    both.unite(b);
    CHECK(fields_without(a.encode(), b) == (left.empty() ? "" : left.encode()));
    CHECK(fields_with(a.encode(), b) == both.encode());
    CHECK(set_of(both.encode().c_str()) == both);
  }
  CHECK(fields_with("", set_of(R"({"f:a":{}})")) == R"({"f:a":{}})");
}
