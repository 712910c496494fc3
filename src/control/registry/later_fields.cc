#include "control/registry/later_fields.h"

#include <algorithm>

namespace skerry::registry {
namespace {

using api::ValueKind;

// Null: it is not known.
const api::Schema* schema_of_member(const api::Schema& schema, const std::string& name) {
  static const api::Schema kAnything;
  if (schema.kind == ValueKind::kMap) return schema.items;
  if (const api::Field* field = schema.find(name)) return field->schema;
  return name == "apiVersion" || name == "kind" ? &kAnything : nullptr;
}

bool has_members(const api::Schema& schema, const Json& value) {
  return value.is_object() && (schema.kind == ValueKind::kObject || schema.kind == ValueKind::kMap);
}

bool is_same_element(const api::Schema& list, const Json& known, const Json& now) {
  const auto agrees = [&](std::string_view key) { return json::find(known, key) == json::find(now, key); };
  if (!list.list_keys().empty()) return std::ranges::all_of(list.list_keys(), agrees);
  return list.merge_key().empty() ? known == now : agrees(list.merge_key());
}

}  // namespace

bool take_later_fields(const api::Schema& schema, Json& object) {
  bool taken = false;
  if (schema.kind == ValueKind::kList && object.is_array())
    for (Json& element : object) taken |= take_later_fields(*schema.items, element);
  if (!has_members(schema, object)) return taken;
  for (auto it = object.begin(); it != object.end();) {
    const api::Schema* member = schema_of_member(schema, it.key());
    taken |= member == nullptr || take_later_fields(*member, *it);
    it = member == nullptr ? object.erase(it) : std::next(it);
  }
  return taken;
}

void put_back_later_fields(const api::Schema& schema, const Json& whole, Json& object) {
  if (schema.kind == ValueKind::kList && whole.is_array() && object.is_array())
    for (const Json& element : whole) {
      Json known = element;
      if (!take_later_fields(*schema.items, known)) continue;
      const auto now = std::find_if(object.begin(), object.end(),
                                    [&](const Json& one) { return is_same_element(schema, known, one); });
      if (now != object.end()) put_back_later_fields(*schema.items, element, *now);
    }
  if (!has_members(schema, whole) || !object.is_object()) return;
  for (auto it = whole.begin(); it != whole.end(); ++it) {
    const api::Schema* member = schema_of_member(schema, it.key());
    if (member == nullptr) object[it.key()] = *it;
    else if (const auto now = object.find(it.key()); now != object.end()) put_back_later_fields(*member, *it, *now);
  }
}

}  // namespace skerry::registry
