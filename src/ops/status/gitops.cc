// The section "GitOps": Sources, Applications, and the delivery from a hub to its sites.
#include "kube/api/pod.h"
#include "ops/status/checks.h"
#include "ops/status/wording.h"

namespace skerry::status {
namespace {

Finding gitops_finding(const Facts& facts, const std::string& kind, const Json& object) {
  const Json& ready = api::find_condition(object, "Ready");
  const std::string reason = json::str(ready, "reason"), name = object_name(object);
  const std::string target = shell_word(name) + facts.commands.flags;
  Finding finding{kind + "NotReady", kind + " " + name + " is not ready (" + reason + ")", json::str(ready, "message"),
                  "See its objects", "skerry gitops status " + target};
  if (kind == "Source") {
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
    const std::string reason = json::str(api::find_condition(object, "Ready"), "reason");
    const bool is_current =
        json::integer(object, {"status", "observedGeneration"}) == json::integer(object, {"metadata", "generation"});
    if (json::boolean(object, {"spec", "suspend"})) {
      ++suspended;
    } else if (!is_current || reason.empty() || reason == "Waiting" || reason == "Progressing") {
      section.add({"Reconciling", kind + " " + object_name(object) + " is still being reconciled",
                   is_current ? json::str(api::find_condition(object, "Ready"), "message") : "", "See its progress",
                   "skerry gitops status" + facts.commands.flags},
                  State::kUnknown);
    } else if (api::condition_is_true(object, "Ready")) {
      ++ready;
    } else {
      section.add(gitops_finding(facts, kind, object));
    }
  }
  section.summarize(ratio(ready, objects->size(), kind + "s ready"));
  if (suspended > 0) section.summary += " (" + std::to_string(suspended) + " suspended)";
}

void check_fleet(const Facts& facts, Section& section) {
  if (was_read(facts, facts.fleets, "fleet", section)) {
    for (const Json& fleet : *facts.fleets) {
      const std::string state = json::str(fleet, {"status", "state"}, "Pending");
      section.summarize("rollout " + state);
      if (state == "Stopped" || state == "Failed")
        section.add({"RolloutFailed", "The rollout to the sites did not complete",
                     json::str(fleet, {"status", "message"}), "See its waves",
                     "skerry hub status" + facts.commands.flags});
    }
  }
  if (!was_read(facts, facts.sites, "sites", section)) return;
  for (const Json& site : *facts.sites)
    if (json::str(site, {"status", "state"}) == "Degraded")
      section.add({"SiteDegraded", "Site " + object_name(site) + " is degraded", json::str(site, {"status", "message"}),
                   "See its report", facts.commands.kubectl + " describe sites.skerry.io " + object_arguments(site)});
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
