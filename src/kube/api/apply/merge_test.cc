#include "kube/api/apply/merge.h"

#include <doctest/doctest.h>

#include "kube/api/schema_builder.h"
#include "lib/base/strings.h"

using namespace skerry;
using namespace skerry::api;

namespace {

struct Typed {
  SchemaPtr kept;
  const Schema* schema;

  Typed(const char* name) : schema(find_schema(name)) {}
  explicit Typed(SchemaPtr custom) : kept(std::move(custom)), schema(kept.get()) {}

  std::string merged(const char* live, const char* applied) const {
    return json::dump(merge(MergeType(*schema), Json::parse(live), Json::parse(applied)));
  }
  std::string fields(const char* value) const { return fields_of(MergeType(*schema), Json::parse(value)).encode(); }
  // What is set, and what is removed.
  std::string changes(const char* before, const char* after) const {
    const Json a = Json::parse(before), b = Json::parse(after);
    const Changes c = compare(MergeType(*schema), &a, &b);
    return c.set.encode() + " " + c.removed.encode();
  }
  std::string without(const char* value, const char* gone) const {
    Json v = Json::parse(value);
    remove_fields(MergeType(*schema), v, FieldSet::parse(Json::parse(gone)).value());
    return json::dump(v);
  }
  std::string faults(const char* applied) const {
    return join(faults_of(MergeType(*schema), Json::parse(applied)), "; ");
  }
};

Typed custom() {
  return Typed(build_schema(Json::parse(R"({"type":"object","properties":{"spec":{"type":"object","properties":{
    "set":{"type":"array","x-kubernetes-list-type":"set","items":{"type":"string"}},
    "keyed":{"type":"array","x-kubernetes-list-type":"map","x-kubernetes-list-map-keys":["a","b"],
      "items":{"type":"object","required":["a"],"properties":{"a":{"type":"string"},"b":{"type":"integer","default":7},
        "v":{"type":"string"}}}},
    "plain":{"type":"array","items":{"type":"string"}},
    "atomic":{"type":"object","x-kubernetes-map-type":"atomic","additionalProperties":{"type":"string"}},
    "map":{"type":"object","additionalProperties":{"type":"object","properties":{"x":{"type":"integer"}}}},
    "free":{"type":"object","x-kubernetes-preserve-unknown-fields":true}}}}})"))
                   .value());
}

}  // namespace

TEST_CASE("merge: scalars, maps, atomic parts and lists, built-in and custom alike") {
  const Typed map("core/v1.ConfigMap"), service("core/v1.ServiceSpec"), pod("core/v1.PodSpec");
  CHECK(map.merged(R"({"data":{"a":"1","b":"2"}})", R"({"data":{"b":"3","c":"4"}})") ==
        R"({"data":{"a":"1","b":"3","c":"4"}})");
  CHECK(service.merged(R"({"selector":{"a":"1"}})", R"({"selector":{"b":"2"}})") == R"({"selector":{"b":"2"}})");
  CHECK(pod.merged(R"({"containers":[{"name":"a","image":"1","args":["x"]}]})",
                   R"({"containers":[{"name":"a","image":"2","args":["y","z"]}]})") ==
        R"({"containers":[{"args":["y","z"],"image":"2","name":"a"}]})");
  // An element without a protocol is the one with its default.
  CHECK(service.merged(R"({"ports":[{"port":80,"protocol":"TCP","nodePort":3},{"port":80,"protocol":"UDP"}]})",
                       R"({"ports":[{"port":80,"name":"web"}]})") ==
        R"({"ports":[{"name":"web","nodePort":3,"port":80,"protocol":"TCP"},{"port":80,"protocol":"UDP"}]})");
  const Typed own = custom();
  CHECK(own.merged(R"({"spec":{"set":["a"],"plain":["a"],"atomic":{"a":"1"},"free":{"a":{"b":1}}}})",
                   R"({"spec":{"set":["b","a"],"plain":["b"],"atomic":{"b":"2"},"free":{"a":{"c":[2]}}}})") ==
        R"({"spec":{"atomic":{"b":"2"},"free":{"a":{"b":1,"c":[2]}},"plain":["b"],"set":["b","a"]}})");
  CHECK(own.merged(R"({"spec":{"keyed":[{"a":"x","b":7,"v":"1"},{"a":"x","b":8}]}})",
                   R"({"spec":{"keyed":[{"a":"x","v":"2"}]}})") ==
        R"({"spec":{"keyed":[{"a":"x","b":7,"v":"2"},{"a":"x","b":8}]}})");
}

TEST_CASE("merge: lists take the order that is applied, what only the live list has keeps its place") {
  const Typed own = custom();
  const auto order = [&](const char* live, const char* applied) {
    const Json made = Json::parse(own.merged((R"({"spec":{"set":)" + std::string(live) + "}}").c_str(),
                                             (R"({"spec":{"set":)" + std::string(applied) + "}}").c_str()));
    return json::dump(made["spec"]["set"]);
  };
  CHECK(order(R"(["a","b","c"])", R"(["c","a"])") == R"(["b","c","a"])");
  CHECK(order(R"(["a","b","x"])", R"(["b","a","c"])") == R"(["b","x","a","c"])");
  CHECK(order(R"(["x","a","y"])", R"(["n","a"])") == R"(["x","n","a","y"])");
  CHECK(order(R"(["x","y"])", R"(["a","b"])") == R"(["x","y","a","b"])");
  CHECK(order("[]", R"(["b","a"])") == R"(["b","a"])");
}

TEST_CASE("fields: what a value says, as Kubernetes notes it for who applies it") {
  const Typed deployment("apps/v1.Deployment"), service("core/v1.Service");
  CHECK(deployment.fields(R"({"metadata":{"labels":{"a":"b"}},"spec":{"replicas":2,"selector":{"matchLabels":{"a":"b"}},
      "template":{"spec":{"containers":[{"name":"c","image":"i","resources":{},"args":["x"]}]}}}})") ==
        R"({"f:metadata":{"f:labels":{"f:a":{}}},"f:spec":{"f:replicas":{},"f:selector":{},"f:template":{"f:spec":)"
        R"({"f:containers":{"k:{\"name\":\"c\"}":{".":{},"f:args":{},"f:image":{},"f:name":{},"f:resources":{}}}}}}})");
  CHECK(service.fields(R"({"spec":{"ports":[{"port":80}],"selector":{"a":"b"}}})") ==
        R"({"f:spec":{"f:ports":{"k:{\"port\":80,\"protocol\":\"TCP\"}":{".":{},"f:port":{}}},"f:selector":{}}})");
  CHECK(custom().fields(R"({"spec":{"map":{"m":{"x":1}},"set":["a"],"plain":["a"],"free":{"a":{"b":[1]}}}})") ==
        R"({"f:spec":{"f:free":{"f:a":{".":{},"f:b":{}}},"f:map":{"f:m":{".":{},"f:x":{}}},"f:plain":{},)"
        R"("f:set":{"v:\"a\"":{}}}})");
}

TEST_CASE("compare: what is set and what is removed") {
  const Typed map("core/v1.ConfigMap"), pod("core/v1.PodSpec");
  CHECK(map.changes(R"({"data":{"a":"1","b":"2"}})", R"({"data":{"b":"3","c":"4"}})") ==
        R"({"f:data":{"f:b":{},"f:c":{}}} {"f:data":{"f:a":{}}})");
  CHECK(map.changes("{}", R"({"data":{"a":"1"}})") == R"({"f:data":{".":{},"f:a":{}}} {})");
  CHECK(map.changes(R"({"data":{"a":"1"}})", "{}") == R"({} {"f:data":{".":{},"f:a":{}}})");
  CHECK(map.changes(R"({"data":{"a":"1"}})", R"({"data":{"a":"1"}})") == "{} {}");
  // Another order is no change.
  CHECK(pod.changes(R"({"containers":[{"name":"a"},{"name":"b","image":"1"}]})",
                    R"({"containers":[{"name":"b","image":"2"},{"name":"a"}]})") ==
        R"({"f:containers":{"k:{\"name\":\"b\"}":{"f:image":{}}}} {})");
  // Of a list that is always there, only what is in it is new.
  CHECK(pod.changes(R"({"containers":null})", R"({"containers":[{"name":"a"}]})") ==
        R"({"f:containers":{"k:{\"name\":\"a\"}":{".":{},"f:name":{}}}} {})");
  CHECK(custom().changes(R"({"spec":{"free":{"a":{"b":1}}}})", R"({"spec":{"free":{"a":2}}})") ==
        R"({"f:spec":{"f:free":{"f:a":{}}}} {"f:spec":{"f:free":{"f:a":{"f:b":{}}}}})");
}

TEST_CASE("remove: fields and elements go, what loses everything is nothing") {
  const Typed pod("core/v1.PodSpec");
  const char* spec =
      R"({"containers":[{"name":"a","image":"1"},{"name":"b"}],"hostname":"h","nodeSelector":{"a":"b"}})";
  CHECK(pod.without(spec, R"({"f:containers":{"k:{\"name\":\"b\"}":{}},"f:hostname":{}})") ==
        R"({"containers":[{"image":"1","name":"a"}],"nodeSelector":{"a":"b"}})");
  CHECK(pod.without(spec, R"({"f:containers":{"k:{\"name\":\"a\"}":{"f:image":{}}},"f:nodeSelector":{"f:a":{}}})") ==
        R"({"containers":[{"name":"a"},{"name":"b"}],"hostname":"h","nodeSelector":{"a":"b"}})");
  CHECK(Typed("core/v1.ConfigMap").without(R"({"data":{"a":"1"},"kind":"x"})", R"({"f:data":{"f:a":{}}})") ==
        R"({"data":null,"kind":"x"})");
}

TEST_CASE("faults: what cannot be applied, by its path") {
  const Typed deployment("apps/v1.Deployment"), service("core/v1.Service");
  CHECK(deployment.faults(R"({"spec":{"foo":1,"replicas":"2","template":{"spec":{"containers":[{"name":"x",
      "env":[{"name":"Y","value":1}]}]}}}})") ==
        ".spec.foo: field not declared in schema; "
        ".spec.replicas: expected numeric (int or float), got &value.valueUnstructured{Value:\"2\"}; "
        ".spec.template.spec.containers[name=\"x\"].env[name=\"Y\"].value: expected string, got "
        "&value.valueUnstructured{Value:1}");
  CHECK(service.faults(R"({"spec":{"ports":[{"port":1},{"port":1,"protocol":"TCP"}]}})") ==
        ".spec.ports: duplicate entries for key [port=1,protocol=\"TCP\"]");
  CHECK(custom().faults(R"({"spec":{"free":{"x":{"y":1}},"z":1}})") == ".spec.z: field not declared in schema");
  CHECK(deployment.faults(R"({"apiVersion":"apps/v1","kind":"Deployment","spec":{"replicas":null}})").empty());
}

TEST_CASE("a list or map that became atomic is owned whole; one that ceased to be gives its owner no parts") {
  const Typed own = custom();
  const auto now = [&](const char* fields) {
    return adapted(MergeType(*own.schema), FieldSet::parse(Json::parse(fields)).value()).encode();
  };
  CHECK(now(R"({"f:spec":{"f:set":{}}})") == R"({"f:spec":{"f:set":{}}})");
  CHECK(now(R"({"f:spec":{"f:plain":{"v:\"a\"":{}},"f:atomic":{"f:a":{}}}})") ==
        R"({"f:spec":{"f:atomic":{},"f:plain":{}}})");
  CHECK(now(R"({"f:spec":{"f:set":{"v:\"a\"":{}}}})") == R"({"f:spec":{"f:set":{"v:\"a\"":{}}}})");
}
