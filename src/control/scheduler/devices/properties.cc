#include "control/scheduler/devices/properties.h"

#include <algorithm>

namespace skerry::scheduler {
namespace {

api::Quantity quantity_at(const Json& holder, std::string_view key) {
  return api::Quantity::from_json(json::find(holder, key));
}

// Either side may write the driver's own domain or leave it out.
const Json& by_qualified_name(const Json& map, const OfferedDevice& device, const std::string& name) {
  if (const Json& exact = json::find(map, name); !exact.is_null()) return exact;
  const std::string domain = json::str(*device.slice, "driver") + "/";
  const std::string other = name.starts_with(domain) ? name.substr(domain.size()) : domain + name;
  return json::find(map, other);
}

std::optional<api::Quantity> rounded_by_policy(api::Quantity amount, const Json& policy) {
  if (const Json& values = json::list_of(policy, "validValues"); !values.empty()) {
    for (const Json& value : values)  // ascending
      if (const auto valid = api::Quantity::from_json(value); valid >= amount) return valid;
    return std::nullopt;
  }
  const Json& range = json::find(policy, "validRange");
  const api::Quantity least = quantity_at(range, "min");
  amount = std::max(amount, least);
  if (const int64_t step = quantity_at(range, "step").value(); step > 0) {
    const int64_t above = (amount - least).value();
    amount = least + api::Quantity::units(above) + api::Quantity::units((step - above % step) % step);
  }
  if (range.contains("max") && amount > quantity_at(range, "max")) return std::nullopt;
  return amount;
}

}  // namespace

const Json& attribute_of(const OfferedDevice& device, const std::string& name) {
  return by_qualified_name(json::find(*device.device, "attributes"), device, name);
}

std::optional<api::ResourceAmounts> capacity_taken(const OfferedDevice& device, const Json& requested) {
  const Json& capacities = json::object_or_empty(json::find(*device.device, "capacity"));
  for (const auto& [name, amount] : json::object_or_empty(requested).items()) {
    const Json& capacity = by_qualified_name(capacities, device, name);
    if (capacity.is_null() || api::Quantity::from_json(amount) > quantity_at(capacity, "value")) return std::nullopt;
  }
  api::ResourceAmounts taken;
  if (!json::boolean(*device.device, "allowMultipleAllocations")) return taken;
  for (const auto& [name, capacity] : capacities.items()) {
    const Json &policy = json::find(capacity, "requestPolicy"), &amount = by_qualified_name(requested, device, name);
    if (amount.is_null())
      taken[name] = policy.contains("default") ? quantity_at(policy, "default") : quantity_at(capacity, "value");
    else if (const auto rounded = rounded_by_policy(api::Quantity::from_json(amount), policy)) taken[name] = *rounded;
    else return std::nullopt;
  }
  return taken;
}

bool has_capacity_for(const OfferedDevice& device, const api::ResourceAmounts& consumed,
                      const api::ResourceAmounts& more) {
  return std::ranges::all_of(more, [&](const auto& wanted) {
    const auto used = consumed.find(wanted.first);
    const api::Quantity all = quantity_at(json::find(*device.device, {"capacity", wanted.first}), "value");
    return wanted.second <= (used == consumed.end() ? all : all - used->second);
  });
}

}  // namespace skerry::scheduler
