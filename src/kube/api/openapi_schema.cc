#include <algorithm>
#include <cmath>
#include <span>

#include "kube/api/custom_kind.h"
#include "kube/api/openapi_parts.h"
#include "kube/api/patch_strategy.h"
#include "kube/api/schema_words.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

std::string prefix(OpenApi version) { return version == OpenApi::kV2 ? "#/definitions/" : "#/components/schemas/"; }

// In version 3 nothing may stand beside a reference, so it is wrapped.
Json reference(const std::string& name, OpenApi version, bool alone) {
  Json ref = {{"$ref", prefix(version) + name}};
  if (version == OpenApi::kV2 || alone) return ref;
  return {{"allOf", Json::array({std::move(ref)})}};
}

constexpr const char* kQuantityName = "io.k8s.apimachinery.pkg.api.resource.Quantity";
constexpr const char* kIntOrStringName = "io.k8s.apimachinery.pkg.util.intstr.IntOrString";
constexpr const char* kRawName = "io.k8s.apimachinery.pkg.runtime.RawExtension";
const std::string kMeta = "io.k8s.apimachinery.pkg.apis.meta.v1.";

Json number_json(double number) {
  if (std::floor(number) == number && std::abs(number) < 9e15) return static_cast<int64_t>(number);
  return number;
}

Json value_schema(const Schema& schema, OpenApi version, bool alone, std::set<const Schema*>* uses);

// What version 2 has no words for it does not hear.
bool is_said(Keyword keyword, OpenApi version) {
  return keyword != Keyword::kMetadata &&
         (version == OpenApi::kV3 || (keyword != Keyword::kAnyOf && keyword != Keyword::kOneOf &&
                                      keyword != Keyword::kNot && keyword != Keyword::kDefault));
}

void add_rule(const Rule& rule, OpenApi version, std::set<const Schema*>* uses, Json& out) {
  if (rule.keyword == Keyword::kRequired)
    for (std::string_view name : rule.texts) out["required"].push_back(name);
  if (rule.keyword == Keyword::kExclusiveMinimum)
    out.update({{"minimum", number_json(rule.number)}, {"exclusiveMinimum", true}});
  if (rule.keyword == Keyword::kExclusiveMaximum)
    out.update({{"maximum", number_json(rule.number)}, {"exclusiveMaximum", true}});
  for (const SchemaWord& word : kSchemaWords) {
    if (word.keyword != rule.keyword) continue;
    Json& value = out[std::string(word.name)];
    switch (word.form) {
      case SchemaWord::Form::kNumber:
        value = number_json(rule.number);
        break;
      case SchemaWord::Form::kText:
        value = rule.text();
        break;
      case SchemaWord::Form::kJson:
        value = Json::parse(rule.text());
        break;
      case SchemaWord::Form::kTexts:
        for (std::string_view text : rule.texts) value.push_back(text);
        break;
      case SchemaWord::Form::kJsonList:
        for (std::string_view text : rule.texts) value.push_back(Json::parse(text));
        break;
      case SchemaWord::Form::kSchema:
        value = value_schema(rule.schemas[0], version, true, uses);
        break;
      case SchemaWord::Form::kSchemas:
        for (const Schema& part : rule.schemas) value.push_back(value_schema(part, version, true, uses));
    }
  }
}

// What is said of a value beside its type.
void add_facts(const Schema& schema, OpenApi version, std::set<const Schema*>* uses, Json& out) {
  if (schema.list_type != ListType::kNone)
    out["x-kubernetes-list-type"] = schema.list_type == ListType::kAtomic ? "atomic"
                                    : schema.list_type == ListType::kSet  ? "set"
                                                                          : "map";
  if (schema.atomic) out["x-kubernetes-map-type"] = "atomic";
  if (schema.keeps_unknown) out["x-kubernetes-preserve-unknown-fields"] = true;
  if (schema.embedded) out["x-kubernetes-embedded-resource"] = true;
  if (schema.nullable && version == OpenApi::kV3) out["nullable"] = true;
  // Version 2 cannot say that null or further fields are allowed, but that anything is.
  if (schema.custom && (schema.nullable || schema.keeps_unknown) && version == OpenApi::kV2)
    for (const char* key : {"type", "properties", "items"}) out.erase(key);
  for (const Rule& rule : schema.rules)
    if (is_said(rule.keyword, version)) add_rule(rule, version, uses, out);
}

// `alone`: nothing will be said beside it.
Json value_schema(const Schema& schema, OpenApi version, bool alone, std::set<const Schema*>* uses) {
  Json out = Json::object();
  switch (schema.kind) {
    case ValueKind::kObject:
      if (schema.name.empty()) return object_schema(schema, version, uses);
      if (uses != nullptr) {  // a field may have a variant of the named schema (`granular` in types.txt)
        const Schema* named = schema.custom ? nullptr : find_schema(schema.name);
        uses->insert(named != nullptr ? named : &schema);
      }
      return reference(schema.openapi_name(), version, alone);
    case ValueKind::kList:
      out = {{"type", "array"}, {"items", value_schema(*schema.items, version, true, uses)}};
      break;
    case ValueKind::kMap:
      out = {{"type", "object"}, {"additionalProperties", value_schema(*schema.items, version, true, uses)}};
      break;
    case ValueKind::kString:
      out = {{"type", "string"}};
      break;
    case ValueKind::kInt32:
      out = {{"type", "integer"}, {"format", "int32"}};
      break;
    case ValueKind::kInt64:
      out = {{"type", "integer"}};
      if (!schema.custom) out["format"] = "int64";
      break;
    case ValueKind::kBool:
      out = {{"type", "boolean"}};
      break;
    case ValueKind::kDouble:
      out = {{"type", "number"}};
      if (!schema.custom) out["format"] = "double";
      break;
    case ValueKind::kBytes:
      return {{"type", "string"}, {"format", "byte"}};
    case ValueKind::kQuantity:
      return reference(kQuantityName, version, alone);
    case ValueKind::kIntOrString:
      if (!schema.custom) return reference(kIntOrStringName, version, alone);
      out = {{"x-kubernetes-int-or-string", true}};
      break;
    case ValueKind::kTime:
      return reference(kMeta + "Time", version, alone);
    case ValueKind::kMicroTime:
      return reference(kMeta + "MicroTime", version, alone);
    case ValueKind::kDuration:
      return reference(kMeta + "Duration", version, alone);
    case ValueKind::kRaw:
      return reference(kRawName, version, alone);
    case ValueKind::kFields:
      return reference(kMeta + "FieldsV1", version, alone);
    case ValueKind::kAny:
      if (!schema.custom) return {{"x-kubernetes-preserve-unknown-fields", true}};
      if (!schema.fields.empty()) {
        out = object_schema(schema, version, uses);
        out.erase("type");
      }
      if (schema.items != nullptr) out["items"] = value_schema(*schema.items, version, true, uses);
  }
  add_facts(schema, version, uses, out);
  return out;
}

// Version 2 does without: old clients look at each value before they send it, and would refuse what came since.
void add_words(const Schema& object, const Field& field, Json& out) {
  const std::span<const FieldWords> all(kFieldWords, kFieldWordCount);
  const auto place = [](const FieldWords& w) { return std::pair(w.type, w.field); };
  const auto found = std::ranges::lower_bound(all, std::pair(object.name, field.name), {}, place);
  if (found == all.end() || place(*found) != std::pair(object.name, field.name)) return;
  if (!found->fallback.empty()) out["default"] = Json::parse(found->fallback);
  if (found->values.empty()) return;
  Json& of_value = field.schema->kind == ValueKind::kList ? out["items"] : out;
  for (std::string_view value : split(found->values, '|')) of_value["enum"].push_back(value);
}

constexpr std::pair<std::string_view, std::string_view> kMetadataDescriptions[] = {
    {"annotations", "Annotations are notes of any tool about the object. They cannot be selected by."},
    {"creationTimestamp", "CreationTimestamp is a timestamp that the server sets when it creates the object."},
    {"deletionGracePeriodSeconds", "How long the object was given to end when it was deleted."},
    {"deletionTimestamp", "Set by the server once the object is being deleted: when its time to end is over."},
    {"finalizers", "A deleted object stays until whoever put these here has taken them away."},
    {"generateName", "Where there is no name, the server makes one that begins with this."},
    {"generation", "Counts the changes of what is asked of the object."},
    {"labels", "Keys and values by which objects are selected."},
    {"managedFields", "Who has written which fields, for server-side apply."},
    {"name", "Unique among the objects of this kind in a namespace. It cannot be changed."},
    {"namespace", "Where the object lives; empty for kinds that belong to the whole cluster."},
    {"ownerReferences", "The objects that this one belongs to. It is deleted when all of them are gone."},
    {"resourceVersion", "Changes with each write. An update that names an older one is refused."},
    {"selfLink", "Not used any more."},
    {"uid", "Set by the server; tells the object from earlier and later ones of its name."},
};

// Of the fields that every custom object has, and that its definition does not describe; empty for all others.
std::string_view common_description(const Schema& object, const Field& field) {
  constexpr std::string_view kObjectMeta = "meta/v1.ObjectMeta";
  if (object.name == kObjectMeta)
    for (const auto& [name, text] : kMetadataDescriptions)
      if (name == field.name) return text;
  const Field* metadata = object.custom ? object.find("metadata") : nullptr;
  if (metadata == nullptr || metadata->schema->name != kObjectMeta) return {};
  if (field.name == "apiVersion") return "APIVersion defines the group and version in which the object is written.";
  if (field.name == "kind") return "Kind is the name of the object's type.";
  return field.name == "metadata" ? "Standard object's metadata." : "";
}

Json field_schema(const Schema& object, const Field& field, OpenApi version, std::set<const Schema*>* uses) {
  const std::string_view text = common_description(object, field);
  Json schema = value_schema(*field.schema, version, field.patch == 0 && text.empty(), uses);
  if (!text.empty()) schema["description"] = text;
  if (field.patch != 0) {
    std::vector<std::string> names;
    if ((field.patch & kPatchMerge) != 0) names.emplace_back("merge");
    if ((field.patch & kPatchRetainKeys) != 0) names.emplace_back("retainKeys");
    if ((field.patch & kPatchReplaceObject) != 0) names.emplace_back("replace");
    schema["x-kubernetes-patch-strategy"] = join(names, ",");
  }
  if (version == OpenApi::kV3 && !object.name.empty()) add_words(object, field, schema);
  return schema;
}

void add_fields(const Schema& object, OpenApi version, std::set<const Schema*>* uses, Json& properties,
                Json& required) {
  for (const Field& field : object.fields) {
    if (field.inlined) {
      add_fields(*field.schema, version, uses, properties, required);
      continue;
    }
    properties[std::string(field.name)] = field_schema(object, field, version, uses);
    if (field.required && !(field.schema->nullable && version == OpenApi::kV2)) required.push_back(field.name);
  }
}

// The texts of a definition, at the same places of what was made of it.
void add_descriptions(const Json& openapi, Json& out) {
  for (const char* key : {"description", "title"})
    if (const Json& text = json::find(openapi, key); text.is_string()) out[key] = text;
  for (const char* key : {"items", "additionalProperties"})
    if (auto it = out.find(key); it != out.end() && it->is_object()) add_descriptions(json::find(openapi, key), *it);
  if (auto it = out.find("properties"); it != out.end())
    for (auto property = it->begin(); property != it->end(); ++property)
      if (!property->contains("$ref")) add_descriptions(json::find(openapi, {"properties", property.key()}), *property);
}

Json kind_entry(const Resource& resource, std::string_view kind) {
  return Json::array({{{"group", resource.group}, {"kind", kind}, {"version", resource.version}}});
}

}  // namespace

Json object_schema(const Schema& object, OpenApi version, std::set<const Schema*>* uses) {
  Json properties = Json::object(), required = Json::array();
  add_fields(object, version, uses, properties, required);
  Json schema = {{"type", "object"}};
  if (!properties.empty()) schema["properties"] = std::move(properties);
  if (!required.empty()) schema["required"] = std::move(required);
  add_facts(object, version, uses, schema);
  return schema;
}

Json custom_schema(const Resource& resource, OpenApi version) {
  if (version == OpenApi::kV2 && resource.schema->keeps_unknown)
    return {{"type", "object"}, {"x-kubernetes-group-version-kind", kind_entry(resource, resource.kind)}};
  Json schema = object_schema(*resource.schema, version, nullptr);
  schema["type"] = "object";
  const Json definition = definition_of(resource)->json();
  for (const Json& v : json::array_or_empty(json::find(definition, {"spec", "versions"})))
    if (json::str(v, "name") == resource.version) {
      add_descriptions(json::find(v, {"schema", "openAPIV3Schema"}), schema);
      for (const Json& field : json::list_of(v, "selectableFields"))
        if (const std::string path = json::str(field, "jsonPath"); version == OpenApi::kV3 && path.starts_with('.'))
          schema["x-kubernetes-selectable-fields"].push_back(Json{{"fieldPath", path.substr(1)}});
    }
  schema["x-kubernetes-group-version-kind"] = kind_entry(resource, resource.kind);
  return schema;
}

Json custom_list_schema(const Resource& resource, OpenApi version) {
  Json text = {{"type", "string"}};
  return {{"type", "object"},
          {"description", std::string(resource.list_kind) + " is a list of " + std::string(resource.kind)},
          {"required", {"items"}},
          {"properties",
           {{"apiVersion", text},
            {"kind", text},
            {"metadata", reference(kMeta + "ListMeta", version, true)},
            {"items", {{"type", "array"}, {"items", reference(schema_name(resource), version, true)}}}}},
          {"x-kubernetes-group-version-kind", kind_entry(resource, resource.list_kind)}};
}

std::vector<std::pair<std::string, Json>> scalar_schemas(OpenApi version) {
  Json either = {{"type", "string"}, {"format", "int-or-string"}};
  Json quantity = {{"type", "string"}};
  if (version == OpenApi::kV3) {
    either = {{"format", "int-or-string"}, {"oneOf", {{{"type", "integer"}}, {{"type", "string"}}}}};
    quantity = {{"oneOf", {{{"type", "string"}}, {{"type", "number"}}}}};
  }
  return {{kQuantityName, quantity},
          {kIntOrStringName, either},
          {kRawName, {{"type", "object"}}},
          {kMeta + "Time", {{"type", "string"}, {"format", "date-time"}}},
          {kMeta + "MicroTime", {{"type", "string"}, {"format", "date-time"}}},
          {kMeta + "Duration", {{"type", "string"}}},
          {kMeta + "FieldsV1", {{"type", "object"}}}};
}

const Schema* list_schema(const Resource& resource) {
  if (resource.custom != nullptr) return nullptr;
  return find_schema(std::string(resource.schema->name) + "List");
}

std::string schema_name(const Resource& resource) {
  if (resource.custom == nullptr) return resource.schema->openapi_name();
  std::string name;
  for (auto part : split(resource.group, '.')) name = std::string(part) + (name.empty() ? "" : ".") + name;
  return name + "." + std::string(resource.version) + "." + std::string(resource.kind);
}

std::string list_schema_name(const Resource& resource) {
  if (resource.custom != nullptr) return schema_name(resource) + "List";
  const Schema* list = list_schema(resource);
  return list != nullptr ? list->openapi_name() : schema_name(resource);
}

KindsOfSchema kinds_of_schemas(const Catalog& catalog) {
  KindsOfSchema kinds;
  auto add = [&](const Schema* schema, std::string_view group, std::string_view version, std::string_view kind) {
    if (schema == nullptr) return;
    Json entry = {{"group", group}, {"kind", kind}, {"version", version}};
    Json& list = kinds[schema];
    for (const auto& known : list)
      if (known == entry) return;
    list.push_back(std::move(entry));
  };
  for (const auto& row : catalog.all()) {
    if (row->custom == nullptr) {
      add(row->schema, row->group, row->version, row->kind);
      if (row->allows(Verb::kList)) add(list_schema(*row), row->group, row->version, row->list_kind);
    }
    for (const auto& sub : row->subresources)
      if (sub.extra_verbs.empty() && sub.schema != row->schema) add(sub.schema, sub.group, sub.version, sub.kind);
    for (const char* shared : {"DeleteOptions", "WatchEvent"})
      add(find_schema(std::string("meta/v1.") + shared), row->group, row->version, shared);
  }
  return kinds;
}

}  // namespace skerry::api
