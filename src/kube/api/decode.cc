#include "kube/api/decode.h"

#include <algorithm>
#include <cmath>

#include "kube/api/catalog.h"
#include "kube/api/field_errors.h"
#include "kube/api/field_faults.h"
#include "kube/api/quantity.h"
#include "lib/base/clock.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

// Where we are, as a chain on the stack; turned into text only for messages.
struct Place {
  const Place* parent = nullptr;
  std::string_view key;  // of an object, or empty
  size_t position = 0;   // in a list
  bool in_list = false;
  bool in_map = false;
};

// Where `place` is in a tree that is nested as the object, elements of lists being "[0]".
Json& node_of(Json& tree, const Place* place) {
  if (place == nullptr) return tree;
  Json& above = node_of(tree, place->parent);
  return above[place->in_list ? "[" + std::to_string(place->position) + "]" : std::string(place->key)];
}

// "spec.containers[0].name"; without positions and map keys, as Go's decoder names fields: "spec.containers.name".
std::string path_text(const Place* place, bool positions) {
  if (place == nullptr) return "";
  std::string text = path_text(place->parent, positions);
  if (place->in_list) return positions ? text + "[" + std::to_string(place->position) + "]" : text;
  if (place->in_map && !positions) return text;
  if (!text.empty()) text += ".";
  return text.append(place->key);
}

std::string_view json_kind(const Json& value) {
  switch (value.type()) {
    case Json::value_t::object:
      return "object";
    case Json::value_t::array:
      return "array";
    case Json::value_t::string:
      return "string";
    case Json::value_t::boolean:
      return "bool";
    default:
      return "number";
  }
}

// What Go calls the type.
std::string go_type(const Schema& schema) {
  switch (schema.kind) {
    case ValueKind::kObject:
      return std::string(schema.name.substr(schema.name.find('/') + 1));
    case ValueKind::kList:
      return "[]" + go_type(*schema.items);
    case ValueKind::kMap:
      return "map[string]" + go_type(*schema.items);
    case ValueKind::kInt32:
      return "int32";
    case ValueKind::kInt64:
      return "int64";
    case ValueKind::kBool:
      return "bool";
    case ValueKind::kDouble:
      return "float64";
    case ValueKind::kBytes:
      return "[]uint8";
    case ValueKind::kQuantity:
      return "resource.Quantity";
    case ValueKind::kIntOrString:
      return "intstr.IntOrString";
    case ValueKind::kTime:
      return "v1.Time";
    case ValueKind::kMicroTime:
      return "v1.MicroTime";
    case ValueKind::kDuration:
      return "v1.Duration";
    default:
      return "string";
  }
}

bool is_whole(double d) { return std::nearbyint(d) == d && std::abs(d) < 9e15; }

class Decoder {
 public:
  explicit Decoder(bool report_unknown) : report_unknown_(report_unknown) {}

  // `is_open`: it is an item of a list that keeps unknown fields.
  Status object(const Schema& schema, Json& value, const Place* place, bool is_open = false) {
    std::vector<std::string> drop;
    for (auto it = value.begin(); it != value.end(); ++it) {
      const std::string& key = it.key();
      Place here{place, key};
      const Schema* owner = nullptr;
      const Field* field = find_with_owner(schema, key, owner);
      if (field == nullptr) {
        if (schema.keeps_unknown || is_open) continue;
        if (report_unknown_ && unknown.size() < kMaxUnknown && unknown_bytes_ < kMaxUnknownBytes) {
          unknown_bytes_ += unknown.emplace_back(path_text(&here, true)).size();
          if (!schema.custom) node_of(unknown_tree, &here) = true;
        }
        drop.push_back(key);
      } else if (it->is_null()) {
        if (!field->schema->nullable) drop.push_back(key);
      } else {
        TRY(any(*owner, *field->schema, *it, &here));
        if (!schema.custom && omitted(*field, *it)) drop.push_back(key);
      }
    }
    for (const auto& key : drop) value.erase(key);
    return {};
  }

  std::vector<std::string> unknown;
  Json unknown_tree;  // the same, of built-in kinds, for field_faults()

 private:
  static constexpr size_t kMaxUnknown = 1000, kMaxUnknownBytes = 64 * 1024;  // the last one may go beyond
  static constexpr size_t kMaxListed = 20'000;  // with its defaults, each `{}` becomes kilobytes

  static const Field* find_with_owner(const Schema& schema, std::string_view key, const Schema*& owner) {
    owner = &schema;
    if (schema.custom) return schema.find(key);
    for (const Field& field : schema.fields) {
      if (field.inlined) {
        if (const Field* inner = find_with_owner(*field.schema, key, owner)) return inner;
      } else if (field.name == key) {
        owner = &schema;
        return &field;
      }
    }
    return nullptr;
  }

  // Does Kubernetes' encoder leave that value out (omitempty)?
  static bool omitted(const Field& field, const Json& value) {
    if (field.always) return false;
    if (field.schema->items != nullptr) return value.empty();
    if (field.pointer) return false;
    switch (field.schema->kind) {
      case ValueKind::kString:
      case ValueKind::kBytes:
        return value.get_ref<const std::string&>().empty();
      case ValueKind::kBool:
        return !value.get<bool>();
      case ValueKind::kInt32:
      case ValueKind::kInt64:
      case ValueKind::kDouble:
        return value == 0;
      default:
        return false;
    }
  }

  // `owner`: the object that has the field; messages name it.
  Status any(const Schema& owner, const Schema& schema, Json& value, const Place* place) {
    if (schema.custom) return custom(schema, value, place);
    if (schema.kind == ValueKind::kList) {
      if (!value.is_array()) return mismatch(owner, value, place, go_type(schema));
      if (schema.items->kind == ValueKind::kObject && (listed_ += value.size()) > kMaxListed)
        return Error(Reason::kBadRequest, "its lists hold more than " + std::to_string(kMaxListed) + " objects");
      for (size_t i = 0; i < value.size(); ++i) {
        Place here{place, {}, i, true};
        if (value[i].is_null()) value[i] = zero(*schema.items);
        TRY(any(owner, *schema.items, value[i], &here));
      }
      return {};
    }
    if (schema.kind == ValueKind::kMap) {
      if (!value.is_object()) return mismatch(owner, value, place, go_type(schema));
      for (auto it = value.begin(); it != value.end(); ++it) {
        Place here{place, it.key(), 0, false, true};
        if (it->is_null()) *it = zero(*schema.items);
        TRY(any(owner, *schema.items, *it, &here));
      }
      return {};
    }
    return one(owner, schema, value, place);
  }

  // Of a custom kind nothing is refused here: what the schema does not know goes, the rest is for validation.
  Status custom(const Schema& schema, Json& value, const Place* place, bool is_open = false) {
    if (value.is_object()) {
      if (schema.kind != ValueKind::kMap) return object(schema, value, place, is_open);
      for (auto it = value.begin(); it != value.end();) {
        Place here{place, it.key()};
        const Field* named = schema.find(it.key());
        const Schema& member = named != nullptr ? *named->schema : *schema.items;
        TRY(custom(member, *it, &here));
        const bool may_be_null = member.nullable || member.kind == ValueKind::kAny || member.rule(Keyword::kDefault);
        it = it->is_null() && !may_be_null ? value.erase(it) : std::next(it);
      }
    } else if (value.is_array()) {
      const Schema& items = schema.kind == ValueKind::kList ? *schema.items : schema;
      for (size_t i = 0; i < value.size(); ++i) {
        Place here{place, {}, i, true};
        TRY(custom(items, value[i], &here, is_open || schema.keeps_unknown));
      }
    } else if (value.is_number_float() && is_whole(value.get<double>())) {
      value = static_cast<int64_t>(value.get<double>());
    }
    return {};
  }

  static Json zero(const Schema& schema) {
    switch (schema.kind) {
      case ValueKind::kObject:
        return Json::object();
      case ValueKind::kList:
        return Json::array();
      case ValueKind::kInt32:
      case ValueKind::kInt64:
      case ValueKind::kDouble:
      case ValueKind::kIntOrString:
        return 0;
      case ValueKind::kBool:
        return false;
      case ValueKind::kQuantity:
        return "0";
      case ValueKind::kString:
      case ValueKind::kBytes:
        return "";
      default:
        return nullptr;
    }
  }

  Status one(const Schema& owner, const Schema& schema, Json& value, const Place* place) {
    if (value.is_null()) return {};  // a zero time in a map or list
    switch (schema.kind) {
      case ValueKind::kObject:
        if (!value.is_object()) return mismatch(owner, value, place, go_type(schema));
        return object(schema, value, place);
      case ValueKind::kString:
      case ValueKind::kDuration:
        if (!value.is_string()) return mismatch(owner, value, place, "string");
        return {};
      case ValueKind::kBool:
        if (!value.is_boolean()) return mismatch(owner, value, place, "bool");
        return {};
      case ValueKind::kInt32:
        return integer(owner, schema, value, place, INT32_MIN, INT32_MAX);
      case ValueKind::kInt64:
        return integer(owner, schema, value, place, INT64_MIN, INT64_MAX);
      case ValueKind::kDouble:
        if (!value.is_number()) return mismatch(owner, value, place, "float64");
        return {};
      case ValueKind::kBytes:
        return bytes(owner, value, place);
      case ValueKind::kQuantity:
        return quantity(value);
      case ValueKind::kIntOrString:
        if (value.is_string()) return {};
        if (!value.is_number()) return mismatch(owner, value, place, "string");
        return integer(owner, schema, value, place, INT32_MIN, INT32_MAX);
      case ValueKind::kTime:
        return time(value, 0, "2006-01-02T15:04:05Z07:00");
      case ValueKind::kMicroTime:
        return time(value, 6, "2006-01-02T15:04:05.000000Z07:00");
      default:
        return {};
    }
  }

  Status integer(const Schema& owner, const Schema& schema, Json& value, const Place* place, int64_t min, int64_t max) {
    if (value.is_number_float() && is_whole(value.get<double>())) value = static_cast<int64_t>(value.get<double>());
    bool fits = value.is_number_unsigned()
                    ? value.get<uint64_t>() <= static_cast<uint64_t>(max)
                    : value.is_number_integer() && value.get<int64_t>() >= min && value.get<int64_t>() <= max;
    if (!fits) return mismatch(owner, value, place, go_type(schema), value.is_number());
    return {};
  }

  Status bytes(const Schema& owner, Json& value, const Place* place) {
    if (!value.is_string()) return mismatch(owner, value, place, "[]uint8");
    auto decoded = base64_decode(value.get_ref<const std::string&>());
    if (!decoded)
      return Error(Reason::kBadRequest, "illegal base64 data at input byte " + std::to_string(bad_base64_byte(value)));
    if (std::string canonical = base64_encode(*decoded); canonical != value.get_ref<const std::string&>())
      value = canonical;
    return {};
  }

  static size_t bad_base64_byte(const Json& value) {
    const auto& text = value.get_ref<const std::string&>();
    size_t at = text.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/=\r\n");
    return at != std::string::npos ? at : text.size();
  }

  Status quantity(Json& value) {
    auto parsed = value.is_string()   ? Quantity::parse(value.get_ref<const std::string&>())
                  : value.is_number() ? Quantity::parse(value.dump())
                                      : Quantity::parse("");
    if (!parsed) return parsed.error();
    value = parsed->to_string();
    return {};
  }

  Status time(Json& value, int digits, std::string_view layout) {
    std::optional<CivilTime> parsed;
    if (value.is_string()) parsed = parse_rfc3339_civil(value.get_ref<const std::string&>());
    if (!parsed) {
      std::string text = value.is_string() ? value.get<std::string>() : json::dump(value);
      return Error(Reason::kBadRequest, "parsing time \"" + text + "\" as \"" + std::string(layout) +
                                            "\": cannot parse \"" + text + "\" as \"2006\"");
    }
    std::string utc = format_rfc3339(*parsed, digits);
    // No client could parse such a time, and no update could keep it.
    if (utc[0] == '-' || utc[4] != '-')
      return Error(Reason::kBadRequest, "time " + json::dump(value) + " is outside the years 0 to 9999 in UTC");
    value = std::move(utc);
    return {};
  }

  static Error mismatch(const Schema& owner, const Json& value, const Place* place, std::string go,
                        bool show_value = false) {
    std::string what(json_kind(value));
    if (show_value) what += " " + value.dump();
    return {Reason::kBadRequest, "json: cannot unmarshal " + what + " into Go struct field " +
                                     std::string(owner.short_name()) + "." + path_text(place, false) + " of type " +
                                     go};
  }

  bool report_unknown_;
  size_t unknown_bytes_ = 0, listed_ = 0;
};

Json always_zero(const Schema& schema) {
  switch (schema.kind) {
    case ValueKind::kString:
    case ValueKind::kBytes:
      return "";
    case ValueKind::kInt32:
    case ValueKind::kInt64:
    case ValueKind::kDouble:
    case ValueKind::kIntOrString:
      return 0;
    case ValueKind::kBool:
      return false;
    case ValueKind::kQuantity:
      return "0";
    case ValueKind::kDuration:
      return "0s";
    case ValueKind::kObject:
      return Json::object();
    default:
      return nullptr;  // Go writes a nil list or map as null
  }
}

}  // namespace

void fill_always(const Schema& schema, Json& object) {
  for (const Field& field : schema.fields) {
    const Schema& inner = *field.schema;
    if (field.inlined) {
      fill_always(inner, object);
      continue;
    }
    // Go's omitempty never leaves a struct out.
    const bool value_type = inner.kind == ValueKind::kObject || inner.kind == ValueKind::kQuantity;
    const bool always = !field.pointer && (field.always || value_type);
    const bool holds_objects =
        inner.kind == ValueKind::kObject || (inner.items != nullptr && inner.items->kind == ValueKind::kObject);
    if (!always && !holds_objects) continue;
    if (!always && json::find(object, field.name).is_null()) continue;  // the cheaper search, for what is mostly absent
    auto it = object.find(field.name);
    if (it == object.end()) {
      Json zero = always_zero(inner);
      if (zero.is_null() && inner.items == nullptr) continue;
      it = object.emplace(std::string(field.name), std::move(zero)).first;
    }
    if (inner.kind == ValueKind::kObject) {
      if (it->is_object()) fill_always(inner, *it);
    } else if (inner.items != nullptr && inner.items->kind == ValueKind::kObject && it->is_structured()) {
      for (auto& element : *it)
        if (element.is_object()) fill_always(*inner.items, element);
    }
  }
}

namespace {

Error cannot_handle(std::string_view version, std::string_view kind, std::string_view why) {
  return {Reason::kBadRequest, std::string(kind) + " in version \"" + std::string(version) +
                                   "\" cannot be handled as a " + std::string(kind) + ": " + std::string(why)};
}

// What is sent to a resource names another kind, or one that is not there ("pod").
Error other_kind(const Resource& resource, const std::string& kind, const std::string& name) {
  if (resource.custom != nullptr) {
    FieldErrors errors;
    errors.invalid("kind", kind, "must be " + std::string(resource.kind));
    return errors.to_status(resource.group, resource.kind, name).error();
  }
  const auto rows = Catalog::builtin();
  const bool known = std::any_of(rows.begin(), rows.end(), [&](const Resource& row) {
    return row.group == resource.group && row.version == resource.version && row.kind == kind;
  });
  const std::string version(resource.version), wanted(resource.kind);
  const std::string package(resource.schema->name.substr(0, resource.schema->name.find('/')));
  return {
      Reason::kBadRequest,
      kind + " in version \"" + version + "\" cannot be handled as a " + wanted + ": " +
          (known ? "converting (" + version + "." + kind + ") to (" + package + "." + wanted + "): unknown conversion"
                 : "no kind \"" + kind + "\" is registered for version \"" + resource.api_version() + "\"")};
}

}  // namespace

Result<FieldValidation> parse_field_validation(std::string_view text) {
  if (text.empty() || text == "Warn") return FieldValidation::kWarn;
  if (text == "Ignore") return FieldValidation::kIgnore;
  if (text == "Strict") return FieldValidation::kStrict;
  return Error(Reason::kBadRequest, "fieldValidation: Unsupported value: \"" + std::string(text) +
                                        "\": supported values: \"Ignore\", \"Strict\", \"Warn\"");
}

Status decode(const Schema& schema, std::string_view version, std::string_view kind, Json& object,
              FieldValidation validation, std::vector<std::string>& warnings, std::string_view text) {
  if (!object.is_object())
    return cannot_handle(version, kind,
                         "json: cannot unmarshal " + std::string(json_kind(object)) + " into Go value of type " +
                             std::string(version) + "." + std::string(kind));
  std::vector<std::string> problems;
  Decoder decoder(validation != FieldValidation::kIgnore);
  if (Status s = decoder.object(schema, object, nullptr); !s) return cannot_handle(version, kind, s.error().message);
  if (!text.empty() && !schema.custom && !decoder.unknown.empty() && decoder.unknown.size() + warnings.size() > 1) {
    problems = field_faults(text, decoder.unknown_tree);
    warnings.clear();
  } else {
    for (const auto& path : decoder.unknown) problems.push_back("unknown field \"" + path + "\"");
  }
  fill_always(schema, object);
  if (validation == FieldValidation::kIgnore) {
    warnings.clear();
  } else if (validation == FieldValidation::kWarn) {
    warnings.insert(warnings.end(), problems.begin(), problems.end());
  } else {
    problems.insert(problems.begin(), warnings.begin(), warnings.end());
    warnings.clear();
    if (!problems.empty()) return cannot_handle(version, kind, "strict decoding error: " + join(problems, ", "));
  }
  return {};
}

Status decode(const Resource& resource, Json& object, FieldValidation validation, std::vector<std::string>& warnings,
              std::string_view text) {
  if (object.is_object()) {
    std::string api_version = json::str(object, "apiVersion"), kind = json::str(object, "kind");
    if (!api_version.empty() && api_version != resource.api_version())
      return Error(Reason::kBadRequest, "the API version in the data (" + api_version +
                                            ") does not match the expected API version (" + resource.api_version() +
                                            ")");
    if (!kind.empty() && kind != resource.kind)
      return other_kind(resource, kind, json::str(object, {"metadata", "name"}));
    object["apiVersion"] = resource.api_version();
    object["kind"] = resource.kind;
  }
  return decode(*resource.schema, resource.version, resource.kind, object, validation, warnings, text);
}

}  // namespace skerry::api
