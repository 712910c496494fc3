#include "kube/api/schema_builder.h"

#include <algorithm>
#include <vector>

#include "kube/api/schema_words.h"

namespace skerry::api {
namespace {

constexpr int kMaxNesting = 100;

constexpr Schema plain(ValueKind kind, bool keeps_unknown = false) {
  Schema schema;
  schema.kind = kind;
  schema.custom = true;
  schema.keeps_unknown = keeps_unknown;
  return schema;
}

// Most values have nothing but a type: they share these.
constexpr Schema kPlain[] = {plain(ValueKind::kString),   plain(ValueKind::kInt64),       plain(ValueKind::kDouble),
                             plain(ValueKind::kBool),     plain(ValueKind::kIntOrString), plain(ValueKind::kAny),
                             plain(ValueKind::kAny, true)};

bool is_plain(const Schema& s) {
  return s.rules.empty() && s.fields.empty() && s.items == nullptr && !s.nullable && !s.embedded && !s.atomic;
}

// Of a value that may be an integer or a string OpenAPI wants to hear it twice; the kind says it.
bool says_int_or_string(const Json& any_of) {
  return any_of.is_array() && any_of.size() == 2 && json::str(any_of[0], "type") == "integer" &&
         json::str(any_of[1], "type") == "string";
}

class SchemaBuilder {
 public:
  explicit SchemaBuilder(SchemaMemory& memory) : memory_(memory) {}

  Result<const Schema*> root(const Json& openapi) {
    Schema root = TRY(make(openapi, 0, true));
    return keep(root);
  }

 private:
  const Schema* keep(const Schema& schema) {
    if (is_plain(schema))
      for (const Schema& p : kPlain)
        if (p.kind == schema.kind && p.keeps_unknown == schema.keeps_unknown) return &p;
    return memory_.arena.copy(std::vector<Schema>{schema}).data();
  }
  std::string_view keep(std::string_view text) { return memory_.arena.copy(text); }

  static ValueKind kind_of(const Json& openapi) {
    const std::string type = json::str(openapi, "type");
    if (json::boolean(openapi, "x-kubernetes-int-or-string")) return ValueKind::kIntOrString;
    if (type == "object") {
      const Json& more = json::find(openapi, "additionalProperties");
      return more.is_object() || more == true ? ValueKind::kMap : ValueKind::kObject;
    }
    return type == "array"     ? ValueKind::kList
           : type == "string"  ? ValueKind::kString
           : type == "integer" ? ValueKind::kInt64
           : type == "number"  ? ValueKind::kDouble
           : type == "boolean" ? ValueKind::kBool
                               : ValueKind::kAny;
  }

  Result<Schema> make(const Json& openapi, int depth, bool root = false) {
    if (++made_ > kMaxSchemas || depth > kMaxNesting)
      return Error(Reason::kBadRequest, "the schema is too large: it may describe " + std::to_string(kMaxSchemas) +
                                            " values, " + std::to_string(kMaxNesting) + " deep");
    Schema out = plain(kind_of(openapi));
    out.nullable = json::boolean(openapi, "nullable");
    out.keeps_unknown = json::boolean(openapi, "x-kubernetes-preserve-unknown-fields");
    out.embedded = root || json::boolean(openapi, "x-kubernetes-embedded-resource");
    out.atomic = json::str(openapi, "x-kubernetes-map-type") == "atomic";
    const std::string list_type = json::str(openapi, "x-kubernetes-list-type");
    out.list_type = list_type == "set"      ? ListType::kSet
                    : list_type == "map"    ? ListType::kMap
                    : list_type == "atomic" ? ListType::kAtomic
                                            : ListType::kNone;
    std::vector<Rule> rules;
    const Json& properties = json::object_or_empty(json::find(openapi, "properties"));
    const Json& items = json::find(openapi, "items");
    const Json& more = json::find(openapi, "additionalProperties");
    if (items.is_object() || out.kind == ValueKind::kList) out.items = keep(TRY(make(items, depth + 1)));
    else if (out.kind == ValueKind::kMap) out.items = keep(TRY(make(more, depth + 1)));
    if (out.embedded || !properties.empty())
      out.fields = TRY(fields(openapi, properties, out.embedded && out.kind == ValueKind::kObject, root, depth, rules));
    TRY(add_rules(openapi, properties, out.kind, depth, rules));
    out.rules = memory_.arena.copy(rules);
    if (root) out.embedded = false;
    return out;
  }

  // `resource`: it has what every object has.
  Result<std::span<const Field>> fields(const Json& openapi, const Json& properties, bool resource, bool root,
                                        int depth, std::vector<Rule>& rules) {
    const Json& required = json::array_or_empty(json::find(openapi, "required"));
    std::vector<Field> out;
    auto add = [&](std::string_view name, const Schema* schema, bool pointer = true) {
      const bool needed = std::find(required.begin(), required.end(), Json(name)) != required.end();
      out.push_back({keep(name), schema, 0, 0, false, pointer, false, needed});
    };
    for (const auto& [name, property] : properties.items()) {
      if (resource && name == "metadata") {
        // Its fields are known; what is asked of the name is a rule.
        if (json::find(property, "properties").is_object())
          rules.push_back({.keyword = Keyword::kMetadata,
                           .schemas = memory_.arena.copy(std::vector<Schema>{TRY(make(property, depth + 1))})});
        continue;
      }
      add(name, keep(TRY(make(property, depth + 1))));
    }
    if (resource) {
      for (const char* name : {"apiVersion", "kind"})
        if (!properties.contains(name)) add(name, &kPlain[0]);
      add("metadata", find_schema("meta/v1.ObjectMeta"), !root);
    }
    std::sort(out.begin(), out.end(), [](const Field& a, const Field& b) { return a.name < b.name; });
    return memory_.arena.copy(out);
  }

  Status add_rules(const Json& openapi, const Json& properties, ValueKind kind, int depth, std::vector<Rule>& rules) {
    std::vector<std::string_view> elsewhere;
    for (const Json& name : json::array_or_empty(json::find(openapi, "required")))
      if (name.is_string() && !properties.contains(name.get_ref<const std::string&>()) && name != "metadata")
        elsewhere.push_back(keep(std::string_view(name.get_ref<const std::string&>())));
    if (!elsewhere.empty()) rules.push_back({.keyword = Keyword::kRequired, .texts = memory_.arena.copy(elsewhere)});
    for (const SchemaWord& word : kSchemaWords) {
      const Json& value = json::find(openapi, word.name);
      if (value.is_null()) continue;
      if (kind == ValueKind::kIntOrString && word.keyword == Keyword::kAnyOf && says_int_or_string(value)) continue;
      Rule rule{word.keyword};
      switch (word.form) {
        case SchemaWord::Form::kNumber:
          if (!value.is_number()) continue;
          rule.number = value.get<double>();
          if (word.keyword == Keyword::kMinimum && json::boolean(openapi, "exclusiveMinimum"))
            rule.keyword = Keyword::kExclusiveMinimum;
          if (word.keyword == Keyword::kMaximum && json::boolean(openapi, "exclusiveMaximum"))
            rule.keyword = Keyword::kExclusiveMaximum;
          break;
        case SchemaWord::Form::kText:
          if (!value.is_string() || value == "") continue;
          rule.texts = one(value.get_ref<const std::string&>());
          if (word.keyword == Keyword::kPattern) rule.regex = TRY(pattern(value.get_ref<const std::string&>()));
          break;
        case SchemaWord::Form::kJson:
          rule.texts = one(json::dump(value));
          break;
        case SchemaWord::Form::kTexts:
        case SchemaWord::Form::kJsonList: {
          std::vector<std::string_view> texts;
          for (const Json& v : json::array_or_empty(value))
            texts.push_back(keep(std::string_view(
                word.form == SchemaWord::Form::kTexts && v.is_string() ? v.get<std::string>() : json::dump(v))));
          if (texts.empty()) continue;
          rule.texts = memory_.arena.copy(texts);
          break;
        }
        case SchemaWord::Form::kSchema:
          if (!value.is_object()) continue;
          rule.schemas = memory_.arena.copy(std::vector<Schema>{TRY(make(value, depth + 1))});
          break;
        case SchemaWord::Form::kSchemas: {
          std::vector<Schema> schemas;
          for (const Json& v : json::array_or_empty(value)) {
            if (kind == ValueKind::kIntOrString && says_int_or_string(json::find(v, "anyOf"))) continue;
            schemas.push_back(TRY(make(v, depth + 1)));
          }
          if (schemas.empty()) continue;
          rule.schemas = memory_.arena.copy(schemas);
        }
      }
      rules.push_back(rule);
    }
    return {};
  }

  std::span<const std::string_view> one(std::string_view text) {
    return memory_.arena.copy(std::vector<std::string_view>{keep(text)});
  }

  Result<const Regex*> pattern(const std::string& text) {
    auto it = memory_.patterns.find(text);
    if (it != memory_.patterns.end()) return &it->second;
    if (memory_.pattern_steps > kMaxPatternSteps)
      return Error(Reason::kBadRequest, "its patterns are too large together");
    it = memory_.patterns.emplace(text, TRY(Regex::compile(text))).first;
    memory_.pattern_steps += it->second.size();
    return &it->second;
  }

  SchemaMemory& memory_;
  size_t made_ = 0;
};

}  // namespace

Result<const Schema*> build_schema(const Json& openapi, SchemaMemory& memory) {
  return SchemaBuilder(memory).root(openapi);
}

Result<SchemaPtr> build_schema(const Json& openapi) {
  auto memory = std::make_shared<SchemaMemory>();
  const Schema* root = TRY(build_schema(openapi, *memory));
  return SchemaPtr(std::move(memory), root);
}

}  // namespace skerry::api
