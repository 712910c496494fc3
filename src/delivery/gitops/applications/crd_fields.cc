#include "delivery/gitops/applications/crd_fields.h"

#include <algorithm>
#include <array>

namespace skerry::gitops {
namespace {

constexpr std::array<std::string_view, 3> kCommonFields{"apiVersion", "kind", "metadata"};

bool keeps_unknown_fields(const Json& schema) { return json::boolean(schema, "x-kubernetes-preserve-unknown-fields"); }

// Not an object if the schema does not describe it.
const Json& schema_of_field(const Json& schema, const std::string& name) {
  static const Json kWithoutFields = Json::object();
  const Json &named = json::find(schema, {"properties", name}), &other = json::find(schema, "additionalProperties");
  return !named.is_null() ? named : other == true ? kWithoutFields : other;
}

// Whether it drops or describes a field to which `other` gives no name.
bool narrows_free_form(const Json& schema, const Json& other) {
  const auto is_free_form = [](const Json& one) {
    return keeps_unknown_fields(one) || schema_of_field(one, "").is_object();
  };
  if (!is_free_form(other)) return false;
  if (!is_free_form(schema) || (keeps_unknown_fields(other) && !keeps_unknown_fields(schema))) return true;
  for (const auto& field : json::object_or_empty(json::find(schema, "properties")).items())
    if (!json::find(other, "properties").contains(field.key())) return true;
  return false;
}

bool drops_fields_of(const Json& schema, const Json& other, bool counts_free_form) {
  if (!other.is_object()) return false;
  if (counts_free_form && narrows_free_form(schema, other)) return true;
  for (const auto& [name, field] : json::object_or_empty(json::find(other, "properties")).items()) {
    const Json& own = schema_of_field(schema, name);
    if (own.is_object() ? drops_fields_of(own, field, counts_free_form) : !keeps_unknown_fields(schema)) return true;
  }
  return std::ranges::any_of(std::array{"items", "additionalProperties"}, [&](const char* part) {
    return schema.contains(part) && drops_fields_of(schema[part], json::find(other, part), counts_free_form);
  });
}

// Whether it consists of nulls and defaults. `inherited` is its part of a parent's default. An empty object is a value.
bool is_unset(const Json& value, const Json& schema, const Json& inherited = {}) {
  const Json& preset = inherited.is_null() ? json::find(schema, "default") : inherited;
  if (value.is_null() || value == preset) return true;
  if (!value.is_structured() || value.empty()) return false;
  for (const auto& [name, inner] : value.items())
    if (!(value.is_array() ? is_unset(inner, json::find(schema, "items"))
                           : is_unset(inner, schema_of_field(schema, name), json::find(preset, name))))
      return false;
  return true;
}

// `is_open`: it is an item of a list that keeps unknown fields.
bool drops_part_of(const Json& value, const Json& schema, const Json& live_schema, bool is_open = false) {
  is_open = is_open || keeps_unknown_fields(schema);
  if (value.is_array())
    return schema.contains("items") && std::ranges::any_of(value, [&](const Json& entry) {
             return drops_part_of(entry, schema["items"], json::find(live_schema, "items"), is_open);
           });
  const bool is_embedded = json::boolean(schema, "x-kubernetes-embedded-resource");
  for (const auto& [name, inner] : json::object_or_empty(value).items()) {
    if (is_embedded && std::ranges::contains(kCommonFields, name)) continue;
    const Json &field = schema_of_field(schema, name), &live_field = schema_of_field(live_schema, name);
    if (field.is_object() ? drops_part_of(inner, field, live_field) : !is_open && !is_unset(inner, live_field))
      return true;
  }
  return false;
}

const Json& version_named(const Json& crd, const std::string& name) {
  return json::entry_with(json::find(crd, {"spec", "versions"}), "name", name);
}

}  // namespace

bool lacks_fields_of(const Json& crd, const Json& other) {
  return std::ranges::any_of(json::list_of(json::find(other, "spec"), "versions"), [&](const Json& version) {
    const std::string name = json::str(version, "name");
    const Json& own = schema_of_version(crd, name);
    return json::boolean(version, "served") &&
           (own.is_null() || drops_fields_of(own, schema_of_version(other, name), /*counts_free_form=*/false));
  });
}

bool lacks_stored_version_of(const Json& crd, const Json& live) {
  return std::ranges::any_of(json::strings(json::find(live, {"status", "storedVersions"})),
                             [&](const std::string& name) { return version_named(crd, name).is_null(); });
}

const Json& schema_of_version(const Json& crd, const std::string& version) {
  return json::find(version_named(crd, version), {"schema", "openAPIV3Schema"});
}

bool has_conversion_webhook(const Json& crd) { return json::str(crd, {"spec", "conversion", "strategy"}) == "Webhook"; }

std::string new_storage_version(const Json& crd, const Json& live) {
  const auto storage_of = [](const Json& one) {
    for (const Json& version : json::list_of(json::find(one, "spec"), "versions"))
      if (json::boolean(version, "storage")) return json::str(version, "name");
    return std::string();
  };
  // Some operators add their webhook at run time, and an apply leaves it.
  if (has_conversion_webhook(live) && json::find(crd, {"spec", "conversion"}).is_null()) return "";
  const bool is_new = has_conversion_webhook(live) || storage_of(crd) != storage_of(live);
  return is_new && !has_conversion_webhook(crd) ? storage_of(crd) : "";
}

bool may_drop_values_of(const Json& schema, const Json& live_schema) {
  return drops_fields_of(schema, live_schema, /*counts_free_form=*/true);
}

bool loses_value(Json object, const Json& schema, const Json& live_schema) {
  for (const std::string_view name : kCommonFields) object.erase(name);
  object.erase("status");
  return drops_part_of(object, schema, live_schema);
}

}  // namespace skerry::gitops
