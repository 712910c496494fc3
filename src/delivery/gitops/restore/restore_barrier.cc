#include "delivery/gitops/restore/restore_barrier.h"

#include <algorithm>

#include "delivery/gitops/applications/record.h"
#include "delivery/gitops/applications/release_store.h"
#include "delivery/gitops/restore/install_decision.h"
#include "kube/api/pod.h"

namespace skerry::gitops {
namespace {

constexpr char kRestoreBarrier[] = "skerry.io/restore-barrier";

Result<std::vector<api::ObjectPtr>> list_if_served(client::Client& client, const api::Gvr& gvr) {
  auto listed = client.list(gvr);
  if (!listed && !listed.error().is(Reason::kNotFound)) return listed.error();
  return listed ? std::move(listed->items) : std::vector<api::ObjectPtr>();
}

Result<api::ObjectPtr> set_restore_barrier(client::Client& client, const api::Meta& application, Json value) {
  Json patch;
  patch["metadata"]["annotations"][kRestoreBarrier] = std::move(value);
  return client.patch(applications_gvr(), application.ns, application.name, api::PatchType::kMerge, std::move(patch));
}

// A Job of an Application, or a Pod or Workflow that is its hook.
bool is_unfinished_run(const Json& object) {
  if (annotation_in(object, kApplicationMark).empty()) return false;
  if (ObjectId::of(object).is("batch", "Job"))
    return !json::boolean(object, {"spec", "suspend"}) && !api::condition_is_true(object, "Complete") &&
           !api::condition_is_true(object, "Failed");
  const std::string phase = json::str(object, {"status", "phase"});
  return !annotation_in(object, "skerry.io/run").empty() && phase != "Succeeded" && phase != "Failed" &&
         phase != "Error";
}

// It goes on for its grace period, and nothing tells any more whose it was.
bool is_pod_of_deleted_job(const Json& object, const std::set<std::string>& uids) {
  if (json::str(object, {"spec", "nodeName"}).empty() || api::is_pod_terminal(object)) return false;
  return std::ranges::any_of(json::list_of(json::find(object, "metadata"), "ownerReferences"), [&](const Json& owner) {
    return json::str(owner, "kind") == "Job" && !uids.contains(json::str(owner, "uid"));
  });
}

// Other Applications may be waiting for the restored services, so the restore must not wait for them.
Result<bool> may_repeat_installation(client::AddOnContext& context, const Json& run) {
  const std::string key = annotation_in(run, kApplicationMark);
  const auto [ns, name] = api::split_key(key);
  const auto stored = context.client.get(applications_gvr(), ns, name);
  if (!stored) return stored.error().is(Reason::kNotFound) ? Result<bool>(true) : stored.error();
  const Json application = (*stored)->json();
  if (annotation_in(application, kInstallHooksChoice) == kRunInstallHooks) return false;
  ReleaseStore releases(context);
  TRY(releases.unlock());
  const Record record = Record::from_status(json::find(application, "status"));
  const Result<Release> release = releases.load((*stored)->meta().uid, record.current);
  if (!release) return true;
  const RestoredRelease own = TRY(RestoredRelease::read(context.client, key));
  if (record.occasion == "install" && own.merged().jobs.contains(ObjectId::of(run).key())) return true;
  return !TRY(runs_in_doubt(context.client, own, *release)).empty();
}

}  // namespace

Status raise_restore_barrier(client::Client& client) {
  const std::vector<api::ObjectPtr> applications = TRY(list_if_served(client, applications_gvr()));
  for (const api::ObjectPtr& application : applications) {
    const Record record = Record::from_status(json::find(application->json(), "status"));
    if (record.current.empty() || (!record.healthy.empty() && record.occasion != "install")) continue;
    const auto raised = set_restore_barrier(client, application->meta(), "true");
    if (!raised && !raised.error().is(Reason::kNotFound)) return raised.error();
  }
  return {};
}

Result<std::string> application_behind_barrier(client::Client& client) {
  const std::vector<api::ObjectPtr> applications = TRY(list_if_served(client, applications_gvr()));
  for (const api::ObjectPtr& application : applications)
    if (!annotation_in(application->json(), kRestoreBarrier).empty()) return application->key();
  return std::string();
}

Status check_no_installation(client::AddOnContext& context, const std::string& ns) {
  std::set<std::string> uids;
  for (const api::Gvr& gvr : {api::kJobs, api::kPods, api::Gvr{"argoproj.io", "v1alpha1", "workflows"}}) {
    const std::vector<api::ObjectPtr> objects = TRY(list_if_served(context.client, gvr));
    for (const api::ObjectPtr& stored : objects) {
      uids.insert(stored->meta().uid);
      const Json object = stored->json();
      bool blocks = is_unfinished_run(object);
      if (blocks && stored->meta().ns != ns) blocks = TRY(may_repeat_installation(context, object));
      if (blocks || is_pod_of_deleted_job(object, uids))
        return Error(Reason::kServiceUnavailable, "wait for the " + ObjectId::of(object).text() +
                                                      " or delete it, because it could reach the restored data");
    }
  }
  return {};
}

Result<api::ObjectPtr> pass_restore_barrier(client::Client& client, api::ObjectPtr application) {
  if (annotation_in(application->json(), kRestoreBarrier).empty()) return application;
  return set_restore_barrier(client, application->meta(), nullptr);
}

}  // namespace skerry::gitops
