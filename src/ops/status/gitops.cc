// The section "GitOps": Sources, Applications, and the delivery from a hub to its sites.
#include "kube/api/pod.h"
#include "kube/health/delivery.h"
#include "ops/status/checks.h"
#include "ops/status/wording.h"

namespace skerry::status {
namespace {

Finding gitops_finding(const Facts& facts, const health::Cause& cause, const Json& object) {
  if (!health::is_fault(cause.severity))
    return finding_for(cause, "See its progress", "skerry gitops status" + facts.commands.flags);
  const std::string reason = json::str(api::find_condition(object, "Ready"), "reason");
  const std::string target = shell_word(object_name(object)) + facts.commands.flags;
  Finding finding = finding_for(cause, "See its objects", "skerry gitops status " + target);
  if (cause.kind == "Source") {
    finding.advice = "Check its URL and credentials";
    finding.command = facts.commands.kubectl + " describe sources.skerry.io " + object_arguments(object);
  } else if (reason == "SyncRequired" || reason == "PruneHeld") {
    finding.advice = "Review the changes before you sync";
    finding.command = "skerry gitops diff " + target;
  }
  return finding;
}

void check_gitops_objects(const Facts& facts, const std::string& kind, const Result<Json>& objects, Section& section) {
  if (!was_read(facts, objects, kind + "s", section) || objects->empty()) return;
  size_t ready = 0, suspended = 0;
  for (const Json& object : *objects) {
    if (const auto cause = health::reconcile_cause(kind, object))
      section.add(gitops_finding(facts, *cause, object), state_for(*cause));
    else if (json::boolean(object, {"spec", "suspend"})) ++suspended;
    else ++ready;
  }
  section.summarize(ratio(ready, objects->size(), kind + "s ready"));
  if (suspended > 0) section.summary += " (" + std::to_string(suspended) + " suspended)";
}

void check_fleet(const Facts& facts, Section& section) {
  if (was_read(facts, facts.fleets, "fleet", section)) {
    for (const Json& fleet : *facts.fleets) {
      const std::string state = json::str(fleet, {"status", "state"}, "Pending");
      section.summarize("rollout " + state);
      if (const auto cause = health::fleet_cause(fleet))
        section.add({"RolloutFailed", cause->summary, cause->detail, "See its waves",
                     "skerry hub status" + facts.commands.flags});
      if (const auto cause = health::coverage_cause(fleet))
        section.add(finding_for(*cause, "See the details", "skerry hub status" + facts.commands.flags),
                    state_for(*cause));
    }
  }
  if (!was_read(facts, facts.sites, "sites", section)) return;
  for (const Json& site : *facts.sites)
    if (const auto cause = health::site_cause(site))
      section.add(finding_for(*cause, "See its report",
                              facts.commands.kubectl + " describe sites.skerry.io " + object_arguments(site)),
                  state_for(*cause));
}

void check_delivery_to_site(const Facts& facts, Section& section) {
  if (!facts.live_site) return;
  const Json& data = *facts.live_site;
  if (data.contains("held") || data.contains("waiting")) section.summarize("updates held");
  if (!data.contains("problem")) return;
  section.summarize("update failed");
  section.add({"SiteUpdateFailed", "This site cannot apply its hub's revision", json::str(data, "problem"),
               "See the site's state", "skerry site status" + facts.commands.flags});
}

}  // namespace

Section assess_gitops(const Facts& facts) {
  if (facts.role == Role::kAgent) return {State::kNotApplicable, "runs on the servers"};
  if (const std::string obstacle = api_obstacle(facts); !obstacle.empty()) return unchecked_section(obstacle);
  Section section;
  check_gitops_objects(facts, "Source", facts.sources, section);
  check_gitops_objects(facts, "Application", facts.applications, section);
  if (facts.role == Role::kHub) check_fleet(facts, section);
  check_delivery_to_site(facts, section);
  if (section.summary.empty() && section.findings.empty()) return {State::kNotApplicable, "no Sources or Applications"};
  return section;
}

}  // namespace skerry::status
