#include "kube/api/transcode.h"

#include <doctest/doctest.h>

#include "lib/base/strings.h"

using namespace skerry;
using namespace skerry::api;

TEST_CASE("transcode: JSON has its fields in the declared order, not by name or protobuf number") {
  CHECK(transcode("{kind: Secret, apiVersion: v1, type: Opaque, stringData: {b: x, a: z}, immutable: true}",
                  Encoding::kYaml, Encoding::kJson)
            .value_or("") == R"({
  "kind": "Secret",
  "apiVersion": "v1",
  "immutable": true,
  "stringData": {
    "a": "z",
    "b": "x"
  },
  "type": "Opaque"
})");
}

TEST_CASE("transcode: a watch event travels in an envelope without a kind") {
  const std::string text = "{\n  \"type\": \"ADDED\",\n  \"object\": {\n    \"a\": 1\n  }\n}";
  const std::string bytes = transcode(text, Encoding::kJson, Encoding::kProtobuf).value_or("");
  CHECK(hex_encode(bytes) == "6b3873000a040a00120012120a05414444454412090a077b2261223a317d1a002200");
  CHECK(transcode(bytes, Encoding::kProtobuf, Encoding::kJson).value_or("") == text);
}

TEST_CASE("transcode: what is not known stays, and what is no object is refused") {
  CHECK(
      *transcode(R"({"spec":{"b":[],"a":{}},"kind":"Own","apiVersion":"example.com/v1"})", Encoding::kJson,
                 Encoding::kJson) ==
      "{\n  \"apiVersion\": \"example.com/v1\",\n  \"kind\": \"Own\",\n  \"spec\": {\n    \"a\": {},\n    \"b\": []\n  "
      "}\n}");
  CHECK(!transcode(R"({"kind":"Own","apiVersion":"example.com/v1"})", Encoding::kJson, Encoding::kProtobuf));
  for (const char* text : {"", "[]", "3", "{", "k8s"})
    for (Encoding from : {Encoding::kJson, Encoding::kYaml, Encoding::kProtobuf})
      CHECK(!transcode(text, from, Encoding::kJson));
}
