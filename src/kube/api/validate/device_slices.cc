// ResourceSlices: the devices that a driver offers.
#include "kube/api/validate/devices.h"
#include "lib/base/regex.h"
#include "lib/base/strings.h"

namespace skerry::api {
namespace {

// Of a slice, or of one device: on which nodes it is, said in exactly one way.
void check_device_nodes(const Spot& holder, bool of_slice) {
  std::vector<std::string> ways;
  for (const char* key : {"nodeName", "nodeSelector", "allNodes", "perDeviceNodeSelection"}) {
    const Spot way = holder[key];
    if (way.is_false()) way.invalid("must be either unset or set to true");
    else if (way.json() == "")
      way.invalid(of_slice ? "must be either unset or set to a non-empty string" : "must not be empty");
    else if (way) ways.push_back(std::string("`") + key + "`");
  }
  if (!holder["nodeName"].empty()) holder["nodeName"].check(dns_subdomain_problem);
  if (const Spot selector = holder["nodeSelector"]) {
    check_node_selector(selector, false);
    if (const Spot terms = selector["nodeSelectorTerms"]; of_slice && terms.size() != 1)
      terms.invalid("must have exactly one node selector term");
  }
  const std::string one =
      of_slice ? "exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required"
               : "exactly one of `nodeName`, `nodeSelector`, or `allNodes` is required when `perDeviceNodeSelection` "
                 "is set to true in the ResourceSlice spec";
  if (ways.empty()) holder.required(one);
  if (ways.size() > 1)
    holder.invalid_text("{" + join(ways, ", ") + "}", of_slice ? one + ", but multiple fields are set" : one);
}

bool is_semantic_version(std::string_view text) {
  static const Regex kVersion = [] {
    const std::string number = "(0|[1-9][0-9]*)", word = "[-0-9A-Za-z]+",
                      stage = "(" + number + "|[0-9]*[-A-Za-z](" + word + ")?)";
    return *Regex::compile("^(" + number + "[.]){2}" + number + "(-(" + stage + "[.])*" + stage + ")?([+](" + word +
                           "[.])*" + word + ")?$");
  }();
  return kVersion.search(text);
}

void check_device_attribute(const Spot& attribute) {
  check_attribute_name(attribute, attribute.name());
  if (attribute.empty()) attribute.invalid_text("", "exactly one value must be specified");
  if (attribute.size() > 1) attribute.invalid("exactly one value must be specified");
  for (const char* key : {"string", "version"}) attribute[key].no_longer_than(64);
  if (const Spot version = attribute["version"]; version && !is_semantic_version(version.text()))
    version.invalid("must be a string compatible with semver.org spec 2.0.0");
}

// Where both are there.
void check_amount_within(const Spot& amount, const Spot& bound, const char* what) {
  if (amount && bound && amount.amount() > bound.amount()) amount.invalid(what + (": " + bound.text()));
}

void check_offered_amounts(const Spot& amounts, const Spot& usual, const Spot& capacity) {
  std::set<Quantity> seen;
  for (const Spot& amount : amounts.at_most(10)) {
    if (amount.position() > 0 && amount.amount() < amounts.at(amount.position() - 1).amount())
      amount.invalid("values must be sorted in ascending order");
    check_amount_within(amount, capacity, "option is larger than capacity value");
    if (!seen.insert(amount.amount()).second) amount.duplicate(std::to_string(amount.amount().value()));
  }
  if (!seen.contains(usual.amount()))
    usual.told_at(amounts).invalid("default value is not valid according to the requestPolicy");
}

void check_offered_range(const Spot& range, const Spot& usual, const Spot& capacity) {
  const Spot least = range["min"], most = range["max"], step = range["step"];
  if (!least.need("required when validRange is defined")) return;
  check_amount_within(least, capacity, "min is larger than capacity value");
  check_amount_within(most, capacity, "max is larger than capacity value");
  check_amount_within(least.told_at(most), most, "min is larger than max");
  check_amount_within(usual.told_at(most), most, "default is more than max");
  if (usual.amount() < least.amount()) usual.told_at(least).invalid("default is less than min: " + least.text());
  if (!step) return;
  if (step.amount().value() <= 0) return step.invalid("must be greater than zero");
  if (const Quantity second = least.amount() + step.amount(); second > capacity.amount())
    step.invalid("one step " + second.to_string() + " is larger than capacity value: " + capacity.text());
  for (const Spot& amount : {usual, most})
    if (amount && (amount.amount() - least.amount()).value() % step.amount().value() != 0)
      amount.told_at(step).invalid("value is not a multiple of a given step (" + step.text() + ") from (" +
                                   least.text() + ")");
}

void check_device_capacity(const Spot& capacity, bool shared) {
  check_attribute_name(capacity, capacity.name());
  const Spot policy = capacity["requestPolicy"], amounts = policy["validValues"], range = policy["validRange"],
             usual = policy["default"];
  if (policy && !shared) policy.forbidden("allowMultipleAllocations must be true");
  else if (amounts && range)
    policy.forbidden(
        R"(exactly one policy can be specified, cannot specify "validValues" and "validRange" at the same time)");
  else if (amounts && usual.need("required when validValues is defined"))
    check_offered_amounts(amounts, usual, capacity["value"]);
  else if (range && usual.need("required when validRange is defined"))
    check_offered_range(range, usual, capacity["value"]);
}

// Those that a slice has, or those that a device takes from.
void check_counter_sets(const Spot& sets, const char* name) {
  sets.unique_by(name);
  for (const Spot& set : sets) {
    set[name].need(dns_label_problem);
    set["counters"].need();
    for (const Spot& counter : set["counters"].at_most(kMostDeviceItems))
      counter.check(dns_label_problem, counter.name());
  }
}

void check_offered_device(const Spot& device, bool has_own_nodes) {
  device["name"].check(dns_label_problem);
  if (const size_t count = device["attributes"].size() + device["capacity"].size(); count > kMostDeviceItems)
    device.errors().invalid(device.path(), count, "the total number of attributes and capacities must not exceed 32");
  for (const Spot& attribute : device["attributes"]) check_device_attribute(attribute);
  for (const Spot& capacity : device["capacity"])
    check_device_capacity(capacity, device["allowMultipleAllocations"].is_true());
  for (const Spot& taint : device["taints"].at_most(16)) {
    taint["key"].check(qualified_name_problem);
    taint["value"].check(label_value_problem);
    if (taint["effect"].need()) taint["effect"].one_of(kDeviceEffects);
  }
  check_counter_sets(device["consumesCounters"].at_most(2), "counterSet");
  check_binding_conditions(device);
  if (has_own_nodes) check_device_nodes(device, false);
  else if (device["nodeName"] || device["nodeSelector"] || device["allNodes"])
    device.errors().invalid(device.path(), Json(),
                            "`nodeName`, `nodeSelector` and `allNodes` can only be set if `perDeviceNodeSelection` is "
                            "set to true in the ResourceSlice spec");
}

void check_device_slice(const Spot& slice) {
  const Spot spec = slice["spec"], devices = spec["devices"];
  check_driver_name(spec["driver"]);
  check_pool_name(spec["pool.name"]);
  spec["pool.resourceSliceCount"].at_least(1, "must be greater than zero");
  spec["pool.generation"].at_least(0, "must be greater than or equal to zero");
  check_device_nodes(spec, true);
  if (devices && spec["sharedCounters"]) spec.invalid_text("", "only one of `sharedCounters` or `devices` is allowed");
  bool large = false;
  for (const Spot& device : devices) large |= device["taints"] || device["consumesCounters"];
  for (const Spot& device : devices.at_most(large ? 64 : 128))
    check_offered_device(device, spec["perDeviceNodeSelection"].is_true());
  devices.unique_by("name");
  check_counter_sets(spec["sharedCounters"].at_most(8), "name");
}

}  // namespace

void validate_device_slice(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_device_slice);
  if (old == nullptr) return;
  const Spot slice(errors, "", object), was(errors, "", *old);
  for (const char* key : {"spec.pool.name", "spec.driver", "spec.nodeName"}) slice[key].immutable(was[key]);
}

}  // namespace skerry::api
