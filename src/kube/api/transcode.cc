#include "kube/api/transcode.h"

#include <utility>
#include <vector>

#include "kube/api/builtin.h"
#include "kube/api/protobuf.h"
#include "kube/api/wire.h"
#include "lib/json/yaml.h"

namespace skerry::api {
namespace {

constexpr std::string_view kWatchEvent = "meta/v1.WatchEvent";

// The one message that has an envelope and no kind.
bool is_watch_event(const Json& object) {
  return object.is_object() && !object.contains("kind") && object.contains("type") && object.contains("object");
}

const Schema* root_schema(const Json& object) {
  if (is_watch_event(object)) return find_schema(kWatchEvent);
  return schema_of_kind(json::str(object, "apiVersion"), json::str(object, "kind"));
}

struct OrderedMember {
  const std::string* name;
  const Json* value;
  const Schema* schema;  // null: not known
};

// A schema within a definition's schema may be one of several things; where it is an object it is one like its parent.
const Schema* schema_within(const Schema& owner, const Field& field) {
  const bool nested = owner.name == "apiextensions/v1.JSONSchemaProps" && field.schema->kind == ValueKind::kAny;
  for (std::string_view name : {"items", "additionalItems", "additionalProperties"})
    if (nested && field.name == name) return &owner;
  return field.schema;
}

void add_known(const Schema& schema, const Json& object, std::vector<OrderedMember>& out) {
  auto add = [&](const Field& field) {
    if (field.inlined) return add_known(*field.schema, object, out);
    if (auto found = object.find(field.name); found != object.end())
      out.push_back({&found.key(), &*found, schema_within(schema, field)});
  };
  for (size_t i = 0; i < kWrittenOrderCount; ++i) {
    if (kWrittenOrders[i].schema != &schema) continue;
    for (uint8_t position : kWrittenOrders[i].fields) add(schema.fields[position]);
    return;
  }
  for (const Field& field : schema.fields) add(field);
}

std::vector<OrderedMember> members_of(const Schema* schema, const Json& object) {
  std::vector<OrderedMember> out;
  const bool known = schema != nullptr && schema->kind == ValueKind::kObject;
  if (known) add_known(*schema, object, out);
  const Schema* items = schema != nullptr && schema->kind == ValueKind::kMap ? schema->items : nullptr;
  for (auto member = object.begin(); member != object.end(); ++member)
    if (!known || schema->find(member.key()) == nullptr) out.push_back({&member.key(), &*member, items});
  return out;
}

// The depth is bounded by what parsing lets through.
void write_ordered(std::string& out, const Schema* schema, const Json& value, size_t indent) {
  const bool object = value.is_object();
  if ((!object && !value.is_array()) || value.empty()) {
    out += json::dump(value);
    return;
  }
  const std::string line = "\n" + std::string(indent + 2, ' ');
  bool first = true;
  auto begin = [&] {
    if (!std::exchange(first, false)) out += ',';
    out += line;
  };
  out += object ? '{' : '[';
  if (object) {
    for (const OrderedMember& member : members_of(schema, value)) {
      begin();
      out += json::dump(*member.name) + ": ";
      write_ordered(out, member.schema, *member.value, indent + 2);
    }
  } else {
    const Schema* items = schema != nullptr && schema->kind == ValueKind::kList ? schema->items : schema;
    for (const Json& element : value) {
      begin();
      write_ordered(out, items, element, indent + 2);
    }
  }
  out += "\n" + std::string(indent, ' ') + (object ? '}' : ']');
}

std::string in_envelope(const std::string& message) {
  std::string out(wire::kEnvelope), type;
  wire::put_bytes(type, 1, "");
  wire::put_bytes(type, 2, "");
  wire::put_bytes(out, 1, type);
  wire::put_bytes(out, 2, message);
  wire::put_bytes(out, 3, "");
  wire::put_bytes(out, 4, "");
  return out;
}

// What stands in an envelope that names no kind; nothing where it names one or is none.
std::optional<std::string_view> without_kind(std::string_view bytes) {
  if (!bytes.starts_with(wire::kEnvelope)) return std::nullopt;
  wire::Reader envelope(bytes.substr(wire::kEnvelope.size()));
  std::optional<std::string_view> message;
  while (envelope.next()) {
    if (envelope.type != wire::kBytes) continue;
    if (envelope.number == 2) message = envelope.bytes;
    if (envelope.number != 1) continue;
    wire::Reader type(envelope.bytes);
    while (type.next())
      if (type.type == wire::kBytes && !type.bytes.empty()) return std::nullopt;
  }
  return envelope.ok() ? message : std::nullopt;
}

Result<Json> parse_encoded(std::string_view text, Encoding from) {
  switch (from) {
    case Encoding::kJson:
      return json::parse_json(text);
    case Encoding::kYaml:
      return json::parse_yaml(text);
    case Encoding::kProtobuf:
      break;
  }
  if (auto message = without_kind(text)) return decode_message(*find_schema(kWatchEvent), *message);
  return from_protobuf(text);
}

}  // namespace

std::optional<Encoding> parse_encoding(std::string_view name) {
  if (name == "json") return Encoding::kJson;
  if (name == "yaml") return Encoding::kYaml;
  if (name == "protobuf") return Encoding::kProtobuf;
  return std::nullopt;
}

std::string ordered_json(const Json& object) {
  std::string out;
  write_ordered(out, root_schema(object), object, 0);
  return out;
}

Result<std::string> transcode(std::string_view text, Encoding from, Encoding to) {
  const Json object = TRY(parse_encoded(text, from));
  if (!object.is_object()) return Error(Reason::kBadRequest, "this is no object of the API");
  switch (to) {
    case Encoding::kJson:
      return ordered_json(object);
    case Encoding::kYaml:
      return json::dump_yaml(object);
    case Encoding::kProtobuf:
      break;
  }
  if (is_watch_event(object)) return in_envelope(encode_message(*find_schema(kWatchEvent), object));
  return to_protobuf(object);
}

}  // namespace skerry::api
