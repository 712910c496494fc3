#include "kube/api/protobuf.h"

#include <doctest/doctest.h>

#include "lib/base/strings.h"

using namespace skerry;
using namespace skerry::api;

// The bytes are worked out from the wire format: a tag is the field's number times 8, plus 0 for a varint or 2 for a
// length and that many bytes. Kubernetes writes every field that is not a pointer, even an empty one.
TEST_CASE("protobuf: each form of value has its exact bytes") {
  struct Case {
    const char* what;
    const char* type;
    const char* json;
    const char* hex;
  };
  const Case cases[] = {
      {"a number as IntOrString", "core/v1.ServicePort", R"({"port":80,"targetPort":8080})",
       "0a00 1200 1850 2207 0800 10903f 1a00 2800"},
      {"a name as IntOrString", "core/v1.ServicePort", R"({"port":443,"targetPort":"web"})",
       "0a00 1200 18bb03 2209 0801 1000 1a03776562 2800"},
      {"an absent pointer", "core/v1.Toleration", "{}", "0a00 1200 1a00 2200"},
      {"a pointer to zero", "core/v1.Toleration", R"({"tolerationSeconds":0})", "0a00 1200 1a00 2200 2800"},
      {"a negative int32 takes ten bytes", "autoscaling/v1.ScaleSpec", R"({"replicas":-2})", "08 feffffffffffffffff01"},
      {"numbers are not packed", "core/v1.PodSecurityContext", R"({"supplementalGroups":[1,300]})", "2001 20ac02"},
      {"seconds and nanoseconds", "coordination/v1.LeaseSpec", R"({"renewTime":"1970-01-01T00:05:00.000001Z"})",
       "2206 08ac02 10e807"},
      {"a map of quantities", "core/v1.LimitRangeItem", R"({"type":"Pod","max":{"cpu":"2"}})",
       "0a03506f64 120a 0a03637075 1203 0a0132"},
      {"an inlined type is a message", "core/v1.SecretKeySelector", R"({"name":"s","key":"k"})", "0a03 0a0173 12016b"},
      {"a list, and a map of lists", "authentication/v1.UserInfo", R"({"groups":["a","b"],"extra":{"k":["x","y"]}})",
       "0a00 1200 1a0161 1a0162 220b 0a016b 1206 0a0178 0a0179"},
      {"an embedded object stays JSON", "meta/v1.WatchEvent", R"({"type":"ADDED","object":{"a":1}})",
       "0a054144444544 1209 0a07 7b2261223a317d"},
  };
  for (const Case& c : cases) {
    CAPTURE(std::string(c.what));
    const Schema* schema = find_schema(c.type);
    REQUIRE(schema != nullptr);
    std::string hex = c.hex;
    std::erase(hex, ' ');
    const std::string bytes = encode_message(*schema, Json::parse(c.json));
    CHECK(hex_encode(bytes) == hex);
    CHECK(decode_message(*schema, bytes).value_or(Json()) == Json::parse(c.json));
  }
}

TEST_CASE("protobuf: a whole object has its exact bytes, in an envelope that names the kind") {
  const Json object = Json::parse(R"({"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a"},
                                      "data":{"k":"v"},"binaryData":{"b":"/w=="},"immutable":true})");
  const std::string bytes = to_protobuf(object).value_or("");
  CHECK(hex_encode(bytes) ==
        "6b387300"                                // "k8s\0"
        "0a0f0a0276311209436f6e6669674d6170"      // apiVersion and kind
        "1225"                                    // 37 bytes of object
        "0a110a016112001a0022002a00320038004200"  // metadata
        "12060a016b120176"                        // data
        "1a060a01621201ff"                        // binaryData
        "2001"                                    // immutable
        "1a002200");                              // no content encoding and no content type
  CHECK(from_protobuf(bytes).value_or(Json()) == object);
}

TEST_CASE("protobuf: malformed bytes are refused") {
  std::string good =
      *to_protobuf(Json::parse(R"({"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x"},"data":{"a":"b"}})"));
  CHECK((*from_protobuf(good))["data"]["a"] == "b");
  CHECK(!from_protobuf(""));
  CHECK(!from_protobuf("{}"));
  for (size_t n = 4; n < good.size() - 4; ++n) {
    auto r = from_protobuf(good.substr(0, n));
    if (r) CHECK(r->is_object());
  }
  CHECK(!to_protobuf(Json::parse(R"({"apiVersion":"example.com/v1","kind":"Foo"})")));
  CHECK(!to_protobuf(Json::parse(R"({"apiVersion":"meta.k8s.io/v1","kind":"Table"})")));
  CHECK(schema_of_kind("apps/v1", "DeleteOptions") == find_schema("meta/v1.DeleteOptions"));
}
