#include <cmath>

#include "kube/api/protobuf.h"
#include "kube/api/quantity.h"
#include "kube/api/wire.h"
#include "lib/base/clock.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/json/extent.h"

namespace skerry::api {
namespace {

constexpr int kMaxMessages = 100;

Error bad_message(std::string why) { return {Reason::kBadRequest, "protobuf: " + std::move(why)}; }

bool has_only_utf8(const Json& value) {
  const auto is_utf8 = [](const std::string& text) { return find_invalid_utf8(text) == std::string_view::npos; };
  if (value.is_string()) return is_utf8(value.get_ref<const std::string&>());
  if (!value.is_structured()) return true;
  for (auto child = value.begin(); child != value.end(); ++child)
    if ((value.is_object() && !is_utf8(child.key())) || !has_only_utf8(*child)) return false;
  return true;
}

// How far down a message stands, and how many values all may still become. Both count through embedded objects, whose
// envelopes begin messages of their own.
struct Bounds {
  int depth = 0;
  size_t* values_left = nullptr;
  Bounds deeper() const { return {depth + 1, values_left}; }
  Status spend(size_t values = 1) const {
    if (*values_left < values) return json::too_many_values(json::kMaxBodyValues);
    *values_left -= values;
    return {};
  }
};

// Go's text for a duration.
std::string duration_text(int64_t nanos) {
  if (nanos == 0) return "0s";
  std::string text = nanos < 0 ? "-" : "";
  auto n = static_cast<uint64_t>(nanos < 0 ? -(nanos + 1) : nanos) + (nanos < 0 ? 1 : 0);
  auto with_fraction = [](uint64_t value, uint64_t unit) {
    std::string t = std::to_string(value / unit);
    if (uint64_t rest = value % unit; rest != 0) {
      std::string f = std::to_string(unit + rest).substr(1);
      while (f.back() == '0') f.pop_back();
      t += "." + f;
    }
    return t;
  };
  if (n < 1000) return text + std::to_string(n) + "ns";
  if (n < 1000000) return text + with_fraction(n, 1000) + "\u00b5s";
  if (n < 1000000000) return text + with_fraction(n, 1000000) + "ms";
  uint64_t s = n / 1000000000;
  if (s >= 3600) text += std::to_string(s / 3600) + "h";
  if (s >= 60) text += std::to_string(s / 60 % 60) + "m";
  return text + with_fraction(n - s / 60 * 60 * 1000000000, 1000000000) + "s";
}

struct Number {
  int64_t first = 0, second = 0;
  std::string_view text;
  bool has_first = false;
  bool ok = true;
};

// Small messages: field 1 and 2 as numbers, the last byte string.
Number read_small(std::string_view bytes) {
  Number n;
  wire::Reader r(bytes);
  while (r.next()) {
    if (r.type == wire::kVarint && r.number == 1) n.first = static_cast<int64_t>(r.value), n.has_first = true;
    else if (r.type == wire::kVarint && r.number == 2) n.second = static_cast<int64_t>(r.value);
    else if (r.type == wire::kBytes) n.text = r.bytes;
  }
  n.ok = r.ok();
  return n;
}

Result<Json> decode_type(const Schema& schema, std::string_view bytes, Bounds at);
Result<Json> decode_envelope(std::string_view bytes, Bounds at);

Result<Json> decode_json(std::string_view text, Bounds at) {
  TRY(at.spend(json::extent_of_text(text).values));
  return json::parse_json(text);
}

Result<Json> decode_raw(std::string_view bytes, Bounds at) {
  Number n = read_small(bytes);
  if (!n.ok) return bad_message("malformed embedded object");
  if (n.text.empty()) return Json();
  return n.text.starts_with(wire::kEnvelope) ? decode_envelope(n.text, at.deeper()) : decode_json(n.text, at);
}

Result<Json> decode_any(std::string_view field, std::string_view bytes, Bounds at) {
  const Schema* schema = find_schema("apiextensions/v1.JSONSchemaProps");
  wire::Reader r(bytes);
  if (field == "additionalProperties" || field == "additionalItems") {
    Json value = false;
    while (r.next()) {
      if (r.number == 1 && r.type == wire::kVarint && !value.is_object()) value = r.value != 0;
      if (r.number == 2 && r.type == wire::kBytes) value = TRY(decode_type(*schema, r.bytes, at.deeper()));
    }
    return r.ok() ? Result<Json>(std::move(value)) : bad_message("malformed schema");
  }
  if (field == "items" || field == "dependencies") {
    Json value;
    while (r.next()) {
      if (r.type != wire::kBytes) continue;
      TRY(at.spend());
      if (r.number == 1) value = TRY(decode_type(*schema, r.bytes, at.deeper()));
      else if (r.number == 2 && !value.is_object())
        value.push_back(field == "items" ? TRY(decode_type(*schema, r.bytes, at.deeper())) : Json(r.bytes));
    }
    return r.ok() ? Result<Json>(std::move(value)) : bad_message("malformed schema");
  }
  return decode_raw(bytes, at);
}

Result<Json> time_value(std::string_view bytes, int digits) {
  Number n = read_small(bytes);
  if (!n.ok) return bad_message("malformed time");
  if (!n.has_first && n.second == 0) return Json();
  if (n.first < -62135596800 || n.first > 253402300799) return bad_message("a time is out of range");
  if (n.second < 0 || n.second > 999'999'999) return bad_message("a time is out of range");
  return Json(format_rfc3339(CivilTime{n.first, static_cast<int32_t>(n.second)}, digits));
}

// Is it written as a varint?
bool is_varint(const Schema& schema) {
  return schema.kind == ValueKind::kInt32 || schema.kind == ValueKind::kInt64 || schema.kind == ValueKind::kBool;
}

// One value of a field. `schema`: the field's, or of what it holds.
Result<Json> value_of(const Field& field, const Schema& schema, const wire::Reader& r, Bounds at) {
  wire::Type want = is_varint(schema)                   ? wire::kVarint
                    : schema.kind == ValueKind::kDouble ? wire::kFixed64
                                                        : wire::kBytes;
  if (r.type != want) return bad_message("field " + std::string(field.name) + " has the wrong wire type");
  if (schema.kind != ValueKind::kObject) TRY(at.spend());
  switch (schema.kind) {
    case ValueKind::kObject:
      return decode_type(schema, r.bytes, at.deeper());
    case ValueKind::kString:
      return Json(r.bytes);
    case ValueKind::kInt32:
      return Json(static_cast<int64_t>(static_cast<int32_t>(r.value)));
    case ValueKind::kInt64:
      return Json(static_cast<int64_t>(r.value));
    case ValueKind::kBool:
      return Json(r.value != 0);
    case ValueKind::kDouble: {
      double d = 0;
      std::memcpy(&d, r.bytes.data(), 8);
      if (std::isfinite(d) && d == std::floor(d) && std::abs(d) < 9e15) return Json(static_cast<int64_t>(d));
      return Json(d);
    }
    case ValueKind::kBytes:
      return Json(base64_encode(r.bytes));
    case ValueKind::kQuantity: {
      Number n = read_small(r.bytes);
      if (!n.ok) return bad_message("malformed quantity");
      return Json(n.text.empty() ? std::string_view("0") : n.text);
    }
    case ValueKind::kIntOrString: {
      Number n = read_small(r.bytes);
      if (!n.ok) return bad_message("malformed IntOrString");
      return n.first == 1 ? Json(n.text) : Json(static_cast<int64_t>(static_cast<int32_t>(n.second)));
    }
    case ValueKind::kTime:
      return time_value(r.bytes, 0);
    case ValueKind::kMicroTime:
      return time_value(r.bytes, 6);
    case ValueKind::kDuration: {
      Number n = read_small(r.bytes);
      if (!n.ok) return bad_message("malformed duration");
      return Json(duration_text(n.first));
    }
    case ValueKind::kRaw:
    case ValueKind::kFields:
      return decode_raw(r.bytes, at);
    case ValueKind::kAny:
      return decode_any(field.name, r.bytes, at);
    case ValueKind::kList:
    case ValueKind::kMap:
      break;
  }
  return Json();
}

// Numbers in one run instead of one tag each.
Status unpack(const Field& field, std::string_view bytes, Json& list, Bounds at) {
  while (!bytes.empty()) {
    wire::Reader one("");
    one.type = wire::kVarint;
    if (!wire::Reader::read_varint(bytes, one.value)) return bad_message("malformed packed list");
    list.push_back(TRY(value_of(field, *field.schema->items, one, at)));
  }
  return {};
}

// Lists that are a message of their own.
Status decode_items(const Field& field, const Schema& items, std::string_view bytes, Json& list, Bounds at) {
  wire::Reader r(bytes);
  while (r.next())
    if (r.number == 1) list.push_back(TRY(value_of(field, items, r, at)));
  return r.ok() ? Status() : bad_message("malformed list");
}

// Go's zero value of what it cannot tell from absence.
bool is_zero(const Field& field, const Json& value) {
  if (value.is_null()) return true;
  if (field.always || field.pointer) return false;
  const ValueKind kind = field.schema->kind;
  if (value.is_string())
    return (kind == ValueKind::kString || kind == ValueKind::kBytes) && value.get_ref<const std::string&>().empty();
  if (kind == ValueKind::kIntOrString) return false;
  return value == false || (value.is_number() && value == 0);
}

Result<Json> decode_entry(const Field& field, std::string_view bytes, std::string& key, Bounds at) {
  const Schema& items = *field.schema->items;
  const bool lists = items.kind == ValueKind::kList;
  wire::Reader r(bytes);
  Json value = lists ? Json::array() : items.kind == ValueKind::kObject ? Json::object() : Json("");
  while (r.next()) {
    if (r.number == 1 && r.type == wire::kBytes) key = r.bytes;
    else if (r.number == 2 && !lists) value = TRY(value_of(field, items, r, at));
    else if (r.number == 2 && r.type == wire::kBytes) TRY(decode_items(field, *items.items, r.bytes, value, at));
  }
  if (!r.ok()) return bad_message("malformed map entry");
  return value;
}

Status decode_field(const Schema& owner, const Field& field, const wire::Reader& r, Json& object, Bounds at) {
  const std::string name(field.name);
  const Schema& schema = *field.schema;
  if (field.inlined) {
    if (r.type != wire::kBytes) return bad_message("an inlined message has the wrong wire type");
    object.update(TRY(decode_type(schema, r.bytes, at.deeper())));
  } else if (schema.kind == ValueKind::kList) {
    Json& list = object[name];
    if (owner.name == "meta/v1.APIResource" && field.name == "verbs" && r.type == wire::kBytes)
      return decode_items(field, *schema.items, r.bytes, list, at);
    if (is_varint(*schema.items) && r.type == wire::kBytes) return unpack(field, r.bytes, list, at);
    list.push_back(TRY(value_of(field, *schema.items, r, at)));
  } else if (schema.kind == ValueKind::kMap) {
    if (r.type != wire::kBytes) return bad_message("field " + name + " has the wrong wire type");
    std::string key;
    Json value = TRY(decode_entry(field, r.bytes, key, at));
    object[name][key] = std::move(value);
  } else {
    Json value = TRY(value_of(field, schema, r, at));
    if (!is_zero(field, value)) object[name] = std::move(value);
  }
  return {};
}

Result<Json> decode_type(const Schema& schema, std::string_view bytes, Bounds at) {
  if (at.depth > kMaxMessages) return bad_message("the message is nested too deeply");
  TRY(at.spend());
  Json object = Json::object();
  wire::Reader r(bytes);
  while (r.next())
    for (const Field& field : schema.fields)
      if (field.number == r.number && field.number != 0) {
        TRY(decode_field(schema, field, r, object, at));
        break;
      }
  if (!r.ok()) return bad_message("malformed " + std::string(schema.short_name()));
  return object;
}

Result<Json> decode_envelope(std::string_view bytes, Bounds at) {
  if (!bytes.starts_with(wire::kEnvelope)) return bad_message("the body lacks the \"k8s\" prefix");
  wire::Reader unknown(bytes.substr(wire::kEnvelope.size()));
  std::string_view type_meta, raw, content_type;
  while (unknown.next()) {
    if (unknown.type != wire::kBytes) continue;
    if (unknown.number == 1) type_meta = unknown.bytes;
    else if (unknown.number == 2) raw = unknown.bytes;
    else if (unknown.number == 3 && !unknown.bytes.empty()) return bad_message("content encodings are not supported");
    else if (unknown.number == 4) content_type = unknown.bytes;
  }
  wire::Reader meta(type_meta);
  std::string api_version, kind;
  while (meta.next()) {
    if (meta.type != wire::kBytes) continue;
    if (meta.number == 1) api_version = meta.bytes;
    if (meta.number == 2) kind = meta.bytes;
  }
  if (!unknown.ok() || !meta.ok()) return bad_message("malformed envelope");
  if (content_type == "application/json") return decode_json(raw, at);
  const Schema* schema = schema_of_kind(api_version, kind);
  if (schema == nullptr)
    return bad_message("no kind \"" + kind + "\" is registered for version \"" + api_version + "\"");
  Json object = TRY(decode_type(*schema, raw, at));
  object["apiVersion"] = api_version;
  object["kind"] = kind;
  return object;
}

}  // namespace

Result<Json> decode_message(const Schema& schema, std::string_view bytes) {
  size_t values_left = json::kMaxBodyValues;
  return decode_type(schema, bytes, {0, &values_left});
}

Result<Json> from_protobuf(std::string_view bytes) {
  size_t values_left = json::kMaxBodyValues;
  Json object = TRY(decode_envelope(bytes, {0, &values_left}));
  // JSON from here on: what could not be read back, being too deep or no UTF-8, must not travel further.
  if (json::extent_of(object).depth > json::kMaxDepth) return bad_message("the object is nested too deeply");
  if (!has_only_utf8(object)) return bad_message("a string is not valid UTF-8");
  return object;
}

}  // namespace skerry::api
