#include "kube/api/expression_types.h"

#include <algorithm>
#include <vector>

#include "lib/json/json.h"

namespace skerry::api {
namespace {

using cel::Kind;
using cel::Type;
using cel::TypeRef;

// Kubernetes' sizes, in bytes of JSON.
constexpr uint64_t kMostText = 3 * 1024 * 1024 - 2;  // without the quotes or brackets

TypeRef sized(const TypeRef& type, uint64_t max_size, uint64_t min_json) {
  auto out = std::make_shared<Type>(*type);
  out->max_size = max_size;
  out->min_json = min_json;
  return out;
}

uint64_t bound_of(const Schema& schema, Keyword keyword, uint64_t otherwise) {
  const Rule* rule = schema.rule(keyword);
  return rule != nullptr ? static_cast<uint64_t>(std::clamp(rule->number, 0.0, 9e15)) : otherwise;
}

// maxLength counts code points, of which each may take four bytes.
uint64_t longest_text(const Schema& schema) {
  if (schema.rule(Keyword::kMaxLength) != nullptr) return 4 * bound_of(schema, Keyword::kMaxLength, 0);
  const Rule* choices = schema.rule(Keyword::kEnum);
  if (choices == nullptr) return kMostText;
  uint64_t longest = 0;
  for (std::string_view text : choices->texts)
    if (auto value = json::parse_json(text); value && value->is_string())
      longest = std::max<uint64_t>(longest, value->get_ref<const std::string&>().size());
  return longest;
}

TypeRef text_type(const Schema& schema) {
  const Rule* rule = schema.rule(Keyword::kFormat);
  const std::string_view format = rule != nullptr ? rule->text() : "";
  if (format == "byte") return sized(cel::simple(Kind::kBytes), bound_of(schema, Keyword::kMaxLength, kMostText), 2);
  if (format == "duration") return sized(cel::simple(Kind::kDuration), 32, 3);
  if (format == "date") return sized(cel::simple(Kind::kTimestamp), 12, 12);
  if (format == "date-time") return sized(cel::simple(Kind::kTimestamp), 32, 21);
  static const TypeRef any_length = sized(cel::simple(Kind::kString), kMostText, 2);
  const uint64_t longest = longest_text(schema);
  return longest == kMostText ? any_length : sized(cel::simple(Kind::kString), longest, 2);
}

class TypeReader {
 public:
  explicit TypeReader(bool names_only) : names_only_(names_only) {}

  TypeRef read(const Schema& schema, const std::string& name) {
    static const TypeRef truth = sized(cel::simple(Kind::kBool), 0, 4), real = sized(cel::simple(Kind::kDouble), 0, 1),
                         whole = sized(cel::simple(Kind::kInt), 0, 1),
                         time = sized(cel::simple(Kind::kTimestamp), 32, 21),
                         bytes = sized(cel::simple(Kind::kBytes), kMostText, 2), any = cel::simple(Kind::kDyn);
    switch (schema.kind) {
      case ValueKind::kBool:
        return truth;
      case ValueKind::kDouble:
        return real;
      case ValueKind::kInt32:
      case ValueKind::kInt64:
        return whole;
      case ValueKind::kString:
      case ValueKind::kDuration:
        return text_type(schema);
      case ValueKind::kBytes:
        return bytes;
      case ValueKind::kTime:
      case ValueKind::kMicroTime:
        return time;
      case ValueKind::kIntOrString:
        return sized(any, schema.rule(Keyword::kMaxLength) != nullptr ? longest_text(schema) : kMostText, 1);
      case ValueKind::kList:
        return list_type(schema, name);
      case ValueKind::kMap:
        return map_type(schema, name);
      case ValueKind::kObject:
        return object_type(schema, name);
      default:
        return schema.custom ? nullptr : any;
    }
  }

 private:
  TypeRef list_type(const Schema& schema, const std::string& name) {
    const TypeRef element = schema.items != nullptr ? read(*schema.items, name + ".@idx") : nullptr;
    if (element == nullptr) return nullptr;
    auto out = std::make_shared<Type>(*cel::list_of(element));
    out->max_size = bound_of(schema, Keyword::kMaxItems, kMostText / (element->min_json + 1));
    out->min_json = 2;
    out->merge = schema.list_type == ListType::kSet   ? cel::Merge::kSet
                 : schema.list_type == ListType::kMap ? cel::Merge::kMap
                                                      : cel::Merge::kAtomic;
    for (std::string_view key : schema.list_keys()) out->merge_keys.push_back(escape_field(key));
    return out;
  }

  TypeRef map_type(const Schema& schema, const std::string& name) {
    // `additionalProperties: true` says nothing of the values: there is no field to be seen.
    if (schema.custom && schema.items->kind == ValueKind::kAny && !schema.items->keeps_unknown)
      return sized(cel::object(name, {}), 0, 2);
    const TypeRef value = read(*schema.items, name + ".@elem");
    if (value == nullptr) return nullptr;
    return sized(cel::map_of(sized(cel::simple(Kind::kString), 0, 2), value),
                 bound_of(schema, Keyword::kMaxProperties, kMostText / (value->min_json + 6)), 2);
  }

  TypeRef object_type(const Schema& schema, const std::string& name) {
    if (!schema.custom && std::find(above_.begin(), above_.end(), &schema) != above_.end())
      return cel::simple(Kind::kDyn);
    above_.push_back(&schema);
    std::vector<Type::Field> fields;
    uint64_t min_json = 2;
    add_fields(schema, name, fields, min_json);
    above_.pop_back();
    return sized(cel::object(name, std::move(fields)), 0, min_json);
  }

  void add_fields(const Schema& schema, const std::string& name, std::vector<Type::Field>& fields, uint64_t& min_json) {
    for (const Field& field : schema.fields) {
      if (field.inlined) {
        add_fields(*field.schema, name, fields, min_json);
        continue;
      }
      const std::string key(field.name);
      const TypeRef type = names_only_ && field.schema->name == "meta/v1.ObjectMeta"
                               ? metadata_type(schema, name + "." + key)
                               : read(*field.schema, name + "." + key);
      if (type == nullptr) continue;
      if (field.required && field.schema->rule(Keyword::kDefault) == nullptr)
        min_json += key.size() + type->min_json + 4;
      if (std::string escaped = escape_field(key); !escaped.empty()) fields.push_back({std::move(escaped), key, type});
    }
  }

  // A schema that declares both names of a resource is taken as it is, with its bounds.
  TypeRef metadata_type(const Schema& resource, const std::string& name) {
    if (const Rule* rule = resource.rule(Keyword::kMetadata)) {
      const auto declares = [&](std::string_view key) {
        const Field* field = rule->schemas[0].find(key);
        return field != nullptr && field->schema->kind == ValueKind::kString;
      };
      if (declares("name") && declares("generateName")) return read(rule->schemas[0], name);
    }
    static const Schema kText{.kind = ValueKind::kString};
    const TypeRef text = text_type(kText);
    return sized(cel::object(name, {{"name", "name", text}, {"generateName", "generateName", text}}), 0, 2);
  }

  const bool names_only_;
  std::vector<const Schema*> above_;  // built-in objects in which this one stands
};

}  // namespace

TypeRef type_of(const Schema& schema, bool names_only, const std::string& name) {
  return TypeReader(names_only).read(schema, name);
}

std::string escape_field(std::string_view name) {
  constexpr std::string_view kKeywords[] = {"true",     "false",   "null",      "in",       "as",  "break",  "const",
                                            "continue", "else",    "for",       "function", "if",  "import", "let",
                                            "loop",     "package", "namespace", "return",   "var", "void",   "while"};
  if (name.empty() || (name[0] >= '0' && name[0] <= '9')) return "";
  if (std::find(std::begin(kKeywords), std::end(kKeywords), name) != std::end(kKeywords))
    return "__" + std::string(name) + "__";
  std::string out;
  for (size_t i = 0; i < name.size(); ++i) {
    char c = name[i];
    if (name.substr(i).starts_with("__")) out += "__underscores__", ++i;
    else if (c == '.') out += "__dot__";
    else if (c == '-') out += "__dash__";
    else if (c == '/') out += "__slash__";
    else if (c == '_' || (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z')) out += c;
    else return "";
  }
  return out;
}

}  // namespace skerry::api
