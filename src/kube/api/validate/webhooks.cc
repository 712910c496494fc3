// MutatingWebhookConfigurations and ValidatingWebhookConfigurations.
#include <algorithm>
#include <set>

#include "kube/api/kinds.h"
#include "kube/api/validate/spot.h"
#include "kube/api/validate_admission.h"
#include "kube/api/validate_client_config.h"
#include "kube/api/validate_names.h"

namespace skerry::api {
namespace {

// At least "a.b.c".
void check_qualified_name(FieldErrors& errors, const std::string& path, const std::string& name) {
  if (name.empty()) return errors.required(path);
  if (const std::string problem = dns_subdomain_problem(name); !problem.empty())
    return errors.invalid(path, name, in_one_line(problem, ","));
  if (std::count(name.begin(), name.end(), '.') < 2)
    errors.invalid(path, name, "should be a domain with at least three segments separated by dots");
}

void check_webhook(FieldErrors& errors, const std::string& path, const Json& webhook, const Json* old) {
  check_qualified_name(errors, child(path, "name"), json::str(webhook, "name"));
  const Json& rules = list_of(webhook, "rules");
  for (size_t i = 0; i < rules.size(); ++i) validate_admission_rule(errors, index(child(path, "rules"), i), rules[i]);
  const Spot hook(errors, path, webhook);
  hook["failurePolicy"].one_of("Fail Ignore");
  hook["matchPolicy"].one_of("Equivalent Exact");
  if (!hook["sideEffects"]) hook["sideEffects"].required("must specify one of None, NoneOnDryRun");
  hook["sideEffects"].one_of("None NoneOnDryRun");
  if (const int64_t seconds = json::integer(webhook, "timeoutSeconds", 10); seconds < 1 || seconds > 30)
    errors.invalid(child(path, "timeoutSeconds"), seconds, "the timeout value must be between 1 and 30 seconds");
  for (const char* selector : {"namespaceSelector", "objectSelector"}) hook[selector].apply(validate_label_selector);
  hook["reinvocationPolicy"].one_of("IfNeeded Never");
  validate_client_config(errors, child(path, "clientConfig"), json::find(webhook, "clientConfig"));
  validate_match_conditions(errors, child(path, "matchConditions"), list_of(webhook, "matchConditions"), old);
  const std::string versions_at = child(path, "admissionReviewVersions");
  const Json& versions = list_of(webhook, "admissionReviewVersions");
  if (versions.empty()) errors.required(versions_at, "must specify one of v1, v1beta1");
  else validate_review_versions(errors, versions_at, versions);
}

}  // namespace

void validate_webhooks(FieldErrors& errors, const Json& object, const Json* old) {
  const Json& webhooks = list_of(object, "webhooks");
  if (old != nullptr && webhooks == list_of(*old, "webhooks")) return;  // what was accepted may stay
  std::map<std::string, const Json*> conditions_before;
  if (old != nullptr)
    for (const Json& webhook : list_of(*old, "webhooks"))
      conditions_before[json::str(webhook, "name")] = &list_of(webhook, "matchConditions");
  std::set<std::string> names;
  for (size_t i = 0; i < webhooks.size() && !errors.full(); ++i) {
    const std::string path = index("webhooks", i), name = json::str(webhooks[i], "name");
    check_webhook(errors, path, webhooks[i], conditions_before[name]);
    if (!name.empty() && !names.insert(name).second) errors.duplicate(child(path, "name"), name);
  }
}

}  // namespace skerry::api
