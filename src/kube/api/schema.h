// Schema: what one value of the API may be: its kind, an object's fields, what a list or map holds, and what else is
// asked of it.
//
// Schemas of built-in kinds are constant data generated from embedded/api: nothing is parsed at start, nothing lies on
// the heap. Those of custom kinds are built at run time (schema_builder.h) and live as long as someone holds their
// root. Both are read by the same algorithms: decode.h, schema_defaults.h, schema_validation.h, strategic_merge.h,
// openapi.h, protobuf.h (built-in kinds only).
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace skerry {
class Regex;
}

namespace skerry::api {

struct Schema;

enum class ValueKind : uint8_t {
  kObject,  // with fields
  kList,
  kMap,  // from strings
  kString,
  kInt32,
  kInt64,
  kBool,
  kDouble,
  kBytes,  // base64 in JSON
  kQuantity,
  kIntOrString,
  kTime,       // RFC 3339, seconds
  kMicroTime,  // RFC 3339, microseconds
  kDuration,   // "1h2m0s"
  kRaw,        // runtime.RawExtension: any object
  kFields,     // FieldsV1: any object
  kAny,        // any JSON
};

enum class ListType : uint8_t { kNone, kAtomic, kSet, kMap };

// Patch strategies of strategic merge; bits.
enum PatchStrategy : uint8_t { kPatchReplace = 0, kPatchMerge = 1, kPatchRetainKeys = 2 };

struct Field {
  std::string_view name;  // JSON name; empty for inlined structs
  const Schema* schema;   // never null
  uint16_t number;        // protobuf field number; 0: not in protobuf
  uint8_t patch;          // PatchStrategy bits
  bool inlined : 1;       // its fields stand in the parent's JSON object (in protobuf it is a message of its own)
  bool pointer : 1;       // absent differs from zero
  bool always : 1;        // written even if zero (no omitempty)
  bool required : 1;      // as OpenAPI tells it; custom objects without it are refused
};

// What a rule says of the value, by the word that OpenAPI has for it. Behind each: which member of Rule it uses.
enum class Keyword : uint8_t {
  kMergeKey,          // texts: one; strategic merge of a list of objects
  kListKeys,          // texts
  kEnum,              // texts: JSON
  kDefault,           // texts: one, JSON
  kFormat,            // texts: one
  kPattern,           // texts: one; regex
  kMinimum,           // number; the others, too
  kExclusiveMinimum,  // minimum with exclusiveMinimum: true
  kMaximum,
  kExclusiveMaximum,
  kMultipleOf,
  kMinLength,
  kMaxLength,
  kMinItems,
  kMaxItems,
  kMinProperties,
  kMaxProperties,
  kRequired,  // texts: names that are required and stand in no property
  kAllOf,     // schemas; the others, too
  kAnyOf,
  kOneOf,
  kNot,          // one
  kMetadata,     // one: what the root of a custom kind asks of the object's name
  kValidations,  // texts: one, JSON: rules in CEL, for OpenAPI to tell; CustomKind::rules asks them
};

struct Rule {
  Keyword keyword;
  double number = 0;
  std::span<const std::string_view> texts = {};
  std::span<const Schema> schemas = {};
  const Regex* regex = nullptr;

  std::string_view text() const { return texts.empty() ? std::string_view() : texts[0]; }
};

struct Schema {
  ValueKind kind = ValueKind::kAny;
  ListType list_type = ListType::kNone;
  bool atomic : 1 = false;  // an object or map: x-kubernetes-map-type: atomic
  // Of a custom kind: a value of another type is not refused by decoding, but by validation.
  bool custom : 1 = false;
  bool nullable : 1 = false;
  bool keeps_unknown : 1 = false;      // x-kubernetes-preserve-unknown-fields
  bool embedded : 1 = false;           // x-kubernetes-embedded-resource
  std::string_view name = {};          // of built-in objects: "core/v1.Pod"
  std::span<const Field> fields = {};  // of an object. Built-in ones: by protobuf number; custom ones: by name
  const Schema* items = nullptr;       // of a list's elements or a map's values, else null
  std::span<const Rule> rules = {};    // few values have any

  // The field with that JSON name, also from inlined structs; null if there is none.
  const Field* find(std::string_view json_name) const;
  // The object this is or a list of which this is; else null.
  const Schema* object() const;
  const Rule* rule(Keyword keyword) const;  // null if there is none
  std::string_view merge_key() const;       // "" if there is none
  std::span<const std::string_view> list_keys() const;

  // "Pod".
  std::string_view short_name() const { return name.substr(name.rfind('.') + 1); }
  // "io.k8s.api.core.v1.Pod".
  std::string openapi_name() const;
};

// The root of a schema: built-in ones are owned by nobody.
using SchemaPtr = std::shared_ptr<const Schema>;

// A built-in object by name ("core/v1.PodSpec"), or null.
const Schema* find_schema(std::string_view name);
std::span<const Schema> all_schemas();

}  // namespace skerry::api
