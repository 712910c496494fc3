#include "delivery/fleet/plan/facts.h"

#include "delivery/fleet/layout/site_profile.h"
#include "delivery/fleet/plan/room.h"
#include "delivery/gitops/charts/helm_charts.h"
#include "kube/api/catalog.h"
#include "kube/api/version.h"

namespace skerry::fleet {
namespace {

api::Gvr admission_gvr(const char* resource) { return {"admissionregistration.k8s.io", "v1", resource}; }

// Without all in which two sites with the same rules would differ.
Json bare_rule(const api::Object& object) {
  Json value = object.json(), metadata;
  for (const char* key : {"name", "namespace", "labels"})
    if (const Json& kept = json::find(value, {"metadata", key}); !kept.is_null()) metadata[key] = kept;
  value["metadata"] = std::move(metadata);
  value.erase("status");
  return value;
}

Result<std::string> gather_rules(client::Client& client, const admission::PodSecurityOptions& pod_security) {
  Json rules;
  rules["version"] = api::kKubernetesVersion;
  rules["remotes"] = true;
  for (const api::Resource& row : api::Catalog::builtin())
    if (row.stored) rules["kinds"][row.api_version()].push_back(row.kind);
  const api::List definitions = TRY(client.list(api::kCustomResourceDefinitions));
  for (const auto& definition : definitions.items) {
    const Json spec = std::move(definition->json()["spec"]);
    for (const Json& version : json::list_of(spec, "versions"))
      if (json::boolean(version, "served"))
        rules["customKinds"][json::str(spec, "group") + "/" + json::str(version, "name")].push_back(
            json::str(spec, {"names", "kind"}));
  }
  const Result<api::List> configs = client.list(gitops::helm_chart_configs_gvr());
  if (!configs && !configs.error().is(Reason::kNotFound)) return configs.error();
  for (size_t i = 0; configs && i < std::min(configs->items.size(), SiteRules::kMostChartConfigs); ++i)
    rules["chartConfigs"].push_back(configs->items[i]->key());
  rules["podSecurity"].push_back("enforce=" + pod_security.defaults.enforce.to_string());
  for (const std::string& ns : pod_security.exempt_namespaces) rules["podSecurityExempt"].push_back("namespace=" + ns);
  for (const std::string& name : pod_security.exempt_runtime_classes)
    rules["podSecurityExempt"].push_back("runtimeclass=" + name);
  for (const char* resource :
       {"mutatingadmissionpolicies", "mutatingwebhookconfigurations", "validatingwebhookconfigurations"})
    if (!TRY(client.list(admission_gvr(resource))).items.empty()) rules["untold"].push_back(resource);
  for (const api::Gvr& gvr :
       {api::kNamespaces, api::kResourceQuotas, api::kLimitRanges, api::kRuntimeClasses,
        admission_gvr("validatingadmissionpolicies"), admission_gvr("validatingadmissionpolicybindings")}) {
    const api::List list = TRY(client.list(gvr));
    for (const auto& object : list.items) rules["objects"].push_back(bare_rule(*object));
  }
  if (std::string text = json::dump(rules); text.size() <= SiteRules::kMaxBytes) return text;
  rules.erase("objects");
  rules["untold"].push_back("namespaces and policies, which are too many");
  return json::dump(rules);
}

Result<std::string> gather_room(client::Client& client) {
  Amounts allocatable, largest, taken;
  int usable = 0;
  const api::List nodes = TRY(client.list(api::kNodes));
  for (const auto& object : nodes.items) {
    const Json node = object->json();
    if (json::boolean(node, {"spec", "unschedulable"})) continue;
    const auto has = api::amounts_from_json(json::find(node, {"status", "allocatable"}));
    Amounts own;
    add_amounts(own, has);
    add_amounts(allocatable, has);
    raise_amounts(largest, own);
    ++usable;
  }
  const api::List pods = TRY(client.list(api::kPods));
  for (const auto& object : pods.items) {
    // Those of Jobs come and go, and would have this sent again each time.
    if (const auto* owner = object->meta().controller(); owner && owner->kind == "Job") continue;
    const Json pod = object->json();
    if (!api::is_pod_active(pod)) continue;
    add_amounts(taken, api::pod_requests(pod));
    taken["pods"] += 1000;
  }
  const api::List quotas = TRY(client.list(api::kResourceQuotas));
  for (const auto& quota : quotas.items)
    add_amounts(taken, api::amounts_from_json(json::find(quota->json(), {"status", "used"})), 1,
                quota_key(quota->meta().ns, quota->meta().name));
  Json room;
  room["nodes"] = usable;
  for (const auto& [key, amounts] : {std::pair{"allocatable", &allocatable}, {"largest", &largest}, {"taken", &taken}})
    for (const auto& [name, amount] : *amounts)
      if (amount != 0) room[key][name] = amount;
  const std::string text = json::dump(room);
  return text.size() <= PlanFacts::kMaxRoomBytes ? text : "";
}

}  // namespace

Result<PlanFacts> gather_plan_facts(client::Client& client, const admission::PodSecurityOptions& pod_security) {
  PlanFacts facts;
  facts.rules = TRY(gather_rules(client, pod_security));
  facts.room = TRY(gather_room(client));
  return facts;
}

}  // namespace skerry::fleet
