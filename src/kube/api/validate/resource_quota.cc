// ResourceQuotas.
#include "kube/api/validate/pod_rules.h"

namespace skerry::api {
namespace {

constexpr const char* kScopesWithoutValues =
    "Terminating NotTerminating BestEffort NotBestEffort CrossNamespacePodAffinity";

bool is_quota_scope(std::string_view scope) {
  return is_among(scope, kScopesWithoutValues) || is_among(scope, "PriorityClass VolumeAttributesClass");
}

// Of the names without a domain.
const char* resources_in_scope(std::string_view scope) {
  if (scope == "BestEffort") return "pods";
  if (scope == "VolumeAttributesClass") return "persistentvolumeclaims requests.storage";
  return "pods cpu memory limits.cpu limits.memory requests.cpu requests.memory";
}

bool is_standard_in_quota(std::string_view name) {
  return name.find('/') == name.npos && name != "storage" && any_resource_problem(name).empty();
}

void check_quota_amount(const Spot& amount) {
  const std::string_view name = amount.name();
  amount.check(any_resource_problem, name);
  if (name.find('/') == name.npos && !is_standard_in_quota(name))
    amount.invalid_text(name, "must be a standard resource for quota");
  check_amount(amount);
}

// They go with each other, and with what is limited.
void check_quota_scopes(const Spot& list, const Texts& scopes, const Spot& hard) {
  bool fit = true;
  for (std::string_view scope : scopes) {
    if (!is_quota_scope(scope)) continue;
    for (const Spot& amount : hard)
      fit &= !is_standard_in_quota(amount.name()) || is_among(amount.name(), resources_in_scope(scope));
    if (scope.starts_with("Not") && scopes.contains(scope.substr(3))) list.invalid("conflicting scopes");
  }
  if (!fit) list.invalid("unsupported scope applied to resource");
}

void check_scope_selector(const Spot& expressions) {
  for (const Spot& item : expressions) {
    const Spot expression = item.told_at(expressions), scope = expression["scopeName"], op = expression["operator"],
               values = expression["values"];
    if (!is_quota_scope(scope.text())) scope.invalid("unsupported scope");
    if (scope.is(kScopesWithoutValues) && !op.is("Exists"))
      op.invalid(
          "must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, ResourceQuotaScopeNotTerminating, "
          "ResourceQuotaScopeBestEffort, ResourceQuotaScopeNotBestEffort or "
          "ResourceQuotaScopeCrossNamespacePodAffinity");
    if (op.is("In NotIn"))
      values.need("must be at least one value when `operator` is 'In' or 'NotIn' for scope selector");
    else if (!op.is("Exists DoesNotExist")) op.invalid("not a valid selector operator");
    else if (values) values.invalid("must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector");
  }
}

void check_resource_quota(const Spot& quota) {
  const Spot hard = quota["spec.hard"], scopes = quota["spec.scopes"],
             expressions = quota["spec.scopeSelector.matchExpressions"];
  for (const Spot& amount : hard) check_quota_amount(amount);
  for (const Spot& scope : scopes)
    if (!is_quota_scope(scope.text())) scopes.invalid("unsupported scope");
  check_quota_scopes(scopes, scopes.texts(), hard);
  check_scope_selector(expressions);
  check_quota_scopes(expressions, expressions.texts("scopeName"), hard);
}

void warn_of_quota_requests(const Spot& hard) {
  for (const char* name : {"cpu", "memory", "ephemeral-storage"}) {
    const std::string requests = child("requests", name), limits = child("limits", name);
    if (const Spot low = hard.key(requests), high = hard.key(limits); high && low.amount() > high.amount())
      hard.errors().warn("ResourceQuota " + requests + " (" + low.text() + ") should be less than " + limits + " (" +
                         high.text() + ")");
  }
}

void check_resource_quota_status(const Spot& quota) {
  for (const char* amounts : {"status.hard", "status.used"})
    for (const Spot& amount : quota[amounts]) check_quota_amount(amount);
}

}  // namespace

void validate_resource_quota(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_resource_quota);
  const Spot quota(errors, "", object), scopes = quota["spec.scopes"];
  if (old == nullptr) return warn_of_quota_requests(quota["spec.hard"]);
  if (const Spot before(errors, "", *old); scopes.texts() != before["spec.scopes"].texts())
    scopes.invalid("field is immutable");
}

void validate_resource_quota_status(FieldErrors& errors, const Json& object, const Json& old) {
  tell_new_faults(errors, object, &old, check_resource_quota_status);
}

}  // namespace skerry::api
