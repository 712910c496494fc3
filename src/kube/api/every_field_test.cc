// Round trips of objects that are generated from the API tables with every field set.
#include <doctest/doctest.h>

#include <algorithm>

#include "kube/api/catalog.h"
#include "kube/api/decode.h"
#include "kube/api/protobuf.h"
#include "kube/api/transcode.h"
#include "lib/base/clock.h"
#include "lib/base/strings.h"

using namespace skerry;
using namespace skerry::api;

namespace {

// Gives each field a value of its own, so that a field that is lost or lands in another's place changes the object.
class FullObjectMaker {
 public:
  Json object(const Schema& schema) {
    // A type that contains itself, as a CRD's schema does, is filled at the outer level only.
    if (std::find(open_.begin(), open_.end(), &schema) != open_.end()) return {{"title", text("nested")}};
    open_.push_back(&schema);
    Json made = Json::object();
    for (const Field& field : schema.fields) {
      if (field.number == 0) continue;  // Protobuf does not carry it.
      if (field.inlined) made.update(object(*field.schema));
      else made[std::string(field.name)] = value(*field.schema, field.name);
    }
    open_.pop_back();
    return made;
  }

 private:
  std::string text(std::string_view name) { return std::string(name) + "-" + std::to_string(++count_); }

  Json value(const Schema& schema, std::string_view name) {
    const int64_t n = ++count_;
    switch (schema.kind) {
      case ValueKind::kObject:
        return object(schema);
      case ValueKind::kList: {
        Json list = Json::array({value(*schema.items, name)});
        if (schema.items->kind != ValueKind::kObject) list.push_back(value(*schema.items, name));
        return list;
      }
      case ValueKind::kMap:
        return {{"first", value(*schema.items, name)}, {"second", value(*schema.items, name)}};
      case ValueKind::kString:
        return text(name);
      case ValueKind::kInt32:
        return n % 2 == 0 ? n : -n;
      case ValueKind::kInt64:
        return (int64_t{1} << 40) + n;
      case ValueKind::kBool:
        return true;
      case ValueKind::kDouble:
        return static_cast<double>(n) + 0.25;
      case ValueKind::kBytes:
        return base64_encode(std::string("\0\xff", 2) + text(name));
      case ValueKind::kQuantity:
        return std::to_string(2 * n + 1) + "Mi";
      case ValueKind::kIntOrString:
        return n % 2 == 0 ? Json(n) : Json(text(name));
      case ValueKind::kTime:
        return format_rfc3339(CivilTime{1'800'000'000 + n, 0}, 0);
      case ValueKind::kMicroTime:
        return format_rfc3339(CivilTime{1'800'000'000 + n, 123'456'000}, 6);
      case ValueKind::kDuration:
        return std::to_string(n) + "h2m3.5s";
      case ValueKind::kFields:
        return {{"f:" + text(name), Json::object()}};
      case ValueKind::kRaw:
        return {{"apiVersion", "example.com/v1"}, {"kind", "Till"}, {"number", n}};
      case ValueKind::kAny:  // These are the fields of a CRD's schema that hold a schema or any JSON.
        return {{"title", text(name)}};
    }
    return {};
  }

  int64_t count_ = 0;
  std::vector<const Schema*> open_;
};

void check_full_object(const std::string& api_version, std::string_view kind) {
  CAPTURE(api_version);
  CAPTURE(kind);
  const Schema* schema = schema_of_kind(api_version, kind);
  REQUIRE(schema != nullptr);
  Json object = FullObjectMaker().object(*schema);
  REQUIRE(!object.empty());
  object["apiVersion"] = api_version;
  object["kind"] = kind;

  const auto bytes = to_protobuf(object);
  REQUIRE(bytes.has_value());
  CHECK(Json::diff(object, from_protobuf(*bytes).value_or(Json())) == Json::array());

  const std::string text = transcode(*bytes, Encoding::kProtobuf, Encoding::kJson).value_or("null");
  CHECK(Json::diff(object, Json::parse(text)) == Json::array());
  const std::string yaml = transcode(text, Encoding::kJson, Encoding::kYaml).value_or("");
  CHECK(hex_encode(transcode(yaml, Encoding::kYaml, Encoding::kProtobuf).value_or("")) == hex_encode(*bytes));

  std::vector<std::string> warnings;
  Json decoded = object;
  CHECK(decode(*schema, "v1", kind, decoded, FieldValidation::kStrict, warnings));
  CHECK(Json::diff(object, decoded) == Json::array());
}

}  // namespace

TEST_CASE("every field: each served kind and its list survive protobuf, JSON, YAML and strict decoding") {
  REQUIRE(Catalog::builtin().size() > 50);
  for (const Resource& resource : Catalog::builtin()) {
    check_full_object(resource.api_version(), resource.kind);
    if (resource.allows(Verb::kList)) check_full_object(resource.api_version(), resource.list_kind);
  }
}

TEST_CASE("every field: each type of the tables survives protobuf, also options, reviews and subresources") {
  REQUIRE(all_schemas().size() > 400);
  for (const Schema& schema : all_schemas()) {
    CAPTURE(schema.name);
    const Json object = FullObjectMaker().object(schema);
    const Json back = decode_message(schema, encode_message(schema, object)).value_or(Json());
    CHECK(Json::diff(object, back) == Json::array());
  }
}
