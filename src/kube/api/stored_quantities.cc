#include "kube/api/stored_quantities.h"

#include "kube/api/quantity.h"

namespace skerry::api {

void canonicalize_quantities(const Schema& schema, Json& value) {
  if (schema.kind == ValueKind::kQuantity && value.is_string()) {
    if (const auto parsed = Quantity::parse(value.get_ref<const std::string&>())) value = parsed->to_string();
  } else if (schema.items != nullptr && value.is_structured()) {
    for (Json& element : value) canonicalize_quantities(*schema.items, element);
  } else if (schema.kind == ValueKind::kObject && value.is_object()) {
    for (const auto& [name, member] : value.items())
      if (const Field* field = schema.find(name)) canonicalize_quantities(*field->schema, member);
  }
}

void canonicalize_template_quantities(Json& pod_template) {
  canonicalize_quantities(*find_schema("core/v1.PodTemplateSpec"), pod_template);
}

}  // namespace skerry::api
