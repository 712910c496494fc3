#include "control/scheduler/devices/demand.h"

namespace skerry::scheduler {

Status DemandReader::add_selectors(DeviceWish& wish, const std::string& origin, const Json& holder) {
  constexpr size_t kMostCompiledBytes = 256 << 10;
  size_t number = 0;
  for (const Json& selector : json::list_of(holder, "selectors")) {
    const std::string expression = json::str(selector, {"cel", "expression"});
    const std::string where = origin + ": selector #" + std::to_string(number++);
    if (!compiled_.contains(expression)) {
      auto program = api::compile_device_selector(expression);
      if (!program) return Error(Reason::kInvalid, where + ": CEL compile error: " + program.error().message);
      if (compiled_bytes_ > kMostCompiledBytes) *this = {};
      compiled_bytes_ += expression.size();
      compiled_.emplace(expression, std::move(*program));
    }
    wish.selectors.push_back({where, compiled_.at(expression)});
  }
  return {};
}

Result<DeviceDemand> DemandReader::read(const Json& claim, const FindClass& find_class) {
  const Json& devices = json::find(claim, {"spec", "devices"});
  const std::string key = json::str(claim, {"metadata", "namespace"}) + "/" + json::str(claim, {"metadata", "name"});
  DeviceDemand demand;
  const auto add_wish = [&](const std::string& name, const Json& spec) -> Status {
    const std::string class_name = json::str(spec, "deviceClassName");
    const Json device_class = find_class(class_name);
    if (device_class.is_null())
      return Error(Reason::kNotFound, "request " + name + ": device class " + class_name + " does not exist");
    DeviceWish wish{.name = name,
                    .all = json::str(spec, "allocationMode") == "All",
                    .admin = json::boolean(spec, "adminAccess"),
                    .count = json::integer(spec, "count", 1),
                    .tolerations = json::find(spec, "tolerations"),
                    .capacity = json::find(spec, {"capacity", "requests"}),
                    .class_config = json::find(device_class, {"spec", "config"})};
    TRY(add_selectors(wish, "class " + class_name, json::find(device_class, "spec")));
    TRY(add_selectors(wish, "claim " + key, spec));
    demand.requests.back().push_back(std::move(wish));
    return {};
  };
  for (const Json& request : json::list_of(devices, "requests")) {
    const std::string name = json::str(request, "name");
    demand.requests.emplace_back();
    if (request.contains("exactly")) TRY(add_wish(name, request["exactly"]));
    for (const Json& choice : json::list_of(request, "firstAvailable"))
      TRY(add_wish(name + "/" + json::str(choice, "name"), choice));
  }
  for (const Json& constraint : json::list_of(devices, "constraints")) {
    const bool distinct = !constraint.contains("matchAttribute");
    demand.constraints.push_back({json::strings(json::find(constraint, "requests")),
                                  json::str(constraint, distinct ? "distinctAttribute" : "matchAttribute"), distinct});
  }
  demand.config = json::find(devices, "config");
  return demand;
}

}  // namespace skerry::scheduler
