// The words of OpenAPI that become rules of a Schema, and how each is written. For src/kube/api's own use.
#pragma once

#include <string_view>

#include "kube/api/schema.h"

namespace skerry::api {

struct SchemaWord {
  enum class Form { kNumber, kText, kTexts, kJson, kJsonList, kSchema, kSchemas };
  std::string_view name;
  Keyword keyword;
  Form form;
};

// exclusiveMinimum and exclusiveMaximum stand beside "minimum" and "maximum" and have no row of their own.
inline constexpr SchemaWord kSchemaWords[] = {
    {"enum", Keyword::kEnum, SchemaWord::Form::kJsonList},
    {"default", Keyword::kDefault, SchemaWord::Form::kJson},
    {"format", Keyword::kFormat, SchemaWord::Form::kText},
    {"pattern", Keyword::kPattern, SchemaWord::Form::kText},
    {"minimum", Keyword::kMinimum, SchemaWord::Form::kNumber},
    {"maximum", Keyword::kMaximum, SchemaWord::Form::kNumber},
    {"multipleOf", Keyword::kMultipleOf, SchemaWord::Form::kNumber},
    {"minLength", Keyword::kMinLength, SchemaWord::Form::kNumber},
    {"maxLength", Keyword::kMaxLength, SchemaWord::Form::kNumber},
    {"minItems", Keyword::kMinItems, SchemaWord::Form::kNumber},
    {"maxItems", Keyword::kMaxItems, SchemaWord::Form::kNumber},
    {"minProperties", Keyword::kMinProperties, SchemaWord::Form::kNumber},
    {"maxProperties", Keyword::kMaxProperties, SchemaWord::Form::kNumber},
    {"allOf", Keyword::kAllOf, SchemaWord::Form::kSchemas},
    {"anyOf", Keyword::kAnyOf, SchemaWord::Form::kSchemas},
    {"oneOf", Keyword::kOneOf, SchemaWord::Form::kSchemas},
    {"not", Keyword::kNot, SchemaWord::Form::kSchema},
    {"x-kubernetes-list-map-keys", Keyword::kListKeys, SchemaWord::Form::kTexts},
    {"x-kubernetes-patch-merge-key", Keyword::kMergeKey, SchemaWord::Form::kText},
    {"x-kubernetes-validations", Keyword::kValidations, SchemaWord::Form::kJson},
};

}  // namespace skerry::api
