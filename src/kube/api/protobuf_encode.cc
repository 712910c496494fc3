#include "kube/api/protobuf.h"
#include "kube/api/quantity.h"
#include "kube/api/wire.h"
#include "lib/base/clock.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

const Json kNothing;

std::string_view text_of(const Json& value) {
  return value.is_string() ? std::string_view(value.get_ref<const std::string&>()) : std::string_view();
}

int64_t number(const Json& value) {
  return value.is_number() ? value.get<int64_t>() : value.is_boolean() && value.get<bool>() ? 1 : 0;
}

std::string timestamp(const Json& value, bool micro) {
  auto time = value.is_string() ? parse_rfc3339_civil(text_of(value)) : std::nullopt;
  std::string out;
  if (!time) return out;  // the zero time is an empty message
  wire::put_int(out, 1, time->unix_seconds);
  wire::put_int(out, 2, micro ? time->nanos / 1000 * 1000 : 0);
  return out;
}

std::string raw_message(const Json& value) {
  std::string out;
  if (!value.is_null()) wire::put_bytes(out, 1, json::dump(value));
  return out;
}

// The four shapes "any JSON" takes in a CustomResourceDefinition's schema.
std::string any_message(std::string_view field, const Json& value) {
  const Schema* schema = find_schema("apiextensions/v1.JSONSchemaProps");
  std::string out;
  if (field == "additionalProperties" || field == "additionalItems") {
    wire::put_int(out, 1, value.is_object() ? 1 : number(value));
    if (value.is_object()) wire::put_bytes(out, 2, encode_message(*schema, value));
  } else if (field == "items" || field == "dependencies") {
    if (value.is_object()) wire::put_bytes(out, 1, encode_message(*schema, value));
    for (const auto& v : json::array_or_empty(value))
      wire::put_bytes(out, 2, field == "items" ? encode_message(*schema, v) : std::string(text_of(v)));
  } else {
    return raw_message(value);
  }
  return out;
}

// The bytes of a value whose wire type is kBytes. `schema`: of the field, or of what it holds.
std::string payload(const Field& field, const Schema& schema, const Json& value) {
  switch (schema.kind) {
    case ValueKind::kObject:
      return encode_message(schema, value);
    case ValueKind::kString:
      return std::string(text_of(value));
    case ValueKind::kBytes:
      return base64_decode(text_of(value)).value_or("");
    case ValueKind::kQuantity: {
      std::string out;
      wire::put_bytes(out, 1, value.is_string() ? std::string(text_of(value)) : Quantity::from_json(value).to_string());
      return out;
    }
    case ValueKind::kIntOrString: {
      std::string out;
      wire::put_int(out, 1, value.is_string() ? 1 : 0);
      wire::put_int(out, 2, number(value));
      wire::put_bytes(out, 3, text_of(value));
      return out;
    }
    case ValueKind::kTime:
      return timestamp(value, false);
    case ValueKind::kMicroTime:
      return timestamp(value, true);
    case ValueKind::kDuration: {
      std::string out;
      wire::put_int(out, 1, parse_duration(text_of(value)).value_or(std::chrono::nanoseconds(0)).count());
      return out;
    }
    case ValueKind::kRaw:
    case ValueKind::kFields:
      return raw_message(value);
    case ValueKind::kAny:
      return any_message(field.name, value);
    default:
      return "";
  }
}

void put_value(std::string& out, const Field& field, const Schema& schema, uint32_t number_in_message,
               const Json& value) {
  switch (schema.kind) {
    case ValueKind::kInt32:
    case ValueKind::kInt64:
    case ValueKind::kBool:
      wire::put_int(out, number_in_message, number(value));
      break;
    case ValueKind::kDouble:
      wire::put_double(out, number_in_message, value.is_number() ? value.get<double>() : 0);
      break;
    default:
      wire::put_bytes(out, number_in_message, payload(field, schema, value));
  }
}

// Lists that are a message of their own (metav1.Verbs).
bool is_list_message(const Schema& owner, const Field& field) {
  return owner.name == "meta/v1.APIResource" && field.name == "verbs";
}

void put_list(std::string& out, const Field& field, const Schema& items, uint32_t number_in_message, const Json& list) {
  for (const auto& element : json::array_or_empty(list)) put_value(out, field, items, number_in_message, element);
}

void put_field(std::string& out, const Schema& owner, const Field& field, const Json& value) {
  const Schema& schema = *field.schema;
  if (schema.kind == ValueKind::kList) {
    if (!is_list_message(owner, field)) return put_list(out, field, *schema.items, field.number, value);
    std::string items;
    put_list(items, field, *schema.items, 1, value);
    wire::put_bytes(out, field.number, items);
  } else if (schema.kind == ValueKind::kMap) {
    for (const auto& [key, element] : json::object_or_empty(value).items()) {
      std::string entry, items;
      wire::put_bytes(entry, 1, key);
      if (schema.items->kind == ValueKind::kList) {  // a message of its own
        put_list(items, field, *schema.items->items, 1, element);
        wire::put_bytes(entry, 2, items);
      } else {
        put_value(entry, field, *schema.items, 2, element);
      }
      wire::put_bytes(out, field.number, entry);
    }
  } else {
    // Go cannot leave out what is no pointer; byte strings are left out if nil.
    if (value.is_null() && (field.pointer || schema.kind == ValueKind::kBytes || schema.kind == ValueKind::kAny))
      return;
    put_value(out, field, schema, field.number, value);
  }
}

}  // namespace

std::string encode_message(const Schema& schema, const Json& object) {
  std::string out;
  for (const Field& field : schema.fields) {  // in the order of their numbers
    if (field.number == 0) continue;
    if (field.inlined) {
      wire::put_bytes(out, field.number, encode_message(*field.schema, object));
      continue;
    }
    put_field(out, schema, field, json::find(object, field.name));
  }
  return out;
}

}  // namespace skerry::api
