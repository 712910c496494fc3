// LimitRanges.
#include "kube/api/validate/pod_rules.h"

namespace skerry::api {
namespace {

// `low` must not be above `high`. Kubernetes tells it at the key `told`, and quotes the amount of `quoted`.
struct LimitOrder {
  const char *low, *low_words, *high, *high_words, *told, *quoted;
};
constexpr LimitOrder kLimitOrders[] = {
    {"min", "min", "max", "max", "min", "min"},
    {"min", "min", "defaultRequest", "default request", "defaultRequest", "defaultRequest"},
    {"defaultRequest", "default request", "max", "max", "defaultRequest", "defaultRequest"},
    {"defaultRequest", "default request", "default", "default limit", "defaultRequest", "defaultRequest"},
    {"min", "min", "default", "default", "default", "min"},
    {"default", "default", "max", "max", "default", "max"},
};

void check_limit_order(const Spot& limit, const LimitOrder& order) {
  const Spot highs = limit[order.high], told = limit[order.told], quoted = limit[order.quoted];
  if (limit["type"].is("Pod") && told.name() != "min") return;  // it may have no defaults at all
  for (const Spot& low : limit[order.low])
    if (const Spot high = highs.key(low.name()); high && low.amount() > high.amount())
      told.key(low.name())
          .invalid_text(quoted.key(low.name()).text(), order.low_words + (" value " + low.text()) +
                                                           " is greater than " + order.high_words + " value " +
                                                           high.text());
}

// How far requests may stay below limits.
void check_overcommitment(const Spot& limit) {
  const Spot least = limit["min"], most = limit["max"], defaults = limit["default"];
  for (const Spot& ratio : limit["maxLimitRequestRatio"]) {
    if (ratio.amount() < Quantity::units(1)) ratio.invalid("ratio " + ratio.text() + " is less than 1");
    const double low = least.key(ratio.name()).amount().milli_value(),
                 high = most.key(ratio.name()).amount().milli_value();
    if (low != 0 && most.key(ratio.name()) && ratio.amount().milli_value() > high * 1000 / low)
      ratio.invalid("ratio " + ratio.text() + " is greater than max/min = " + std::to_string(high / low));
  }
  for (const Spot& request : limit["defaultRequest"])
    if (const Spot given = defaults.key(request.name());
        given && is_exact_resource(request.name()) && given.amount() != request.amount())
      request.invalid("default value " + given.text() + " must equal to defaultRequest value " + request.text() +
                      " in " + std::string(request.name()));
}

void check_limit_range(const Spot& range) {
  Texts types;
  for (const Spot& limit : range["spec.limits"]) {
    const Spot type = limit["type"];
    if (type.check(qualified_name_problem) && type.text().find('/') == std::string::npos &&
        !type.is("Pod Container PersistentVolumeClaim"))
      type.invalid("must be a standard limit type or fully qualified");
    type.unique(types);
    if (type.is("Pod")) limit.forbid_all("default defaultRequest", "may not be specified when `type` is 'Pod'");
    if (type.is("PersistentVolumeClaim") && !limit["min.storage"] && !limit["max.storage"])
      limit["limits"].required("either minimum or maximum storage value is required, but neither was provided");
    for (const char* amounts : {"max", "min", "default", "defaultRequest", "maxLimitRequestRatio"})
      for (const Spot& amount : limit[amounts]) {
        if (type.is("Pod Container")) check_resource_name(amount, amount.name(), false);
        else amount.check(any_resource_problem, amount.name());
      }
    for (const LimitOrder& order : kLimitOrders) check_limit_order(limit, order);
    check_overcommitment(limit);
  }
}

}  // namespace

void validate_limit_range(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_limit_range);
}

}  // namespace skerry::api
