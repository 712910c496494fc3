#include "kube/api/device_selector.h"

#include <map>

#include "kube/api/validate/devices.h"
#include "lib/cel/library.h"

namespace skerry::api {
namespace {

std::shared_ptr<cel::Type> no_larger_than(uint64_t size, const cel::TypeRef& type) {
  auto bounded = std::make_shared<cel::Type>(*type);
  bounded->max_size = size;
  return bounded;
}

// With the sizes that a slice allows, from which costs are estimated.
cel::TypeRef device_type() {
  const cel::TypeRef text = cel::simple(cel::Kind::kString), domain = no_larger_than(63, text);
  const auto by_domain_and_name = [&](const cel::TypeRef& value) {
    const cel::TypeRef by_name = no_larger_than(kMostDeviceItems, cel::map_of(no_larger_than(32, text), value));
    auto by_domain = no_larger_than(kMostDeviceItems, cel::map_of(domain, by_name));
    by_domain->any_field = true;  // a domain that the device does not know is an empty map
    return by_domain;
  };
  return cel::object(
      "kubernetes.DRADevice",
      {{"driver", "driver", domain},
       {"allowMultipleAllocations", "allowMultipleAllocations", cel::simple(cel::Kind::kBool)},
       {"attributes", "attributes", by_domain_and_name(no_larger_than(64, cel::simple(cel::Kind::kDyn)))},
       {"capacity", "capacity", by_domain_and_name(cel::opaque("kubernetes.Quantity"))}});
}

const cel::Environment& device_environment() {
  static const cel::Environment kEnvironment{.variables = {{"device", device_type()}}, .bindings = true};
  return kEnvironment;
}

// An attribute or a capacity.
cel::Value device_property(cel::Evaluation& e, const Json& property) {
  for (auto [key, function] : {std::pair{"version", "semver"}, {"value", "quantity"}})
    if (property.contains(key)) {
      const cel::Value text = e.string(json::str(property, key));
      return cel::overloads(function).front().run(e, &text);
    }
  return property.empty() ? e.error("unsupported attribute value") : cel::Value::json(e, property.front(), nullptr);
}

struct DeviceInExpression final : cel::LazyObject {
  DeviceInExpression(std::string_view its_driver, const Json& value) : driver(its_driver), device(value) {}

  cel::Value field(cel::Evaluation& e, std::string_view name) const override {
    if (name == "driver") return cel::Value::string(driver);
    if (name == "allowMultipleAllocations") return cel::Value::boolean(json::boolean(device, name));
    if (type.field(name) == nullptr) return e.error("no such key: " + std::string(name));
    auto& known = name == "attributes" ? attributes : capacity;
    if (!known) known = by_domain(e, name);
    return *known;
  }

  cel::Value by_domain(cel::Evaluation& e, std::string_view field) const {
    std::map<std::string_view, cel::Value> domains;
    for (const auto& [key, property] : json::object_or_empty(json::find(device, field)).items()) {
      const std::string_view full = key;
      const size_t slash = full.find('/');
      const cel::Value name = cel::Value::string(slash == full.npos ? full : full.substr(slash + 1));
      cel::Value& names =
          domains.try_emplace(slash == full.npos ? driver : full.substr(0, slash), cel::Value::map(e, 0)).first->second;
      if (!names.find(e, name)) names = names.insert(e, name, device_property(e, property));
    }
    cel::Value all = cel::Value::map(e, domains.size(), type.field(field)->type.get());
    for (const auto& [domain, names] : domains) all = all.insert(e, cel::Value::string(domain), names);
    return all;
  }

  const std::string_view driver;
  const Json& device;
  const cel::Type& type = *device_environment().variables.front().type;
  mutable std::optional<cel::Value> attributes, capacity;
};

}  // namespace

Result<DeviceSelector> compile_device_selector(std::string_view expression) {
  return cel::Program::compile(expression, device_environment());
}

Result<bool> selects_device(const DeviceSelector& selector, std::string_view driver, const Json& device,
                            uint64_t& steps_left) {
  cel::Evaluation evaluation({.steps = steps_left});
  const DeviceInExpression object(driver, device);
  const cel::Value variable = cel::Value::lazy(&object, &object.type);
  const cel::Value result = selector.run(evaluation, {&variable, 1});
  steps_left -= std::min(steps_left, evaluation.steps());
  if (result.is(cel::Kind::kBool)) return result.is_true();
  return Error(Reason::kInvalid, result.is_error() ? std::string(result.text())
                                                   : "CEL result of type " + std::string(cel::type_name(result)) +
                                                         " could not be converted to bool");
}

}  // namespace skerry::api
