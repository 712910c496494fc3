#include "kube/api/stored_quantities.h"

#include <algorithm>

#include "kube/api/quantity.h"

namespace skerry::api {

void keep_stored_quantities(const Schema& schema, const Json& stored, Json& value) {
  if (stored.type() != value.type() || stored == value) return;
  if (schema.kind == ValueKind::kQuantity && value.is_string()) {
    const auto parsed = Quantity::parse(stored.get_ref<const std::string&>());
    if (parsed && parsed->to_string() == value.get_ref<const std::string&>()) value = stored;
  } else if (schema.items != nullptr && value.is_array()) {
    for (size_t i = 0; i < std::min(stored.size(), value.size()); ++i)
      keep_stored_quantities(*schema.items, stored[i], value[i]);
  } else if (value.is_object()) {
    for (const auto& [name, member] : value.items()) {
      const Field* field = schema.find(name);
      if (const Schema* inner = field != nullptr ? field->schema : schema.items)
        keep_stored_quantities(*inner, json::find(stored, name), member);
    }
  }
}

void keep_stored_template_quantities(const Json& stored, Json& pod_template) {
  keep_stored_quantities(*find_schema("core/v1.PodTemplateSpec"), stored, pod_template);
}

}  // namespace skerry::api
