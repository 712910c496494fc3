// Roles and bindings.
#include "kube/api/kinds.h"
#include "kube/api/validate/spot.h"
#include "kube/api/validate_names.h"

namespace skerry::api {
namespace {

constexpr const char* kGroupOfRoles = "rbac.authorization.k8s.io";

void check_role_rule(const Spot& rule, bool namespaced) {
  rule["verbs"].need("verbs must contain at least one value");
  if (const Spot urls = rule["nonResourceURLs"]) {
    if (namespaced) urls.invalid("namespaced rules cannot apply to non-resource URLs");
    if (rule["apiGroups"] || rule["resources"] || rule["resourceNames"])
      urls.invalid("rules cannot apply to both regular resources and non-resource URLs");
    return;
  }
  rule["apiGroups"].need("resource rules must supply at least one api group");
  rule["resources"].need("resource rules must supply at least one resource");
}

void check_role(const Spot& role) {
  for (const Spot& rule : role["rules"]) check_role_rule(rule, role["kind"].is("Role"));
  const Spot selectors = role["aggregationRule.clusterRoleSelectors"];
  if (role["aggregationRule"])
    selectors.need("at least one clusterRoleSelector required if aggregationRule is non-nil");
  for (const Spot& selector : selectors) {
    const size_t faults = role.errors().causes().size();
    selector.apply(validate_label_selector);
    if (role.errors().causes().size() > faults) selector.invalid("invalid label selector.");
  }
}

void check_role_binding(const Spot& binding) {
  const bool namespaced = binding["kind"].is("RoleBinding");
  binding["roleRef.apiGroup"].one_of(kGroupOfRoles);
  binding["roleRef.kind"].one_of(namespaced ? "Role ClusterRole" : "ClusterRole");
  binding["roleRef.name"].need(path_segment_problem);
  for (const Spot& subject : binding["subjects"]) {
    const Spot kind = subject["kind"], name = subject["name"], group = subject["apiGroup"];
    if (name.need() && kind.is("ServiceAccount")) name.check(dns_subdomain_problem);
    kind.one_of("ServiceAccount User Group");
    if (kind.is("User Group")) group.one_of(kGroupOfRoles);
    if (!kind.is("ServiceAccount")) continue;
    if (group) group.unsupported("");
    if (!namespaced) subject["namespace"].need();
  }
}

}  // namespace

void validate_role(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_role);
}

void validate_role_binding(FieldErrors& errors, const Json& object, const Json* old) {
  tell_new_faults(errors, object, old, check_role_binding);
  const Json& role = json::find(object, "roleRef");
  if (old != nullptr && json::find(*old, "roleRef") != role) errors.invalid("roleRef", role, "cannot change roleRef");
}

}  // namespace skerry::api
