// DeviceClasses, and what claims and slices of devices share with them and with each other.
#include "kube/api/validate/devices.h"

#include "kube/api/device_selector.h"
#include "lib/base/regex.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

constexpr size_t kLongestDeviceText = 10 * 1024;  // of an expression, or of a driver's data
constexpr uint64_t kMostSelectorCost = 1'000'000;

void check_device_expression(const Spot& expression) {
  if (expression.text().size() > kLongestDeviceText) return expression.no_longer_than(kLongestDeviceText);
  const auto program = compile_device_selector(expression.text());
  if (!program) expression.invalid("compilation failed: " + program.error().message);
  else if (program->type().kind != cel::Kind::kBool && !cel::is_dyn(program->type()))
    expression.invalid("must evaluate to bool or the unknown type, not " + cel::to_string(program->type()));
  else if (program->estimated_cost().most > kMostSelectorCost) expression.forbidden("too complex, exceeds cost limit");
}

void check_device_class(const Spot& device_class) {
  const Spot spec = device_class["spec"], name = spec["extendedResourceName"];
  check_device_selectors(spec["selectors"]);
  for (const Spot& configuration : spec["config"].at_most(kMostDeviceItems)) check_device_configuration(configuration);
  if (name && !is_device_resource(name.text())) name.invalid("must be a valid extended resource name");
}

}  // namespace

void check_pool_name(const Spot& name) {
  if (!name.need()) return;
  name.no_longer_than(253);
  for (std::string_view part : split(name.text(), '/'))
    if (!name.errors().full()) name.check(dns_subdomain_problem, part);
}

void check_attribute_name(const Spot& where, std::string_view name) {
  static const Regex kIdentifier = *Regex::compile("^[A-Za-z_][A-Za-z0-9_]*$");
  if (const size_t slash = name.find('/'); slash != name.npos) {
    if (slash != name.rfind('/')) return;  // Kubernetes takes these
    if (slash == 0) where.invalid_text("", "the domain must not be empty");
    else check_driver_name(Spot(where.errors(), "", name.substr(0, slash)).told_at(where));
    name.remove_prefix(slash + 1);
    if (name.empty()) return where.invalid_text("", "the name must not be empty");
  }
  if (name.size() > 32) where.errors().too_long(where.path(), 32);
  if (!kIdentifier.search(name))
    where.invalid_text(name,
                       "a valid C identifier must start with alphabetic character or '_', followed by a string of "
                       "alphanumeric characters or '_' (e.g. 'my_name',  or 'MY_NAME',  or 'MyName', regex used for "
                       "validation is '[A-Za-z_][A-Za-z0-9_]*')");
}

void check_device_selectors(const Spot& selectors) {
  for (const Spot& selector : selectors.at_most(kMostDeviceItems))
    if (selector["cel"].need()) check_device_expression(selector["cel.expression"]);
}

void check_driver_data(const Spot& data) {
  if (!data) data.required();
  else if (json::dump(data.json()).size() > kLongestDeviceText) data.errors().too_long(data.path(), kLongestDeviceText);
  else if (!data.json().is_object()) data.invalid_text("<value omitted>", "must be a valid JSON object");
}

void check_device_configuration(const Spot& configuration) {
  if (!configuration["opaque"].need()) return;
  check_driver_name(configuration["opaque.driver"]);
  check_driver_data(configuration["opaque.parameters"]);
}

void check_binding_conditions(const Spot& device) {
  const Spot good = device["bindingConditions"], bad = device["bindingFailureConditions"];
  for (auto [list, other] : {std::pair(&good, &bad), std::pair(&bad, &good)}) {
    Texts seen;
    for (const Spot& type : list->at_most(4)) {
      type.check(qualified_name_problem);
      type.unique(seen);
    }
    if (list->empty() && !other->empty())
      list->invalid(std::string(list->name()).append(" are required to use ").append(other->name()));
  }
  const Texts taken = good.texts();
  for (const Spot& type : bad)
    if (taken.contains(type.text())) type.invalid("bindingFailureConditions must not overlap with bindingConditions");
}

void validate_device_class(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_device_class);
}

}  // namespace skerry::api
