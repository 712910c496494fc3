// A release may change its name or namespace within one Application, or move to another Application. Install hooks and
// Jobs follow the release.
#include <algorithm>

#include "delivery/gitops/applications/blockers.h"
#include "delivery/gitops/applications/pass.h"

namespace skerry::gitops {
namespace {

bool is_ordinary_in_namespace(const Release::Item& item) { return item.hooks.empty() && !item.id.ns.empty(); }

// A chart that a hub has rendered arrives without the name of its release, which charts put in this label.
std::set<std::string> instances_in(const Release& release) {
  std::set<std::string> instances;
  for (const Release::Item& item : release.items)
    if (is_ordinary_in_namespace(item))
      instances.insert(item.id.ns + "/" +
                       json::str(item.object(), {"metadata", "labels", "app.kubernetes.io/instance"}));
  return instances;
}

bool is_same_release(const Release& one, const Release& other) {
  if (!one.helm.name.empty() && !other.helm.name.empty())
    return one.helm.name == other.helm.name && one.helm.ns == other.helm.ns;
  const auto has_install_hook = [](const Release::Item& item) {
    return std::ranges::count(item.hooks, "pre-install") + std::ranges::count(item.hooks, "post-install") > 0;
  };
  if (std::ranges::none_of(other.items, has_install_hook)) return true;
  const std::set<std::string> before = instances_in(one), after = instances_in(other);
  return before.empty() || after.empty() || std::ranges::find_first_of(before, after) != before.end();
}

// The item itself unless it is a hook, and the claims that its pods would mount.
std::vector<ObjectId> objects_used_by(const Release::Item& item) {
  const Json object = item.object();
  std::vector<ObjectId> ids = claims_of_workload(object);
  if (is_ordinary_in_namespace(item)) ids.push_back(item.id);
  const std::string suffix =
      "-" + item.id.name + "-" + std::to_string(json::integer(object, {"spec", "ordinals", "start"}));
  for (const Json& claim : json::list_of(json::find(object, "spec"), "volumeClaimTemplates"))
    ids.push_back({"v1", "PersistentVolumeClaim", item.id.ns, json::str(claim, {"metadata", "name"}) + suffix});
  return ids;
}

}  // namespace

// Whether an installed Application now has another release, which Helm would install. If any of its objects or claims
// exists, it is an upgrade, because an install hook could destroy their data.
bool ApplicationPass::is_new_installation(const Release& release) {
  if (record_.healthy.empty() || !current_ || spec_.contains("argoCD") || rules_.name == "Kustomization") return false;
  if (is_same_release(*current_, release))
    return record_.occasion == "install" && record_.current != record_.healthy && !hub_rolls_back();
  const auto may_exist = [&](const ObjectId& id) {
    const Result<Json> live = account_.get(id);
    return !live || !live->is_null();
  };
  return !hub_rolls_back() && std::ranges::none_of(release.items, [&](const Release::Item& item) {
    return std::ranges::any_of(objects_used_by(item), may_exist);
  });
}

// A chart may refuse to be rendered as an upgrade without its Secrets, so the installation is tried first.
std::optional<Release> ApplicationPass::render_new_installation(const Inputs& inputs, const tree::Tree& files,
                                                                render::Cluster cluster,
                                                                std::vector<std::string>& warnings) {
  if (record_.healthy.empty() || !current_ || current_->helm.name.empty() || spec_.contains("argoCD"))
    return std::nullopt;
  const bool is_installing = record_.occasion == "install" && record_.current != record_.healthy;
  if (!is_installing && current_->helm.name == inputs.recipe.release_name &&
      current_->helm.ns == inputs.recipe.target_namespace)
    return std::nullopt;
  cluster.release_revision = 1;
  Result<Release> release = render_release(inputs, files, std::move(cluster), warnings);
  if (release && is_new_installation(*release)) return std::move(*release);
  return std::nullopt;
}

// A chart that a hub has rendered has no Helm records, so only its workloads show that its Application was renamed.
bool ApplicationPass::continues_other_application(const Release& release) {
  if (!release.helm.name.empty() || rules_.name != ToolRules().name) return false;
  return std::ranges::any_of(release.items, [&](const Release::Item& item) {
    if (!item.hooks.empty() || !is_long_running_workload(item.id)) return false;
    const std::string owner = annotation_in(account_.get(item.id).value_or(Json()), kApplicationMark);
    return !owner.empty() && owner != api::make_key(self_.ns, self_.name);
  });
}

// A completed Job that moves here may have been deleted already, so only its former Application knows that it has run.
Status ApplicationPass::inherit_job_results(const Release& release) {
  if (rules_.reruns_jobs != ToolRules::Rerun::kNever) return {};
  std::set<std::string> unknown = job_digests(release);
  std::erase_if(unknown, [&](const std::string& digest) { return record_.jobs.find(digest).has_value(); });
  if (unknown.empty()) return {};
  const api::List applications = TRY(shared_.context.client.list(applications_gvr(), self_.ns));
  for (const api::ObjectPtr& application : applications.items) {
    const JobResults theirs = JobResults::from_json(json::find(application->json(), {"status", "progress", "jobs"}));
    for (const std::string& digest : unknown)
      if (const std::optional<Health> result = theirs.find(digest); result && result->state == Health::kHealthy)
        record_.jobs.inherit(digest);
  }
  return {};
}

}  // namespace skerry::gitops
