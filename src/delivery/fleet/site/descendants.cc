#include "delivery/fleet/site/descendants.h"

#include <algorithm>
#include <deque>

#include "delivery/fleet/protocol/report.h"
#include "delivery/gitops/applications/parents.h"
#include "delivery/gitops/applications/siblings.h"
#include "delivery/gitops/charts/helm_charts.h"
#include "delivery/gitops/flux/kinds.h"
#include "delivery/gitops/translate/generated.h"
#include "kube/api/pod.h"
#include "kube/health/reasons.h"

namespace skerry::fleet {
namespace {

using gitops::has_observed_spec;
using gitops::ObjectId;

// One that only waits for its objects to become healthy must not hide that one of them has failed.
bool has_applied(const InstalledApplication& state, const Json& application) {
  if (state.state != kSiteProgressing) return true;
  const std::string phase = json::str(application, {"status", "phase"});
  return (phase == "Synced" || phase == "OutOfSync") && !state.revision.empty() && has_observed_spec(application) &&
         json::str(application, {"status", "appliedRevision"}) == state.revision;
}

// The object that another Application lists if it has made this one, as ObjectId::key().
std::string maker_of_application(const api::Object& application) {
  const api::Meta& meta = application.meta();
  if (const auto* owner = meta.controller(); owner != nullptr && owner->kind == "HelmChart")
    return ObjectId{owner->api_version, owner->kind, meta.ns, owner->name}.key();
  if (api::find_label(meta.labels, gitops::kTranslatorLabel) != nullptr) {
    // A tenant can write that annotation, so it counts only for the tenant's own namespace.
    std::string owner = gitops::annotation_in(application.json(), gitops::kTranslatedFrom);
    if (meta.ns == gitops::kAdministratorsNamespace || owner.find(" " + meta.ns + "/") != owner.npos) return owner;
  }
  return ObjectId{"skerry.io/v1", "Application", meta.ns, meta.name}.key();
}

bool may_make_application(const ObjectId& id) {
  return id.is("skerry.io", "Application") || id.is("helm.cattle.io", "HelmChart") ||
         id.is("kustomize.toolkit.fluxcd.io", "Kustomization") || id.is("helm.toolkit.fluxcd.io", "HelmRelease") ||
         id.is("argoproj.io", "Application") || id.is("argoproj.io", "ApplicationSet");
}

// A parent turns Degraded after its own timeout, which a long chain of dependencies exceeds. Each child has a timeout
// too, and the hub's healthTimeout limits them all.
bool only_awaits_children(const Json& application) {
  bool awaits = false;
  for (const Json& entry : json::list_of(json::find(application, "status"), "objects")) {
    const std::string health = json::str(entry, "health", "Healthy");
    if (health == "Healthy") continue;
    if (health != "Progressing" || !may_make_application(ObjectId::from_entry(entry))) return false;
    awaits = true;
  }
  const Json& ready = api::find_condition(application, "Ready");
  return awaits && (json::str(ready, "status") == "True" || json::str(ready, "reason") == "Unhealthy");
}

// One failure that the Application is told to retry does not roll a fleet back. A second one does.
bool awaits_first_retry(const Json& application) {
  const Json& progress = json::find(application, {"status", "progress"});
  const int64_t retries = json::integer(progress, "retries");
  return retries == 0 ? progress.contains("retryAt") : retries == 1 && !progress.contains("failed");
}

std::string reported_name_of(const ObjectId& id) {
  return id.ns == gitops::kAdministratorsNamespace ? id.name : api::make_key(id.ns, id.name);
}

// One look at the tree of Applications.
class DescendantWalk {
 public:
  DescendantWalk(client::Client& client, gitops::Sources& sources, bool is_settled)
      : client_(client), sources_(sources), is_settled_(is_settled) {}

  Status run(std::vector<InstalledApplication>& states) {
    const api::List all = TRY(client_.list(gitops::applications_gvr()));
    for (const api::ObjectPtr& application : all.items)
      if (!application->meta().deleting) by_maker_[maker_of_application(*application)] = application;
    for (InstalledApplication& root : states)
      if (const auto found = take({"skerry.io/v1", "Application", gitops::kAdministratorsNamespace, root.name})) {
        const Json application = found->json();
        TRY(add_children(application, /*is_current=*/true, has_applied(root, application)));
        if (!is_settled_ && only_awaits_children(application)) root.state = kSiteProgressing;
      }
    has_children = !waiting_.empty();
    for (; !waiting_.empty(); waiting_.pop_front()) TRY(visit(waiting_.front(), states));
    return {};
  }

  bool is_catching_up = false, has_children = false, has_skipped = false;
  Waiters waiters;
  std::vector<std::string> outdated;

 private:
  struct Child {
    ObjectId id;
    bool is_current;  // Its ancestors have finished, or wait for it.
    std::string parent;
    bool is_reverted;  // A rollback has changed its definition.
  };

  api::ObjectPtr take(const ObjectId& maker) {
    auto node = by_maker_.extract(maker.key());
    return node ? node.mapped() : nullptr;
  }

  Status add_children(const Json& application, bool is_current, bool has_finished) {
    const ObjectId self = ObjectId::of(application);
    const std::string parent = reported_name_of(self);
    for (const std::string& key : json::strings(json::find(application, {"spec", "dependsOn"}))) {
      const auto [ns, name] = api::split_key(key);
      waiters.emplace(reported_name_of({"", "", ns.empty() ? self.ns : ns, name}), parent);
    }
    for (const Json& entry : json::list_of(json::find(application, "status"), "objects")) {
      ObjectId id = ObjectId::from_entry(entry);
      if (!may_make_application(id)) continue;
      const bool counts = is_settled_ || (is_current && (has_finished || TRY(awaits(self, id))));
      waiting_.push_back({std::move(id), counts, parent, json::boolean(entry, "reverted")});
    }
    return {};
  }

  // Whether the parent has applied the child's newest definition, and goes on only when the child is healthy.
  Result<bool> awaits(const ObjectId& parent, const ObjectId& child) {
    const gitops::Backlog& work = *TRY(backlog(parent.ns));
    const auto keys = work.awaited.find(parent.name);
    return keys != work.awaited.end() && keys->second.contains(child.key());
  }

  Result<const gitops::Backlog*> backlog(const std::string& ns) {
    if (!backlogs_.contains(ns)) backlogs_[ns] = TRY(sources_.hub_link().backlog(ns));
    return &backlogs_[ns];
  }

  InstalledApplication catching_up(const std::string& why) {
    is_catching_up = true;
    return {.state = kSiteProgressing, .message = why};
  }

  using Obstacle = Result<std::optional<InstalledApplication>>;
  static Obstacle found(InstalledApplication state) { return std::optional(std::move(state)); }
  static Obstacle none() { return std::optional<InstalledApplication>(); }

  // Why the Application is not what its maker says, or does not exist.
  Obstacle obstacle_of_maker(const ObjectId& id) {
    const auto refused = [&](const std::string& why) {
      return found({.state = kSiteDegraded, .message = id.text() + ": " + why, .is_untranslated = true});
    };
    const auto unread = [&] { return found(catching_up(id.text() + " has not been read yet")); };
    if (id.kind == "HelmChart") {
      if (!TRY(backlog(gitops::kAdministratorsNamespace))->serves_charts) return none();
      const Json chart = TRY(gitops::value_if_there(client_.get(gitops::helm_charts_gvr(), id.ns, id.name)));
      if (!chart.is_null() && !has_observed_spec(chart)) return unread();
      const Json& failed = api::find_condition(chart, "Failed");
      return json::str(failed, "status") == "True" ? refused(json::str(failed, "message")) : none();
    }
    for (const std::string& ns : {std::string(gitops::kAdministratorsNamespace), id.ns}) {
      const gitops::Backlog& work = *TRY(backlog(ns));
      if (work.untranslated.contains(id.key())) return unread();
      if (const auto why = work.refused.find(id.key()); why != work.refused.end()) return refused(why->second);
    }
    return none();
  }

  // A Source that cannot fetch a new version keeps the old one, with which its Application is healthy.
  Obstacle obstacle_of_sources(const Json& application) {
    for (const std::string& name : gitops::source_names_of(application)) {
      const Json source =
          TRY(gitops::value_if_there(client_.get(gitops::sources_gvr(), ObjectId::of(application).ns, name)));
      if (source.is_null() || (has_observed_spec(source) && sources_.is_up_to_date(source))) continue;
      const Json& ready = api::find_condition(source, "Ready");
      if (!has_observed_spec(source) || json::str(ready, "status") != "False" || sources_.has_pin(source))
        return found(catching_up("the Source " + name + " does not have its files yet"));
      return found({.state = kSiteDegraded, .message = "Source " + name + ": " + json::str(ready, "message")});
    }
    return none();
  }

  // Nothing for one that is left to the people at the site.
  Obstacle state_of(const api::Object& stored, const Json& application) {
    const api::Meta& meta = stored.meta();
    const Json& status = json::find(application, "status");
    if (json::boolean(application, {"spec", "suspend"})) return none();
    if (auto obstacle = TRY(obstacle_of_sources(application))) return obstacle;
    if (!is_settled_) {
      // The backlog is newer than the list. If the Application has not changed since, both describe the same moment.
      const gitops::Backlog& work = *TRY(backlog(meta.ns));
      const auto now = client_.get(gitops::applications_gvr(), meta.ns, meta.name);
      if (work.applications.contains(meta.name) || !now || (*now)->meta().revision != meta.revision)
        return found(catching_up(json::str(status, "phase") == "Progressing" ? json::str(status, "message")
                                                                             : "it has not read its newest files"));
    }
    const bool awaits_sync = json::str(api::find_condition(application, "Ready"), "reason") == "SyncRequired";
    if (awaits_sync && json::str(status, "health") == "Healthy") return none();
    // A rollback would leave the CRD, so this is a cause of the site that does not count against the commit.
    if (api::condition_is_true(application, "Ready") &&
        json::str(status, {"progress", "cause"}) == health::reason::kApiAppeared) {
      if (!json::boolean(application, {"spec", "manual"})) outdated.push_back(api::make_key(meta.ns, meta.name));
      return none();
    }
    return found(state_of_application("", application, json::str(status, "revision")));
  }

  Status visit(const Child& child, std::vector<InstalledApplication>& states) {
    const api::ObjectPtr stored = take(child.id);
    const Json application = stored ? stored->json() : Json();
    const auto obstacle = TRY(obstacle_of_maker(child.id));
    auto state = TRY(stored ? state_of(*stored, application) : none());
    if (child.is_reverted && sources_.hub_link().is_rollback() && json::boolean(application, {"spec", "suspend"}) &&
        !json::str(application, {"status", "progress", "current"}).empty())
      state = {.state = kSiteDegraded,
               .message = child.id.text() + " is suspended, so its objects are not rolled back"};
    // A HelmChart repeats the failure of its Application, which says more.
    const bool is_repeated = obstacle && obstacle->state == kSiteDegraded && child.id.kind == "HelmChart" && state &&
                             state->state != kSiteHealthy;
    if (obstacle && !is_repeated) state = obstacle;
    TRY(add_children(application, child.is_current, !state || has_applied(*state, application)));
    has_skipped = has_skipped || (stored && !state);
    if (!state) return {};
    // An operator may create its CRD or namespace after it has become healthy. The hub's healthTimeout limits the wait.
    const bool may_recover =
        !is_settled_ && (state->cause == "PrerequisiteMissing" || awaits_first_retry(application) ||
                         (!state->phase.empty() && only_awaits_children(application)));
    if ((!child.is_current || may_recover) && state->state == kSiteDegraded)
      state = {.state = kSiteProgressing, .message = state->message};
    const ObjectId id = stored ? ObjectId::of(application) : child.id;
    state->name = reported_name_of(id);
    waiters.emplace(state->name, child.parent);
    if (!stored &&
        (id.kind == "Kustomization" || id.kind == "HelmRelease")) {  // dependsOn names its future Application.
      const std::string name = gitops::flux::generated_name(id);
      waiters.insert({{state->name, name}, {state->name, api::make_key(id.ns, name)}});
    }
    states.push_back(std::move(*state));
    return {};
  }

  client::Client& client_;
  gitops::Sources& sources_;
  const bool is_settled_;
  std::map<std::string, api::ObjectPtr> by_maker_;
  std::deque<Child> waiting_;
  std::map<std::string, gitops::Backlog> backlogs_;  // by namespace
};

}  // namespace

InstalledApplication state_of_application(const std::string& name, const Json& application,
                                          const std::string& revision) {
  const Json& status = json::find(application, "status");
  const std::string phase = json::str(status, "phase");
  const std::string_view state = application_verdict(application, revision);
  // Until the controller has seen a new revision or a retry, the status still describes the last failure.
  if (state == kSiteProgressing && (phase == "Failed" || phase == "RolledBack")) return {name, revision, state};
  const std::string reason = json::str(api::find_condition(application, "Ready"), "reason");
  return {.name = name,
          .revision = revision,
          .state = state,
          .phase = phase,
          .message = state == kSiteProgressing && reason == "Synced" ? "" : json::str(status, "message"),
          .cause = json::str(status, {"progress", "cause"}),
          .is_about_health = reason == "Unhealthy" || reason == "HealthCheckFailed" || reason == "RolledBack"};
}

Status Descendants::retry(const std::string& name) {
  is_catching_up_ = true;
  const auto key = api::split_key(name);
  const std::string ns = key.first.empty() ? gitops::kAdministratorsNamespace : key.first;
  const Json application = TRY(gitops::value_if_there(client_.get(gitops::applications_gvr(), ns, key.second)));
  if (application.is_null()) return {};
  Json patch;
  patch["metadata"]["annotations"][gitops::kSyncRequested] =
      gitops::kSyncRecheck + json::str(application, {"metadata", "resourceVersion"});
  TRY(client_.patch(gitops::applications_gvr(), ns, key.second, api::PatchType::kMerge, std::move(patch)));
  return {};
}

Status Descendants::render_outdated(WallTime now) {
  Json patch;
  patch["metadata"]["annotations"][gitops::kSyncRequested] = gitops::kSyncRender + format_rfc3339(now, 6);
  for (const std::string& key : std::exchange(outdated_, {})) {
    const auto [ns, name] = api::split_key(key);
    TRY(client_.patch(gitops::applications_gvr(), ns, name, api::PatchType::kMerge, patch));
  }
  return {};
}

Status Descendants::add_to(std::vector<InstalledApplication>& applications, const std::string& bundle) {
  const size_t roots = applications.size();
  DescendantWalk walk(client_, sources_, settled_ == bundle);
  TRY(walk.run(applications));
  is_catching_up_ = walk.is_catching_up;
  has_skipped_ = walk.has_skipped;
  outdated_ = std::move(walk.outdated);
  const auto is_progressing = [](const InstalledApplication& one) { return one.state == kSiteProgressing; };
  if (settled_ == bundle) return {};
  settled_.clear();
  if (std::exchange(reviewed_, bundle) != bundle) failures_ = {};
  for (const std::string& name : failures_.review(applications, walk.waiters)) TRY(retry(name));
  if (std::ranges::any_of(applications, is_progressing)) {
    confirming_.clear();
  } else if (!walk.has_children || std::exchange(confirming_, bundle) == bundle) {
    settled_ = bundle;
    confirming_.clear();
  } else {
    // The objects are not read at one instant, so an Application may have been created or woken during this look.
    is_catching_up_ = true;
    for (size_t i = 0; i < applications.size(); ++i)
      if (i < roots || applications[i].state == kSiteDegraded)
        applications[i] = {applications[i].name, applications[i].revision, kSiteProgressing};
  }
  return {};
}

}  // namespace skerry::fleet
