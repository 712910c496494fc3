#include "delivery/fleet/plan/room.h"

#include <algorithm>
#include <cmath>

namespace skerry::fleet {
namespace {

std::string amount_text(const std::string& name, double thousandths) {
  const auto whole = [](double value) { return static_cast<int64_t>(std::ceil(std::clamp(value, 0.0, 1e18))); };
  if (name.ends_with("memory") || name.ends_with("storage"))
    return std::to_string(whole(thousandths / 1000 / (1 << 20))) + "Mi";
  return json::Quantity::milli(whole(thousandths)).to_string();
}

}  // namespace

std::string quota_key(const std::string& ns, const std::string& quota, const std::string& resource) {
  return "quota " + ns + "/" + quota + ": " + resource;
}

void add_amounts(Amounts& to, const api::ResourceAmounts& amounts, double times, const std::string& prefix) {
  for (const auto& [name, amount] : amounts) to[prefix + name] += std::round(amount.as_double() * 1000) * times;
}

void raise_amounts(Amounts& to, const Amounts& at_least) {
  for (const auto& [name, amount] : at_least) {
    double& most = to[name];
    most = std::max(most, amount);
  }
}

void Demand::add(const Demand& other) {
  for (const auto& [name, amount] : other.once)
    if (amount != 0) once[name] += amount;
  for (const auto& [name, amount] : other.per_node) per_node[name] += amount;
  raise_amounts(largest_pod, other.largest_pod);
  raise_amounts(surge, other.surge);
}

std::vector<Finding> check_room(const Demand& demand, const Json& room, const Amounts& quotas) {
  const auto told = [&](std::string_view what, const std::string& name) {
    const Json& value = json::find(room, {what, name});
    return value.is_number() ? value.get<double>() : 0;
  };
  const auto nodes = static_cast<double>(json::integer(room, "nodes"));
  Amounts more = demand.once, surge = demand.surge, largest = demand.largest_pod;
  for (const auto& [name, amount] : demand.per_node) more[name] += amount * nodes;
  for (const auto& [name, amount] : surge) more.try_emplace(name);
  for (const auto& [name, amount] : largest) more.try_emplace(name);
  if (nodes < 1 && !largest.empty()) return {{"capacity", "it has no schedulable node"}};

  std::vector<Finding> out;
  for (const auto& [name, amount] : more) {
    const auto quota = quotas.find(name);
    const bool of_nodes = quota == quotas.end();
    const char* check = of_nodes ? "capacity" : "quota";
    const double limit = of_nodes ? told("allocatable", name) : quota->second, free = limit - told("taken", name);
    if (largest[name] > told("largest", name))
      out.push_back({check, name + ": a pod asks for " + amount_text(name, largest[name]) +
                                ", and the largest node has " + amount_text(name, told("largest", name))});
    else if (amount > 0 && amount > free)
      out.push_back({check, name + ": " + amount_text(name, amount) + " more is needed, and " +
                                amount_text(name, free) + " of " + amount_text(name, limit) + " is free"});
    else if (surge[name] > 0 && surge[name] > free)
      out.push_back({check,
                     name + ": a rolling update has no capacity for its extra pod of " +
                         amount_text(name, surge[name]) + "; set maxUnavailable",
                     false});
  }
  return out;
}

}  // namespace skerry::fleet
