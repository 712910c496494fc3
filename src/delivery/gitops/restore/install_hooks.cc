#include "delivery/gitops/restore/install_hooks.h"

#include <algorithm>

#include "delivery/gitops/applications/blockers.h"
#include "delivery/gitops/restore/saved_release.h"

namespace skerry::gitops {
namespace {

constexpr char kSameAtUpgrade[] = "sameAtUpgrade";          // in a release's provenance
constexpr char kHasInstallOnlyJob[] = "hasInstallOnlyJob";  // likewise

// Item::hooks cannot tell, because Argo CD gives an install hook the moments of an upgrade too.
bool has_helm_event(const Release::Item& item, const char* suffix) {
  return !item.hooks.empty() && annotation_in(item.object(), "helm.sh/hook").find(suffix) != std::string::npos;
}

bool is_only_for_install(const Release::Item& item) {
  return !item.hooks.empty() && is_install_only_hook(item.object());
}

bool runs_only_at_install(const Release::Item& item) {
  return runs_to_completion(item.id) && is_only_for_install(item);
}

bool is_allowed_to_repeat(const Release::Item& item) {
  return annotation_in(item.object(), kInstallHooksChoice) == kRunInstallHooks;
}

bool runs_at_install_and_upgrade(const Release::Item& item) {
  return runs_to_completion(item.id) && has_helm_event(item, "-install") && has_helm_event(item, "-upgrade");
}

bool comes_from_chart(const Release& release) { return release.has_chart_files() || !release.helm.name.empty(); }

// Such a hook runs on live data anyway. Only a chart can render it differently for an installation.
bool is_repeated_by_upgrades(const Release& release, const Release::Item& item) {
  return runs_at_install_and_upgrade(item) &&
         (!comes_from_chart(release) || json::find(release.provenance, kSameAtUpgrade).contains(item.id.key()));
}

bool is_hook_or_its_input(const Release::Item& hook, const Release::Item& item) {
  if (!item.id.is("", "ConfigMap") && !item.id.is("", "Secret")) return item.id.key() == hook.id.key();
  return item.id.ns == hook.id.ns && hook.text.find('"' + item.id.name + '"') != std::string::npos;
}

std::multiset<std::string_view> texts_of_hook(const Release& release, const Release::Item& hook) {
  std::multiset<std::string_view> texts;
  for (const Release::Item& item : release.items)
    if (is_hook_or_its_input(hook, item)) texts.insert(item.text);
  return texts;
}

// Its pod template, and the ConfigMaps and Secrets that may have its script.
std::string work_of_job(const Release& release, const Release::Item& job) {
  std::string work = job_template_digest(job);
  for (const std::string_view text : texts_of_hook(release, job))
    if (text != job.text) work += text;
  return work;
}

bool is_first_run(const Release& release, const Release::Item& item) {
  if (!runs_to_completion(item.id) || is_allowed_to_repeat(item) || is_repeated_by_upgrades(release, item))
    return false;
  return item.hooks.empty() ? item.id.is("batch", "Job") : has_helm_event(item, "-install");
}

bool has_workload_in(const Release& release, const std::string& ns) {
  return std::ranges::any_of(release.items, [&](const Release::Item& item) {
    return item.hooks.empty() && item.id.ns == ns && is_long_running_workload(item.id);
  });
}

bool has_field_named(const Release::Item& item, const std::string& name) {
  return item.text.find('"' + name + "\":") != std::string::npos;
}

// Whether a backup of its namespace would have an object of the release, had this hook or Job run.
bool would_have_left_trace(const Release& release, const Release::Item& item) {
  if (item.hooks.empty() && !has_field_named(item, "ttlSecondsAfterFinished")) return true;
  return has_workload_in(release, item.id.ns) && !has_field_named(item, "persistentVolumeClaim");
}

}  // namespace

bool is_install_only_hook(const Json& object) {
  const std::string events = annotation_in(object, "helm.sh/hook");
  return events.find("-install") != std::string::npos && events.find("-upgrade") == std::string::npos;
}

bool needs_comparison_with_upgrade(const Release& release) {
  return comes_from_chart(release) &&
         (std::ranges::any_of(release.items, runs_at_install_and_upgrade) ||
          (std::ranges::any_of(release.items, is_ordinary_job) && !namespaces_with_claims(release).empty()));
}

void note_hooks_same_at_upgrade(Release& release, const Release& upgrade) {
  for (const Release::Item& item : release.items)
    if (runs_at_install_and_upgrade(item) && texts_of_hook(release, item) == texts_of_hook(upgrade, item))
      release.provenance[kSameAtUpgrade][item.id.key()] = true;
  std::set<std::string> repeated;
  for (const Release::Item& item : upgrade.items)
    if (is_ordinary_job(item)) repeated.insert(work_of_job(upgrade, item));
  for (const Release::Item& item : release.items)
    if (is_ordinary_job(item) && !is_allowed_to_repeat(item) && !repeated.contains(work_of_job(release, item)))
      release.provenance[kHasInstallOnlyJob] = true;
}

bool initializes_at_install(const Release& release) {
  return release.provenance.contains(kHasInstallOnlyJob) || !first_run_hooks(release).empty();
}

std::vector<ObjectId> first_runs(const Release& release) {
  std::vector<ObjectId> found;
  for (const Release::Item& item : release.items)
    if (is_first_run(release, item)) found.push_back(item.id);
  return found;
}

std::vector<ObjectId> first_run_hooks(const Release& release) {
  std::vector<ObjectId> found;
  for (const Release::Item& item : release.items)
    if (!item.hooks.empty() && is_first_run(release, item)) found.push_back(item.id);
  return found;
}

std::vector<ObjectId> possibly_repeated(const Release& release, const std::string& application,
                                        const FormerSite& former) {
  std::vector<ObjectId> found;
  for (const Release::Item& item : release.items) {
    if (!is_first_run(release, item)) continue;
    // A renamed Application has no restored object to be recognized by, so the namespace has to suffice.
    const bool is_listed = std::ranges::any_of(former.applications, [&](const auto& entry) {
      return entry.first == application || entry.second.contains(item.id.ns);
    });
    const bool is_known =
        former.unrecorded.empty() || (former.unrecorded.contains(item.id.ns) && would_have_left_trace(release, item));
    if (is_listed || !is_known) found.push_back(item.id);
  }
  return found;
}

std::vector<ObjectId> first_runs_outside(const Release& release, const std::set<std::string>& restored) {
  std::vector<ObjectId> found;
  for (const Release::Item& item : release.items)
    if (!restored.contains(item.id.ns) && is_first_run(release, item) && !has_helm_event(item, "-upgrade"))
      found.push_back(item.id);
  return found;
}

std::vector<ObjectId> chosen_install_hooks(const Release& release, const std::set<std::string>& restored, bool all) {
  std::vector<ObjectId> found;
  for (const Release::Item& item : release.items)
    if (!restored.contains(item.id.ns) && runs_only_at_install(item) && (all || is_allowed_to_repeat(item)))
      found.push_back(item.id);
  return found;
}

std::vector<std::string> namespaces_with_claims(const Release& release) {
  std::vector<std::string> found;
  for (const Release::Item& item : release.items)
    if (item.id.is("", "PersistentVolumeClaim") ||
        (item.id.is("apps", "StatefulSet") && has_field_named(item, "volumeClaimTemplates")))
      found.push_back(item.id.ns);
  return found;
}

bool has_upgrade_hook_outside(const Release& release, const std::set<std::string>& restored) {
  return std::ranges::any_of(release.items, [&](const Release::Item& item) {
    return runs_to_completion(item.id) && !restored.contains(item.id.ns) && runs_at_upgrade(item) &&
           !is_only_for_install(item);
  });
}

bool has_recurring_hook(const Release& release) {
  return std::ranges::any_of(release.items, [&](const Release::Item& item) {
    return runs_to_completion(item.id) && runs_at_install(item) && !is_only_for_install(item);
  });
}

void select_install_hooks(Release& release, const std::vector<ObjectId>& chosen, const ToolRules& rules) {
  for (Release::Item& item : release.items) {
    if (!is_only_for_install(item)) continue;
    // A chosen hook may need the others of its namespace, such as a ServiceAccount.
    const auto needs_it = [&](const ObjectId& hook) {
      return runs_to_completion(item.id) ? hook.key() == item.id.key() : hook.ns == item.id.ns;
    };
    const bool would_be_left = !is_passive(item.id) && !starts_action(item.id) && is_lasting_hook(item, rules);
    if (would_be_left || std::ranges::any_of(chosen, needs_it)) {
      if (std::ranges::count(item.hooks, "pre-install") > 0) item.hooks.emplace_back("pre-upgrade");
      if (std::ranges::count(item.hooks, "post-install") > 0) item.hooks.emplace_back("post-upgrade");
    } else if (!is_passive(item.id)) {
      for (std::string& moment : item.hooks)
        if (moment.ends_with("-upgrade")) moment = "skip";
    }
  }
}

}  // namespace skerry::gitops
