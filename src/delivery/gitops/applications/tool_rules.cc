#include "delivery/gitops/applications/tool_rules.h"

#include <algorithm>

namespace skerry::gitops {
namespace {

// k3s runs Helm 4 without --wait.
constexpr ToolRules kHelmChartRules = {.name = "HelmChart",
                                       .reads_argo_annotations = false,
                                       .orders_hooks_by_name = true,
                                       .reruns_completed_hooks = false,
                                       .deletes_earlier_hooks_on_failure = true,
                                       .reinstalls_failed_release = true,
                                       .failed_delete_hook = ToolRules::FailedDeleteHook::kOrphans,
                                       .waits = ToolRules::Wait::kNever,
                                       .prunes_before_waiting = true,
                                       .requires_server_dry_run = false,
                                       .reruns_jobs = ToolRules::Rerun::kInNextRun};

// Earlier versions rolled a HelmChart back if its pods did not become ready. Those that they installed keep that.
constexpr ToolRules kWaitingHelmChartRules = [] {
  ToolRules rules = kHelmChartRules;
  rules.name = "WaitingHelmChart";
  rules.waits = ToolRules::Wait::kAfterHooks;
  rules.prunes_before_waiting = false;
  return rules;
}();

constexpr ToolRules kRulesOfTools[] = {
    {},
    kHelmChartRules,
    kWaitingHelmChartRules,
    {.name = "HelmRelease",
     .reads_argo_annotations = false,
     .orders_hooks_by_name = true,
     .reruns_completed_hooks = false,
     .deletes_earlier_hooks_on_failure = true,
     .failed_delete_hook = ToolRules::FailedDeleteHook::kBlocks,
     .reports_health_beyond_wait_for = true,
     .prunes_before_waiting = true,
     .requires_server_dry_run = false,
     .shares_objects = true,
     .ignores_only_drift = true,
     .reruns_jobs = ToolRules::Rerun::kAsDrift},
    {.name = "Kustomization",
     .updates_install_hooks = true,
     .reports_health_beyond_wait_for = true,
     .prunes_before_waiting = true,
     .orphans_without_prune = true,
     .shares_objects = true,
     .keeps_injected_values = false,
     .reruns_jobs = ToolRules::Rerun::kAsDrift},
    {.name = "ArgoCD",
     .runs_rollback_hooks = false,
     .deletes_hooks_at_end = true,
     .reruns_completed_hooks = false,
     .failed_delete_hook = ToolRules::FailedDeleteHook::kBlocks,
     .waits = ToolRules::Wait::kBeforeHooks,
     .prunes_before_waiting = true,
     .requires_server_dry_run = false,
     .shares_objects = true,
     .keeps_injected_values = false,
     .reruns_jobs = ToolRules::Rerun::kAsDrift},
    {.name = "ApplicationSet", .waits = ToolRules::Wait::kNever},
    {.name = "RancherFleet",
     .waits = ToolRules::Wait::kNever,
     .prunes_before_waiting = true,
     .reruns_jobs = ToolRules::Rerun::kInNextRun},
};

std::string_view name_of_tool(const Json& application) {
  const Json& spec = json::find(application, "spec");
  if (spec.contains("argoCD")) return spec["argoCD"].contains("applicationSet") ? "ApplicationSet" : "ArgoCD";
  if (spec.contains("flux")) return json::str(spec, "format") == "Helm" ? "HelmRelease" : "Kustomization";
  if (json::boolean(spec, {"fleet", "bundle"})) return "RancherFleet";
  const Json& progress = json::find(application, {"status", "progress"});
  const std::string last = json::str(progress, "tool");
  const bool waits = last.empty() ? json::integer(progress, "run") > 0 : last == kWaitingHelmChartRules.name;
  for (const Json& owner : json::list_of(json::find(application, "metadata"), "ownerReferences"))
    if (json::str(owner, "kind") == "HelmChart") return waits ? kWaitingHelmChartRules.name : kHelmChartRules.name;
  return "Skerry";
}

}  // namespace

const ToolRules& rules_named(std::string_view name) {
  const auto* found = std::ranges::find(kRulesOfTools, name, &ToolRules::name);
  return found == std::end(kRulesOfTools) ? kRulesOfTools[0] : *found;
}

ToolRules rules_of(const Json& application) {
  const Json& spec = json::find(application, "spec");
  ToolRules rules = rules_named(name_of_tool(application));
  const std::vector<std::string> options = json::strings(json::find(spec, {"argoCD", "syncOptions"}));
  if (std::ranges::count(options, "PruneLast=true") > 0) rules.prunes_before_waiting = rules.prunes_blockers = false;
  if (std::ranges::count(options, "FailOnSharedResource=true") > 0) rules.shares_objects = false;
  rules.orphans_dependents = std::ranges::contains(options, "PrunePropagationPolicy=orphan");
  const bool is_atomic_bundle = json::boolean(spec, {"fleet", "bundle"}) && json::boolean(spec, "rollback");
  if (is_atomic_bundle) rules.waits = ToolRules::Wait::kAlways;
  return rules;
}

}  // namespace skerry::gitops
