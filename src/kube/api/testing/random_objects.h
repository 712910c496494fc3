// RandomObjects: values of the built-in API types for property tests, generated from the API tables.
//
// They are well-formed for their schema and in canonical form, but not valid by the rules of their kind. They contain
// nothing that an encoding may omit: no null, no empty list or map, and a zero only in a field that is a pointer.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "kube/api/schema.h"
#include "lib/base/clock.h"
#include "lib/base/duration.h"
#include "lib/base/strings.h"
#include "lib/json/testing/random_json.h"

namespace skerry::test_support {

class RandomObjects {
 public:
  explicit RandomObjects(Random& random) : random_(random) {}

  // Has about `width` fields, and one field fewer at each level below.
  Json object(const api::Schema& schema, int width) {
    Json out = Json::object();
    for (const api::Field& field : schema.fields) {
      if (field.number == 0 || width <= 0) continue;  // apiVersion and kind have no number
      if (field.inlined) out.update(object(*field.schema, width));
      else if (random_.below(schema.fields.size()) < static_cast<uint64_t>(width)) add_field(out, field, width - 1);
    }
    return out;
  }

  // Has every field of the type.
  Json full_object(const api::Schema& schema, int width_below) {
    Json out = Json::object();
    for (const api::Field& field : schema.fields) {
      if (field.number == 0) continue;
      if (field.inlined) out.update(full_object(*field.schema, width_below));
      else add_field(out, field, width_below);
    }
    return out;
  }

  // `original` after a user's edit: some parts are removed, changed, added or reordered, and the others are kept.
  Json edited(const api::Schema& schema, const Json& original, int width) {
    Json out = one_in(random_, 2) ? object(schema, std::min(width, 2)) : Json::object();
    for (const auto& [name, value] : original.items()) {
      if (one_in(random_, 8)) continue;
      const api::Field& field = *schema.find(name);
      if (field.schema->kind == api::ValueKind::kObject) out[name] = edited(*field.schema, value, width - 1);
      else if (field.schema->kind == api::ValueKind::kList) out[name] = edited_list(field, value, width - 1);
      else if (one_in(random_, 3)) add_field(out, field, width - 1);
      else out[name] = value;
    }
    return out;
  }

 private:
  void add_field(Json& object, const api::Field& field, int width) {
    Json made;
    do made = value(field, *field.schema, width);
    while (!field.pointer && (made == "" || made == 0 || made == false));
    object[std::string(field.name)] = std::move(made);
  }

  // `schema` is the field's, or that of its elements.
  Json value(const api::Field& field, const api::Schema& schema, int width) {
    using api::ValueKind;
    static constexpr std::string_view kQuantities[] = {"0", "1", "-3", "250m", "1n", "1500Mi", "7Ei", "12e6"};
    switch (schema.kind) {
      case ValueKind::kObject:
        return object(schema, width);
      case ValueKind::kList:
        return with_new_elements(field, schema, Json::array(), 1 + random_.below(3), width);
      case ValueKind::kMap:
        return map(field, schema, width);
      case ValueKind::kString:
        return awkward_string(random_);
      case ValueKind::kInt32:
        return static_cast<int32_t>(awkward_integer(random_));
      case ValueKind::kInt64:
        return awkward_integer(random_);
      case ValueKind::kBool:
        return one_in(random_, 2);
      case ValueKind::kDouble:
        return awkward_fraction(random_);
      case ValueKind::kBytes:
        return base64_encode(random_.bytes(random_.below(6)));
      case ValueKind::kQuantity:
        return pick(random_, kQuantities);
      case ValueKind::kIntOrString:
        return one_in(random_, 2) ? Json(awkward_string(random_))
                                  : Json(static_cast<int32_t>(awkward_integer(random_)));
      case ValueKind::kTime:
        return format_rfc3339(time(), 0);
      case ValueKind::kMicroTime:
        return format_rfc3339(time(), 6);
      case ValueKind::kDuration:
        return format_duration(std::chrono::nanoseconds(awkward_integer(random_)));
      case ValueKind::kRaw:
      case ValueKind::kFields:
        return random_json_object(random_, 2, Nulls::kNone);
      case ValueKind::kAny:
        return union_value(field.name, width);
    }
    return {};
  }

  // From 1900 to 2200, with the Unix epoch as a likely value.
  CivilTime time() {
    const int64_t seconds = one_in(random_, 8) ? 0 : static_cast<int64_t>(random_.below(9'400'000'000)) - 2'200'000'000;
    return {seconds, static_cast<int32_t>(random_.below(1'000'000) * 1000)};
  }

  Json map(const api::Field& field, const api::Schema& schema, int width) {
    static constexpr std::string_view kKeys[] = {"a", "b", "example.com/c", "\u00e4 ~1"};
    Json out = Json::object();
    for (uint64_t left = 1 + random_.below(3); left > 0; --left) {
      const std::string key(pick(random_, kKeys));
      out[key] = value(field, *schema.items, width);
    }
    return out;
  }

  // The fields of a CRD's schema that take one of several types.
  Json union_value(std::string_view field, int width) {
    const bool is_schema_or_bool = field == "additionalProperties" || field == "additionalItems";
    if (!is_schema_or_bool && field != "items" && field != "dependencies") return random_json(random_, 2, Nulls::kNone);
    Json schema = object(*api::find_schema("apiextensions/v1.JSONSchemaProps"), std::min(width, 1));
    if (one_in(random_, 2)) return schema;
    if (is_schema_or_bool) return one_in(random_, 2);
    return Json::array({field == "items" ? schema : Json(awkward_string(random_))});
  }

  // Elements of merged lists get distinct keys from a small set, so that two lists often have one in common.
  Json with_new_elements(const api::Field& field, const api::Schema& schema, Json list, uint64_t count, int width) {
    const std::string key(schema.merge_key());
    const bool merges = (field.patch & api::kPatchMerge) != 0;
    for (; count > 0; --count) {
      Json element = value(field, *schema.items, width);
      if (merges) {
        const api::Schema& key_schema = key.empty() ? *schema.items : *schema.items->find(key)->schema;
        const uint64_t number = 1 + random_.below(5);
        const Json id = key_schema.kind == api::ValueKind::kString ? Json("k" + std::to_string(number)) : Json(number);
        if (std::any_of(list.begin(), list.end(), [&](const Json& e) { return (key.empty() ? e : e.at(key)) == id; }))
          continue;
        (key.empty() ? element : element[key]) = id;
      }
      list.push_back(std::move(element));
    }
    return list;
  }

  Json edited_list(const api::Field& field, const Json& original, int width) {
    const std::string key(field.schema->merge_key());
    Json list = Json::array();
    for (const Json& element : original) {
      if (one_in(random_, 5)) continue;
      list.push_back(key.empty() ? element : edited(*field.schema->items, element, width));
      if (!key.empty()) list.back()[key] = element.at(key);
    }
    const uint64_t more = list.empty() || one_in(random_, 3) ? 1 : 0;
    list = with_new_elements(field, *field.schema, std::move(list), more, width);
    if (one_in(random_, 3)) std::swap(list.front(), list[random_.below(list.size())]);
    return list;
  }

  Random& random_;
};

}  // namespace skerry::test_support
