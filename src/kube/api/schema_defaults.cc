#include "kube/api/schema_defaults.h"

#include "lib/json/extent.h"

namespace skerry::api {
namespace {

constexpr size_t kMaxDefaultBytes = 3 << 20;  // as many as a request may have

class DefaultSetter {
 public:
  Status set(const Schema& schema, Json& value) {
    if (!schema.custom) return {};
    if (value.is_object()) {
      for (const Field& field : schema.fields) {
        auto it = value.find(field.name);
        if (it == value.end() || (it->is_null() && !field.schema->nullable)) {
          const Rule* rule = field.schema->rule(Keyword::kDefault);
          if (rule == nullptr) continue;
          TRY(count(rule->text()));
          it = value.emplace(std::string(field.name), Json()).first;
          *it = Json::parse(rule->text());
        }
        TRY(set(*field.schema, *it));
      }
      if (schema.kind == ValueKind::kMap)
        for (Json& element : value) TRY(set_element(*schema.items, element));
    } else if (value.is_array() && schema.kind == ValueKind::kList) {
      for (Json& element : value) TRY(set_element(*schema.items, element));
    }
    return {};
  }

 private:
  Status set_element(const Schema& schema, Json& element) {
    if (const Rule* rule = element.is_null() && !schema.nullable ? schema.rule(Keyword::kDefault) : nullptr) {
      TRY(count(rule->text()));
      element = Json::parse(rule->text());
    }
    return set(schema, element);
  }

  Status count(std::string_view text) {
    bytes_ += text.size();
    values_ += json::extent_of_text(text).values;
    if (bytes_ <= kMaxDefaultBytes && values_ <= json::kMaxBodyValues) return {};
    return Error(Reason::kRequestEntityTooLarge, "Request entity too large: the defaults of its schema add too much");
  }

  size_t bytes_ = 0, values_ = 0;
};

}  // namespace

Status set_schema_defaults(const Schema& schema, Json& value) { return DefaultSetter().set(schema, value); }

}  // namespace skerry::api
