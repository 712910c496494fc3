#include "kube/api/schema_validation.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <map>

#include "kube/api/formats.h"
#include "kube/api/validate_names.h"
#include "lib/base/regex.h"
#include "lib/base/strings.h"
#include "lib/json/go_format.h"

namespace skerry::api {
namespace {

std::string_view type_of(const Json& value) {
  switch (value.type()) {
    case Json::value_t::object:
      return "object";
    case Json::value_t::array:
      return "array";
    case Json::value_t::string:
      return "string";
    case Json::value_t::boolean:
      return "boolean";
    case Json::value_t::null:
      return "null";
    case Json::value_t::number_float:
      return "number";
    default:
      return "integer";
  }
}

// The type's name where `value` has another one; "" if all is well.
std::string_view wrong_type(ValueKind kind, const Json& value) {
  switch (kind) {
    case ValueKind::kObject:
    case ValueKind::kMap:
      return value.is_object() ? "" : "object";
    case ValueKind::kList:
      return value.is_array() ? "" : "array";
    case ValueKind::kString:
      return value.is_string() ? "" : "string";
    case ValueKind::kInt64:
      return value.is_number_integer() ? "" : "integer";
    case ValueKind::kDouble:
      return value.is_number() ? "" : "number";
    case ValueKind::kBool:
      return value.is_boolean() ? "" : "boolean";
    case ValueKind::kIntOrString:
      return value.is_string() || value.is_number_integer() ? "" : "integer,string";
    default:
      return "";
  }
}

size_t characters(std::string_view text) {
  return static_cast<size_t>(std::count_if(text.begin(), text.end(), [](char c) { return (c & 0xc0) != 0x80; }));
}

// Only such a text is held against its pattern.
bool has_allowed_length(const Schema& schema, const Json& value) {
  const Rule *least = schema.rule(Keyword::kMinLength), *most = schema.rule(Keyword::kMaxLength);
  if (!value.is_string() || (!least && !most)) return true;
  const auto size = static_cast<double>(characters(value.get_ref<const std::string&>()));
  return (!least || size >= least->number) && (!most || size <= most->number);
}

bool fits_int32(const Json& value) { return value >= INT32_MIN && value <= INT32_MAX; }

// What kube-openapi counts as matches for one value, without those of its parts: about one for each kind of check that
// applies to the value, whether it passes or not.
size_t own_matches(const Schema& schema, const Json& value, bool has_type) {
  if (value.is_null()) return has_type || schema.nullable ? 1 : 0;
  const Rule* format = schema.rule(Keyword::kFormat);
  const bool has_format = format != nullptr && is_known_format(format->text());
  size_t out = 4;
  if (schema.kind != ValueKind::kAny || has_format) out += has_type ? 2 : 1;
  if (value.is_string()) out += has_format ? 2 : 1;
  if (value.is_number() || value.is_array()) out += 2;
  if (value.is_object()) out += 1;
  return out;
}

class SchemaValidator {
 public:
  explicit SchemaValidator(FieldErrors& errors) : errors_(errors) {}

  void check(const Schema& schema, const Json& value, const Json* old, const FieldPath& at) {
    if (!schema.custom || errors_.full()) return;
    if (old != nullptr && *old == value) return;
    const std::string_view wanted = wrong_type(schema.kind, value);
    matches_ += own_matches(schema, value, wanted.empty());
    if (value.is_null() && schema.nullable) return;
    if (!wanted.empty()) {
      const std::string path = errors_.text(at), is(type_of(value));
      errors_.add("FieldValueTypeInvalid", path,
                  "Invalid value: \"" + is + "\": " + path + " in body must be of type " + std::string(wanted) +
                      ": \"" + is + "\"");
      if (const Rule* choices = schema.rule(Keyword::kEnum)) check_enum(*choices, value, at);
      return;
    }
    for (const Rule& rule : schema.rules)
      if (rule.keyword != Keyword::kPattern || has_allowed_length(schema, value)) check_rule(rule, value, old, at);
    if (schema.embedded) check_embedded(value, at);
    if (value.is_object()) check_object(schema, value, old, at);
    else if (value.is_array()) check_list(schema, value, old, at);
  }

 private:
  // "spec.x in body should <what>".
  void refuse(const FieldPath& at, const Json& value, const std::string& what) {
    const std::string path = errors_.text(at);
    errors_.invalid(path, value, path + " in body should " + what);
  }

  void check_embedded(const Json& value, const FieldPath& at) {
    FieldErrors found;
    validate_embedded(found, value);
    for (const ErrorCause& c : found.causes()) errors_.add(c.reason, child(errors_.text(at), c.field), c.message);
  }

  void check_object(const Schema& schema, const Json& value, const Json* old, const FieldPath& at) {
    for (const Field& field : schema.fields) {
      const FieldPath here = at.member(field.name);
      if (auto it = value.find(field.name); it != value.end()) check(*field.schema, *it, member(old, field.name), here);
      else if (field.required) errors_.required(errors_.text(here));
    }
    if (schema.kind != ValueKind::kMap) return;
    for (const auto& [key, element] : value.items()) check(*schema.items, element, member(old, key), at.member(key));
  }

  static const Json* member(const Json* object, std::string_view key) {
    if (object == nullptr || !object->is_object()) return nullptr;
    auto it = object->find(key);
    return it == object->end() ? nullptr : &*it;
  }

  void check_list(const Schema& schema, const Json& value, const Json* old, const FieldPath& at) {
    if (schema.list_type == ListType::kSet || schema.list_type == ListType::kMap) check_unique(schema, value, at);
    if (schema.items == nullptr) return;
    // Elements are known by their keys, if by anything.
    std::map<std::string, const Json*> before;
    if (old != nullptr && old->is_array() && schema.list_type == ListType::kMap)
      for (const Json& element : *old) before.emplace(key_of(schema, element), &element);
    for (size_t i = 0; i < value.size(); ++i) {
      auto was = before.empty() ? before.end() : before.find(key_of(schema, value[i]));
      check(*schema.items, value[i], was == before.end() ? nullptr : was->second, at.at(i));
    }
  }

  static Json keys_of(const Schema& schema, const Json& element) {
    if (schema.list_type == ListType::kSet) return element;
    Json keys = Json::object();
    for (std::string_view key : schema.list_keys())
      if (const Json& v = json::find(element, key); !v.is_null()) keys[std::string(key)] = v;
    return keys;
  }
  static std::string key_of(const Schema& schema, const Json& element) { return json::dump(keys_of(schema, element)); }

  void check_unique(const Schema& schema, const Json& value, const FieldPath& at) {
    for (size_t i = 0; i < value.size() && schema.list_type == ListType::kMap; ++i)
      if (!value[i].is_object() && !value[i].is_null())
        return errors_.invalid(errors_.text(at.at(i)), value[i], "must be an object for an array of list-type map");
    std::map<std::string, int> seen;
    for (size_t i = 0; i < value.size(); ++i)
      if (++seen[key_of(schema, value[i])] == 2) errors_.duplicate(errors_.text(at.at(i)), keys_of(schema, value[i]));
  }

  void check_rule(const Rule& rule, const Json& value, const Json* old, const FieldPath& at) {
    switch (rule.keyword) {
      case Keyword::kEnum:
        return check_enum(rule, value, at);
      case Keyword::kFormat:
        // Who reads it into 32 bits could read no object of the kind any more.
        if (value.is_number_integer() && rule.text() == "int32" && !fits_int32(value))
          return errors_.add(
              "FieldValueInvalid", "<nil>",
              "Invalid value: \"\": Checked value must be of type integer with format int32 in " + errors_.text(at));
        if (value.is_string() && !has_format(rule.text(), value.get_ref<const std::string&>())) {
          const std::string path = errors_.text(at);
          errors_.add("FieldValueTypeInvalid", path,
                      "Invalid value: " + json::dump(value) + ": " + path + " in body must be of type " +
                          std::string(rule.text()) + ": " + json::dump(value));
        }
        return;
      case Keyword::kPattern:
        if (value.is_string() && !rule.regex->search(value.get_ref<const std::string&>()))
          refuse(at, value, "match '" + std::string(rule.text()) + "'");
        return;
      case Keyword::kMinimum:
      case Keyword::kExclusiveMinimum:
      case Keyword::kMaximum:
      case Keyword::kExclusiveMaximum:
      case Keyword::kMultipleOf:
        if (value.is_number()) check_number(rule, value, at);
        return;
      case Keyword::kRequired:
        if (value.is_object())
          for (std::string_view name : rule.texts)
            if (!value.contains(name)) errors_.required(errors_.text(at.member(name)));
        return;
      case Keyword::kMetadata: {
        const Json& metadata = json::find(value, "metadata");
        return check(rule.schemas[0], metadata, member(old, "metadata"), at.member("metadata"));
      }
      case Keyword::kAllOf:
      case Keyword::kAnyOf:
      case Keyword::kOneOf:
      case Keyword::kNot:
        return check_logic(rule, value, at);
      default:
        return check_size(rule, value, at);
    }
  }

  void check_enum(const Rule& rule, const Json& value, const FieldPath& at) {
    const std::string text = json::dump(value);
    if (std::find(rule.texts.begin(), rule.texts.end(), text) != rule.texts.end()) return;
    std::vector<std::string_view> allowed;
    for (std::string_view t : rule.texts) allowed.push_back(t.starts_with('"') ? t.substr(1, t.size() - 2) : t);
    errors_.not_supported(errors_.text(at), value, allowed);
  }

  void check_number(const Rule& rule, const Json& value, const FieldPath& at) {
    const double is = value.get<double>(), wanted = rule.number;
    const std::string text = value.is_number_integer() && std::floor(wanted) == wanted && std::abs(wanted) < 9e15
                                 ? std::to_string(static_cast<int64_t>(wanted))
                                 : json::go_float(wanted);
    if (rule.keyword == Keyword::kMinimum && is < wanted) refuse(at, value, "be greater than or equal to " + text);
    if (rule.keyword == Keyword::kExclusiveMinimum && is <= wanted) refuse(at, value, "be greater than " + text);
    if (rule.keyword == Keyword::kMaximum && is > wanted) refuse(at, value, "be less than or equal to " + text);
    if (rule.keyword == Keyword::kExclusiveMaximum && is >= wanted) refuse(at, value, "be less than " + text);
    if (rule.keyword == Keyword::kMultipleOf && wanted > 0) {
      const double times = is / wanted;
      const bool whole = value.is_number_integer() && std::floor(wanted) == wanted && wanted < 9e15;
      if (whole ? value.get<int64_t>() % static_cast<int64_t>(wanted) != 0
                : std::abs(times - std::nearbyint(times)) > 1e-9 * std::max(1.0, std::abs(times)))
        refuse(at, value, "be a multiple of " + text);
    }
  }

  void check_size(const Rule& rule, const Json& value, const FieldPath& at) {
    const auto limit = static_cast<size_t>(std::clamp(rule.number, 0.0, 9e15));
    const std::string least = "at least " + std::to_string(limit);
    if (value.is_string()) {
      const size_t size = characters(value.get_ref<const std::string&>());
      if (rule.keyword == Keyword::kMaxLength && size > limit) errors_.too_long(errors_.text(at), limit);
      if (rule.keyword == Keyword::kMinLength && size < limit) refuse(at, value, "be " + least + " chars long");
    } else if (value.is_array()) {
      if (rule.keyword == Keyword::kMaxItems && value.size() > limit)
        errors_.too_many(errors_.text(at), value.size(), limit);
      if (rule.keyword == Keyword::kMinItems && value.size() < limit)
        refuse(at, value.size(), "have " + least + " items");
    } else if (value.is_object()) {
      if (rule.keyword == Keyword::kMaxProperties && value.size() > limit)
        errors_.too_many(errors_.text(at), value.size(), limit);
      if (rule.keyword == Keyword::kMinProperties && value.size() < limit)
        refuse(at, value.size(), "have " + least + " properties");
    }
  }

  // If no alternative is valid, the errors are those of the first one with the most matches.
  void check_logic(const Rule& rule, const Json& value, const FieldPath& at) {
    size_t good = 0, matches = 0;
    FieldErrors best;
    for (const Schema& part : rule.schemas) {
      FieldErrors found;
      SchemaValidator validator(found);
      validator.check(part, value, nullptr, at);
      if (found.empty()) ++good;
      if (rule.keyword == Keyword::kAllOf) {
        best.add_all(found);
        matches += validator.matches_;
      } else if (found.empty()) {
        matches = validator.matches_;
        if (rule.keyword == Keyword::kAnyOf) break;
      } else if (good == 0 && (best.empty() || validator.matches_ > matches)) {
        best = std::move(found);
        matches = validator.matches_;
      }
    }
    if (rule.keyword != Keyword::kNot && (rule.keyword != Keyword::kOneOf || good < 2)) matches_ += matches;
    std::string what;
    if (rule.keyword == Keyword::kAllOf && good < rule.schemas.size())
      what = "must validate all the schemas (allOf)" + std::string(good == 0 ? ". None validated" : "");
    else if (rule.keyword == Keyword::kAnyOf && good == 0) what = "must validate at least one schema (anyOf)";
    else if (rule.keyword == Keyword::kOneOf && good == 0)
      what = "must validate one and only one schema (oneOf). Found none valid";
    else if (rule.keyword == Keyword::kOneOf && good > 1)
      what = "must validate one and only one schema (oneOf). Found " + std::to_string(good) + " valid alternatives";
    else if (rule.keyword == Keyword::kNot && good > 0) what = "must not validate the schema (not)";
    if (what.empty()) return;
    errors_.add("FieldValueInvalid", "<nil>", "Invalid value: \"\": \"" + errors_.text(at) + "\" " + what);
    if (good == 0 || rule.keyword == Keyword::kAllOf) errors_.add_all(best);
  }

  FieldErrors& errors_;
  size_t matches_ = 0;
};

}  // namespace

void validate_schema(FieldErrors& errors, const Schema& schema, const Json& value, const Json* old) {
  SchemaValidator(errors).check(schema, value, old, FieldPath{});
}

}  // namespace skerry::api
