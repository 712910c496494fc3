#include "kube/api/apply/merge_type.h"

#include "kube/api/apply/field_set.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

// The list's keys, or the merge key that older kinds have instead.
std::span<const std::string_view> element_keys(const Schema& list) {
  if (!list.list_keys().empty()) return list.list_keys();
  const Rule* merge_key = list.rule(Keyword::kMergeKey);
  return merge_key != nullptr ? merge_key->texts : std::span<const std::string_view>();
}

MergeType::Form form_of_list(const Schema& schema) {
  if (schema.list_type == ListType::kSet) return MergeType::Form::kSet;
  return schema.list_type == ListType::kMap ? MergeType::Form::kKeyed : MergeType::Form::kPiece;
}

// What a key is where an element leaves it out; null: there is no default.
Json default_of(const Schema& element, std::string_view key) {
  const Field* field = element.find(key);
  const Rule* rule = field != nullptr ? field->schema->rule(Keyword::kDefault) : nullptr;
  return rule != nullptr ? json::parse_json(rule->text()).value_or(Json()) : Json();
}

}  // namespace

MergeType::Form MergeType::form(const Json& value) const {
  if (atomic_) return Form::kPiece;
  if (schema_ == nullptr) return value.is_object() ? Form::kMap : Form::kPiece;
  switch (schema_->kind) {
    case ValueKind::kObject:
    case ValueKind::kMap:
      return schema_->atomic || !(value.is_object() || value.is_null()) ? Form::kPiece : Form::kMap;
    case ValueKind::kList:
      return value.is_array() || value.is_null() ? form_of_list(*schema_) : Form::kPiece;
    case ValueKind::kAny:
    case ValueKind::kFields:
      if (value.is_array()) return form_of_list(*schema_);
      return value.is_object() && !schema_->atomic ? Form::kMap : Form::kPiece;
    default:
      return Form::kPiece;
  }
}

bool MergeType::is_atomic() const {
  if (schema_ == nullptr || schema_->kind == ValueKind::kAny) return false;
  if (schema_->kind == ValueKind::kList) return form_of_list(*schema_) == Form::kPiece;
  return (schema_->kind == ValueKind::kObject || schema_->kind == ValueKind::kMap) && schema_->atomic;
}

bool MergeType::names(std::string_view name) const {
  return schema_ != nullptr && schema_->kind != ValueKind::kMap && schema_->find(name) != nullptr;
}

std::optional<MergeType> MergeType::field(std::string_view name) const {
  if (schema_ == nullptr) return free();
  // The metadata of an embedded object has its known fields, whatever is kept around it.
  const bool open = (open_ && schema_->custom) || schema_->keeps_unknown;
  if (const Field* field = schema_->find(name)) return MergeType(field->schema, false, open);
  if (schema_->kind == ValueKind::kMap)
    return schema_->items != nullptr ? MergeType(schema_->items, false, open) : free();
  if (open || schema_->fields.empty()) return free();
  return std::nullopt;
}

MergeType MergeType::element() const {
  if (schema_ != nullptr && schema_->items != nullptr)
    return MergeType(schema_->items, false, open_ || schema_->keeps_unknown);
  return MergeType(nullptr, true, true);
}

Result<std::string> MergeType::step(const Json& value) const {
  if (schema_->list_type == ListType::kSet) {
    if (value.is_object())
      return Error(Reason::kUnknown, "associative list without keys has an element that's a map type");
    if (value.is_array()) return Error(Reason::kUnknown, "not supported: associative list with lists as elements");
    if (value.is_null())
      return Error(Reason::kUnknown, "associative list without keys has an element that's an explicit null");
    return value_step(value);
  }
  if (value.is_null()) return Error(Reason::kUnknown, "associative list with keys may not have a null element");
  if (!value.is_object()) return Error(Reason::kUnknown, "associative list with keys may not have non-map elements");
  Json keys = Json::object();
  for (std::string_view key : element_keys(*schema_)) {
    auto it = value.find(key);
    Json v = it != value.end() ? *it : default_of(*schema_->items, key);
    if (it != value.end() || !v.is_null()) keys[std::string(key)] = std::move(v);
  }
  if (!keys.empty()) return keys_step(keys);
  std::string names;
  for (std::string_view key : element_keys(*schema_))
    names.append(names.empty() ? "\"" : " \"").append(key).append("\"");
  return Error(Reason::kUnknown, "associative list with keys has an element that omits all key fields [" + names +
                                     "] (and doesn't have default values for any key fields)");
}

}  // namespace skerry::api
