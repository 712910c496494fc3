#include "delivery/site_access/roles.h"

#include "kube/auth/default_roles.h"
#include "lib/json/yaml.h"

namespace skerry::site_access {
namespace {

// An upgrade adds new rules to these roles, and so to their bindings. A new right to change something needs a new role.
constexpr char kSiteRoles[] = R"(
- metadata:
    name: "skerry:site-viewer"
    annotations: &annotations {rbac.authorization.kubernetes.io/autoupdate: "true"}
  rules:
  - &fleet {verbs: [get, list, watch], apiGroups: [skerry.io], resources: [sites, fleets, machines]}
  - &inventory {verbs: [get], apiGroups: [skerry.io], resources: [sites/inventory, alertreceivers/state]}
  - {verbs: [get], apiGroups: [skerry.io], resources: [sites/proxy]}
- metadata: {name: "skerry:site-operator", annotations: *annotations}
  rules:
  - *fleet
  - *inventory
  - &proxy {verbs: [create, get], apiGroups: [skerry.io], resources: [sites/proxy]}
- metadata: {name: "skerry:rollout-operator", annotations: *annotations}
  rules:
  - *fleet
  - *inventory
  - *proxy
  - &rollout {verbs: [update], apiGroups: [skerry.io], resources: [sites/rollout, fleets/rollout]}
- metadata: {name: "skerry:fleet-admin", annotations: *annotations}
  rules:
  - *fleet
  - *inventory
  - *proxy
  - *rollout
  - {verbs: [post], nonResourceURLs: [/v1-skerry/hub/plan]}
  - {verbs: [create, update, patch, delete], apiGroups: [skerry.io], resources: [sites]}
  - {verbs: [create, list, delete], apiGroups: [skerry.io], resources: [sites/tokens]}
  - {verbs: [update], apiGroups: [skerry.io], resources: [fleets/keys]}
  - {verbs: [create, delete], apiGroups: [skerry.io], resources: [machines]}
)";

}  // namespace

Status ensure_roles(client::Client& client) {
  const Json roles = TRY(json::parse_yaml(kSiteRoles));
  for (const Json& role : roles) {
    const auto existing = client.get(api::kClusterRoles, "", json::str(role, {"metadata", "name"}));
    if (!existing && !existing.error().is(Reason::kNotFound)) return existing.error();
    if (!existing) TRY(client.create(api::kClusterRoles, "", role));
    else if (auto changed = auth::reconcile_default(role, (*existing)->json()))
      TRY(client.update(api::kClusterRoles, "", std::move(*changed)));
  }
  return {};
}

}  // namespace skerry::site_access
