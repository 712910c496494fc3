#include "node/common/node_resources.h"

#include "kube/api/quantity.h"
#include "kube/api/validate/pod_rules.h"

namespace skerry::agent {

bool is_extended_resource(std::string_view name) { return api::is_device_resource(name); }

Json extended_capacity(const Json& status) {
  Json extended;
  for (const auto& [name, amount] : json::object_or_empty(json::find(status, "capacity")).items())
    if (is_extended_resource(name)) extended[name] = amount;
  return extended;
}

Json with_extended_resources(Json status, const Json& before, const Json& of_plugins) {
  const Json written = extended_capacity(before);
  for (const char* list : {"capacity", "allocatable"})
    for (const Json* amounts : {&written, &json::find(of_plugins, list)})
      for (const auto& [name, amount] : json::object_or_empty(*amounts).items())
        status[list][name] = api::Quantity::from_json(amount).to_string();
  return status;
}

}  // namespace skerry::agent
