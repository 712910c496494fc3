#include "net/gateway/classes.h"

#include "net/gateway/conditions.h"

namespace skerry::gateway {

bool is_own_class(const Item& item) {
  return item.kind == "GatewayClass" && item.spec("controllerName") == kController;
}

Fault fault_of_class(const Item& gateway_class) {
  if (gateway_class.spec("parametersRef").is_null()) return {};
  return {"InvalidParameters", "Skerry's classes have no parameters"};
}

Json status_of_class(const World& world, const Item& gateway_class) {
  Conditions conditions(world, gateway_class, gateway_class.status());
  conditions.unless("Accepted", fault_of_class(gateway_class));
  Json status;
  status["conditions"] = conditions.list();
  for (const std::string& name : world.features) status["supportedFeatures"].emplace_back()["name"] = name;
  return status;
}

}  // namespace skerry::gateway
