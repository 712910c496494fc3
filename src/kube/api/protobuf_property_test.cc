#include <doctest/doctest.h>

#include "kube/api/builtin.h"
#include "kube/api/decode.h"
#include "kube/api/defaults.h"
#include "kube/api/protobuf.h"
#include "kube/api/protobuf_list.h"
#include "kube/api/testing/random_objects.h"

namespace skerry::test_support {
namespace {

// The path of the first value of `sent` that `received` lacks or has changed; empty if there is none. `received` may
// have more members, because protobuf cannot omit a field that is not a pointer.
std::string first_lost_value(const Json& sent, const Json& received) {
  if (sent.is_object() && received.is_object()) {
    for (auto it = sent.begin(); it != sent.end(); ++it)
      if (const std::string lost = first_lost_value(*it, json::find(received, it.key())); !lost.empty())
        return "." + it.key() + lost;
    return "";
  }
  if (sent.is_array() && received.is_array() && sent.size() == received.size()) {
    for (size_t i = 0; i < sent.size(); ++i)
      if (const std::string lost = first_lost_value(sent[i], received[i]); !lost.empty())
        return "[" + std::to_string(i) + "]" + lost;
    return "";
  }
  return sent == received ? "" : ": " + sent.dump() + " became " + received.dump();
}

Json as_stored(const api::Resource& resource, Json object) {
  std::vector<std::string> warnings;
  const Status decoded = api::decode(resource, object, api::FieldValidation::kStrict, warnings);
  if (!decoded) FAIL(decoded.error().message);
  REQUIRE(api::set_defaults(resource, object));
  return object;
}

TEST_CASE("property: every field of every built-in type survives protobuf") {
  for_each_seed(4, [](Random& random) {
    for (const api::Schema& schema : api::all_schemas()) {
      INFO(std::string(schema.name));
      const Json sent = RandomObjects(random).full_object(schema, 1);
      const std::string bytes = api::encode_message(schema, sent);
      const auto received = api::decode_message(schema, bytes);
      REQUIRE(received);
      REQUIRE(first_lost_value(sent, *received) == "");
      REQUIRE(base64_encode(api::encode_message(schema, *received)) == base64_encode(bytes));
    }
  });
}

TEST_CASE("protobuf: a duration keeps every nanosecond") {
  const api::Schema& schema = *api::find_schema("metrics/v1beta1.NodeMetrics");
  for (const char* window : {"1.001s", "10000h0m0.000000001s"})
    CHECK(api::decode_message(schema, api::encode_message(schema, {{"window", window}}))->at("window") == window);
}

TEST_CASE("property: an object of any kind is stored the same, whether it arrives as protobuf or as JSON") {
  for_each_seed(5, [](Random& random) {
    for (const api::Resource& resource : std::span(api::kResources, api::kResourceCount)) {
      INFO(resource.api_version(), " ", std::string(resource.kind));
      Json sent = RandomObjects(random).object(*resource.schema, 5);
      sent["apiVersion"] = resource.api_version();
      sent["kind"] = resource.kind;
      const auto bytes = api::to_protobuf(sent);
      REQUIRE(bytes);
      const auto received = api::from_protobuf(*bytes);
      REQUIRE(received);
      REQUIRE(first_lost_value(sent, *received) == "");
      REQUIRE(Json::diff(as_stored(resource, sent), as_stored(resource, *received)) == Json::array());
    }
  });
}

TEST_CASE("property: a list of any kind encodes the same whole and item by item") {
  for_each_seed(2, [](Random& random) {
    for (const api::Resource& resource : std::span(api::kResources, api::kResourceCount)) {
      if (!resource.allows(api::Verb::kList)) continue;
      INFO(resource.api_version(), " ", std::string(resource.list_kind));
      RandomObjects objects(random);
      const Json items = Json::array({objects.object(*resource.schema, 3), objects.object(*resource.schema, 3)});
      Json list = {
          {"apiVersion", resource.api_version()}, {"kind", resource.list_kind}, {"metadata", {{"continue", "next"}}}};
      const auto parts = api::ProtobufList::of(list);
      REQUIRE(parts);
      const std::string body = parts->item(json::dump(items[0])) + parts->item(json::dump(items[1]));
      list["items"] = items;
      const auto whole = api::to_protobuf(list);
      REQUIRE(whole);
      REQUIRE(base64_encode(parts->head(body.size()) + body + parts->tail()) == base64_encode(*whole));
      const auto received = api::from_protobuf(*whole);
      REQUIRE(received);
      REQUIRE(first_lost_value(list, *received) == "");
    }
  });
}

}  // namespace
}  // namespace skerry::test_support
