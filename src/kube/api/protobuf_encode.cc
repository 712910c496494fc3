// Encodes JSON text as protobuf, byte for byte as Kubernetes does, without building a tree.
#include <array>
#include <memory_resource>
#include <vector>

#include "kube/api/protobuf.h"
#include "kube/api/quantity.h"
#include "kube/api/wire.h"
#include "lib/base/clock.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

using json::TextChildren;
using json::TextValue;

class MessageEncoder {
 public:
  explicit MessageEncoder(std::string& out) : out_(out) { members_.reserve(kUsualMembers); }

  void put_message(const Schema& schema, const TextValue& object) {
    Members own{.first = members_.size()};
    for (TextChildren child(object); object.is_object() && child.next();) {
      const std::string_view key = child.key.string(buffer_);
      // No field's name needs an escape.
      if (key.empty() || key.data() == buffer_.data()) continue;
      members_.push_back({key, child.value});
      own.filter |= filter_bit(key);
    }
    put_fields(schema, own);
    members_.resize(own.first);
  }

 private:
  static constexpr size_t kUsualMembers = 48;
  struct Member {
    std::string_view key;
    TextValue value;
  };
  // Of the innermost object. Most fields are absent, and the filter tells that without a search.
  struct Members {
    size_t first = 0;
    uint64_t filter = 0;
  };

  static uint64_t filter_bit(std::string_view key) {
    return uint64_t{1} << (key.size() * 5 + static_cast<unsigned char>(key.front())) % 64;
  }

  const TextValue* find(const Members& members, std::string_view key) const {
    if ((members.filter & filter_bit(key)) == 0) return nullptr;
    for (const Member& member : std::span(members_).subspan(members.first))
      if (member.key == key) return &member.value;
    return nullptr;
  }

  template <class Write>
  void put_nested(uint32_t number, Write write) {
    wire::put_nested(out_, number, write);
  }

  void put_fields(const Schema& schema, const Members& members) {
    for (const Field& field : schema.fields) {  // They are in the order of their numbers.
      if (field.number == 0) continue;
      if (field.inlined) put_nested(field.number, [&] { put_fields(*field.schema, members); });
      else if (const TextValue* value = find(members, field.name)) put_field(schema, field, *value);
      else if (!field.pointer) put_field(schema, field, {});
    }
  }

  // `value` is a copy, because members_ can grow.
  void put_field(const Schema& owner, const Field& field, TextValue value) {
    const Schema& schema = *field.schema;
    if (schema.kind == ValueKind::kList) {
      const bool is_message = field.name == "verbs" && owner.name == "meta/v1.APIResource";
      if (is_message) put_value(field, schema, field.number, value);
      else if (value.is_array()) put_elements(field, *schema.items, field.number, value);
    } else if (schema.kind == ValueKind::kMap) {
      if (value.is_object()) put_entries(field, value);
    } else if (!value.is_null() ||
               !(field.pointer || schema.kind == ValueKind::kBytes || schema.kind == ValueKind::kAny)) {
      // Go leaves out only what can be nil.
      put_value(field, schema, field.number, value);
    }
  }

  void put_elements(const Field& field, const Schema& items, uint32_t number, const TextValue& list) {
    for (TextChildren child(list); list.is_array() && child.next();) put_value(field, items, number, child.value);
  }

  void put_entries(const Field& field, const TextValue& map) {
    for (TextChildren entry(map); entry.next();)
      put_nested(field.number, [&] {
        put_string(1, entry.key);
        put_value(field, *field.schema->items, 2, entry.value);
      });
  }

  void put_string(uint32_t number, const TextValue& value) { wire::put_bytes(out_, number, value.string(buffer_)); }
  void put_number(uint32_t number, const TextValue& value) {
    wire::put_int(out_, number, value.boolean() ? 1 : value.integer());
  }

  // `schema` is that of the field, or of what the field holds.
  void put_value(const Field& field, const Schema& schema, uint32_t number, const TextValue& value) {
    switch (schema.kind) {
      case ValueKind::kString:
        return put_string(number, value);
      case ValueKind::kInt32:
      case ValueKind::kInt64:
      case ValueKind::kBool:
        return put_number(number, value);
      case ValueKind::kDouble: {
        const Json parsed = value.to_json();
        return wire::put_double(out_, number, parsed.is_number() ? parsed.get<double>() : 0);
      }
      case ValueKind::kBytes:
        return wire::put_bytes(out_, number, base64_decode(value.string(buffer_)).value_or(""));
      default:
        return put_nested(number, [&] { put_as_message(field, schema, value); });
    }
  }

  void put_as_message(const Field& field, const Schema& schema, const TextValue& value) {
    switch (schema.kind) {
      case ValueKind::kObject:
        return put_message(schema, value);
      case ValueKind::kList:
        return put_elements(field, *schema.items, 1, value);
      case ValueKind::kQuantity:
        if (value.is_string()) return put_string(1, value);
        return wire::put_bytes(out_, 1, Quantity::from_json(value.to_json()).to_string());
      case ValueKind::kIntOrString:
        wire::put_int(out_, 1, value.is_string() ? 1 : 0);
        put_number(2, value);
        return put_string(3, value);
      case ValueKind::kTime:
      case ValueKind::kMicroTime:
        return put_time(value, schema.kind == ValueKind::kMicroTime);
      case ValueKind::kDuration:
        return wire::put_int(out_, 1,
                             parse_exact_duration(value.string(buffer_)).value_or(std::chrono::nanoseconds(0)).count());
      case ValueKind::kRaw:
      case ValueKind::kFields:
        return put_raw(value);
      case ValueKind::kAny:
        return put_any(field, value);
      default:
        return;
    }
  }

  // The zero time is an empty message.
  void put_time(const TextValue& value, bool has_microseconds) {
    const auto time = parse_rfc3339_civil(value.string(buffer_));
    if (!time) return;
    wire::put_int(out_, 1, time->unix_seconds);
    wire::put_int(out_, 2, has_microseconds ? time->nanos / 1000 * 1000 : 0);
  }

  void put_raw(const TextValue& value) {
    if (!value.is_null()) wire::put_bytes(out_, 1, value.text());
  }

  // The four shapes that "any JSON" takes in a CRD's schema.
  void put_any(const Field& field, const TextValue& value) {
    const Schema& properties = *find_schema("apiextensions/v1.JSONSchemaProps");
    if (field.name == "additionalProperties" || field.name == "additionalItems") {
      if (!value.is_object()) return put_number(1, value);
      wire::put_int(out_, 1, 1);
      put_value(field, properties, 2, value);
    } else if (field.name == "items" || field.name == "dependencies") {
      if (value.is_object()) put_value(field, properties, 1, value);
      put_elements(field, field.name == "items" ? properties : Schema{.kind = ValueKind::kString}, 2, value);
    } else {
      put_raw(value);
    }
  }

  std::string& out_;
  std::string buffer_;  // For one string with escapes.
  alignas(Member) std::array<std::byte, kUsualMembers * sizeof(Member)> stack_;
  std::pmr::monotonic_buffer_resource memory_{stack_.data(), stack_.size()};
  std::pmr::vector<Member> members_{&memory_};  // Of all objects that are being encoded, the outermost first.
};

}  // namespace

void append_message(std::string& out, const Schema& schema, const TextValue& object) {
  MessageEncoder(out).put_message(schema, object);
}

std::string encode_message(const Schema& schema, const Json& object) {
  const std::string text = json::dump(object);
  const json::TextIndex index(text);
  std::string out;
  append_message(out, schema, index.root());
  return out;
}

}  // namespace skerry::api
