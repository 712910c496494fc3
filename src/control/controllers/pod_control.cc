#include "control/controllers/pod_control.h"

#include <algorithm>
#include <vector>

#include "control/controllers/object_util.h"
#include "control/controllers/revisions.h"
#include "kube/api/pod.h"
#include "lib/base/for_all.h"

namespace skerry::controllers {

Result<api::ObjectPtr> mark_pod_failed(client::Client& client, const api::ObjectPtr& pod, const PodDisruption& why) {
  Json value = pod->json();
  if (api::is_pod_terminal(value)) return pod;
  value["status"]["phase"] = "Failed";
  set_condition(value["status"]["conditions"], "DisruptionTarget", "True", why.reason, why.message, why.time);
  return client.update_status(api::kPods, pod->meta().ns, std::move(value));
}

Status force_delete_pod(client::Client& client, const api::ObjectPtr& pod, const PodDisruption& why) {
  const api::Meta& meta = pod->meta();
  api::Options options;
  options.grace_period_s = 0;
  options.precondition_uid = meta.uid;
  if (json::find(pod->json(), {"metadata", "finalizers"}).empty())
    options.precondition_revision = std::to_string(meta.revision);
  else TRY(mark_pod_failed(client, pod, why));
  return client.remove(api::kPods, meta.ns, meta.name, std::move(options));
}

Json make_pod(NewPod pod, const api::Meta& owner, const Json& owner_reference) {
  Json metadata = {{"namespace", owner.ns}, {"ownerReferences", Json::array({owner_reference})}};
  if (!pod.name.empty()) metadata["name"] = std::move(pod.name);
  else
    metadata["generateName"] =
        pod.name_prefix.empty() ? (owner.name + "-").substr(0, kMaxObjectName) : std::move(pod.name_prefix);
  for (auto field : {"labels", "annotations", "finalizers"})
    if (const Json& v = json::find(pod.from, {"metadata", field}); !v.is_null()) metadata[field] = v;
  return {{"apiVersion", "v1"},
          {"kind", "Pod"},
          {"metadata", std::move(metadata)},
          {"spec", json::object_or_empty(json::find(pod.from, "spec"))}};
}

BatchResult try_all(Executor& executor, size_t count, const std::function<Status(size_t)>& attempt) {
  std::vector<Status> done(count);
  for_all(executor, count, [&](size_t i) { done[i] = attempt(i); });
  BatchResult result;
  for (Status& s : done) {
    if (s) ++result.succeeded;
    else if (result.status) result.status = std::move(s);
  }
  return result;
}

BatchResult slow_start(Executor& executor, size_t count, const std::function<Status(size_t)>& attempt) {
  BatchResult result;
  for (size_t begun = 0, batch = 1; begun < count && result.status; batch *= 2) {
    const size_t n = std::min(batch, count - begun);
    auto some = try_all(executor, n, [&](size_t i) { return attempt(begun + i); });
    result.succeeded += some.succeeded;
    result.status = std::move(some.status);
    begun += n;
  }
  return result;
}

std::string tell_pod_news(const client::ObjectReference&, const PodNews& news) {
  if (news.error) return (news.made ? "Error creating: " : "Error deleting: ") + news.error->message;
  return (news.made ? "Created pod: " : "Deleted pod: ") + news.pod;
}

Result<api::ObjectPtr> PodControl::create(const std::string& ns, Json pod, const client::ObjectReference& owner) {
  const std::string name = json::str(pod, {"metadata", "name"});
  auto created = client_.create(api::kPods, ns, std::move(pod));
  if (created) {
    events_.record(owner, "Normal", "SuccessfulCreate", tell_(owner, {true, (*created)->meta().name}));
  } else if (!is_namespace_terminating(created.error()) &&
             (name.empty() || !created.error().is(Reason::kAlreadyExists))) {
    events_.record(owner, "Warning", "FailedCreate", tell_(owner, {true, name, &created.error()}));
  }
  return created;
}

Status PodControl::remove(const std::string& ns, const std::string& name, const std::string& uid,
                          const client::ObjectReference& owner) {
  api::Options options;
  options.precondition_uid = uid;
  Status s = client_.remove(api::kPods, ns, name, std::move(options));
  if (s) {
    events_.record(owner, "Normal", "SuccessfulDelete", tell_(owner, {false, name}));
  } else if (s.error().is(Reason::kNotFound)) {
    return {};
  } else {
    events_.record(owner, "Warning", "FailedDelete", tell_(owner, {false, name, &s.error()}));
  }
  return s;
}

}  // namespace skerry::controllers
