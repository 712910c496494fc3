#include "delivery/gitops/restore/install_hooks.h"

#include <algorithm>

#include "delivery/gitops/applications/blockers.h"
#include "delivery/gitops/restore/saved_release.h"

namespace skerry::gitops {
namespace {

// Item::hooks cannot tell, because Argo CD gives an install hook the moments of an upgrade too.
bool has_helm_event(const Release::Item& item, const char* suffix) {
  return !item.hooks.empty() && annotation_in(item.object(), "helm.sh/hook").find(suffix) != std::string::npos;
}

bool is_only_for_install(const Release::Item& item) {
  return has_helm_event(item, "-install") && !has_helm_event(item, "-upgrade");
}

bool runs_only_at_install(const Release::Item& item) {
  return runs_to_completion(item.id) && is_only_for_install(item);
}

bool may_run_without_trace(const Release::Item& item) {
  if (!runs_to_completion(item.id)) return false;
  if (!item.hooks.empty()) return has_helm_event(item, "-install");
  return json::find(item.object(), {"spec", "ttlSecondsAfterFinished"}).is_number();
}

bool has_workload_in(const Release& release, const std::string& ns) {
  return std::ranges::any_of(release.items, [&](const Release::Item& item) {
    return item.hooks.empty() && item.id.ns == ns && is_long_running_workload(item.id);
  });
}

bool has_field_named(const Release::Item& item, const std::string& name) {
  return item.text.find('"' + name + "\":") != std::string::npos;
}

}  // namespace

std::vector<ObjectId> possibly_repeated(const Release& release, const std::set<std::string>& namespaces) {
  std::vector<ObjectId> found;
  for (const Release::Item& item : release.items) {
    if (!namespaces.contains(item.id.ns) || !may_run_without_trace(item)) continue;
    // Its workload would be in the backup if the release were not new.
    if (!has_workload_in(release, item.id.ns) || has_field_named(item, "persistentVolumeClaim"))
      found.push_back(item.id);
  }
  return found;
}

std::vector<ObjectId> install_hooks_outside(const Release& release, const std::set<std::string>& restored) {
  std::vector<ObjectId> found;
  for (const Release::Item& item : release.items)
    if (!restored.contains(item.id.ns) && runs_only_at_install(item)) found.push_back(item.id);
  return found;
}

std::set<std::string> uninitialized_namespaces(const Release& release, const std::set<std::string>& restored) {
  std::set<std::string> found;
  const auto is_skipped = [&](const Release::Item& item) {
    return restored.contains(item.id.ns) && runs_only_at_install(item);
  };
  if (std::ranges::none_of(release.items, is_skipped)) return found;
  for (const Release::Item& item : release.items) {
    const bool has_claim = item.id.is("", "PersistentVolumeClaim") ||
                           (item.id.is("apps", "StatefulSet") && has_field_named(item, "volumeClaimTemplates"));
    if (has_claim && !restored.contains(item.id.ns)) found.insert(item.id.ns);
  }
  return found;
}

bool has_upgrade_hook_outside(const Release& release, const std::set<std::string>& restored) {
  const auto is_upgrade = [](const std::string& moment) { return moment.ends_with("-upgrade") || moment == "sync"; };
  return std::ranges::any_of(release.items, [&](const Release::Item& item) {
    return runs_to_completion(item.id) && !restored.contains(item.id.ns) &&
           std::ranges::any_of(item.hooks, is_upgrade) && !is_only_for_install(item);
  });
}

void select_install_hooks(Release& release, const std::vector<ObjectId>& chosen) {
  for (Release::Item& item : release.items) {
    if (!is_only_for_install(item)) continue;
    // A chosen hook may need the others of its namespace, such as a ServiceAccount.
    if (std::ranges::count(chosen, item.id.ns, &ObjectId::ns) > 0) {
      if (std::ranges::count(item.hooks, "pre-install") > 0) item.hooks.emplace_back("pre-upgrade");
      if (std::ranges::count(item.hooks, "post-install") > 0) item.hooks.emplace_back("post-upgrade");
    } else if (!is_passive(item.id)) {
      for (std::string& moment : item.hooks)
        if (moment.ends_with("-upgrade")) moment = "skip";
    }
  }
}

}  // namespace skerry::gitops
