#include "control/controllers/autoscaling/vertical.h"

#include "control/controllers/autoscaling/metric_reader.h"
#include "control/controllers/object_util.h"
#include "kube/api/pod.h"
#include "kube/api/view.h"

namespace skerry::controllers {
namespace {

constexpr char kRecommendedRequests[] = "skerry.io/recommended-requests";

}  // namespace

VerticalAutoscaler::VerticalAutoscaler(Context& context, milliseconds period)
    : Part(context, "vertical-autoscaler"),
      period_(period),
      events_(context.client, context.executor, "vertical-autoscaler") {
  for (const api::Gvr* gvr : {&api::kDeployments, &api::kStatefulSets, &api::kDaemonSets})
    cache(*gvr).add_handler([this, gvr](auto&, const api::ObjectPtr& after) {
      if (after && api::annotations_in(*after).contains(kRequestsMode))
        queue_.enqueue_after(gvr->resource + ":" + after->key(), period_);
    });
}

Result<Outcome> VerticalAutoscaler::reconcile(const Key& key) {
  const api::Gvr gvr{"apps", "v1", key.substr(0, key.find(':'))};
  const api::ObjectPtr object = cache(gvr).get(key.substr(gvr.resource.size() + 1));
  const Json workload = object ? object->json() : Json();
  const std::string mode = annotation(workload, kRequestsMode);
  const auto about =
      object ? client::reference_to(gvr, json::str(workload, "kind"), *object) : client::ObjectReference();
  if (mode != "recommend" && mode != "resize") {
    if (!mode.empty())
      events_.record(about, "Warning", "InvalidAnnotation",
                     std::string(kRequestsMode) + " must be \"recommend\" or \"resize\"");
    watched_.erase(key);
    return Outcome{};
  }
  Watched& watched = watched_[key];
  if (watched.uid != about.uid) watched = {about.uid, {}};
  const Pods pods = running_pods(*object);
  if (pods.empty()) return Outcome{period_};
  const auto recommended = recommend(workload, pods, watched);
  if (!recommended) events_.record(about, "Warning", "FailedGetResourceMetric", recommended.error().message);
  if (!recommended || recommended->is_null()) return Outcome{period_};
  if (const std::string text = json::dump(*recommended); text != annotation(workload, kRecommendedRequests)) {
    const Json patch = {{"metadata", {{"uid", about.uid}, {"annotations", {{kRecommendedRequests, text}}}}}};
    TRY(client().patch(gvr, about.ns, about.name, api::PatchType::kMerge, patch));
  }
  if (mode == "resize") resize(about, pods, *recommended);
  return Outcome{period_};
}

VerticalAutoscaler::Pods VerticalAutoscaler::running_pods(const api::Object& workload) {
  std::set<std::string> owners{workload.meta().uid};
  const auto is_owned = [&](const api::Meta& meta) {
    return meta.controller() && owners.contains(meta.controller()->uid);
  };
  for (const auto& set : cache(api::kReplicaSets).in_namespace(workload.meta().ns))
    if (is_owned(set->meta())) owners.insert(set->meta().uid);
  Pods pods;
  for (const auto& pod : cache(api::kPods).in_namespace(workload.meta().ns))
    if (is_owned(pod->meta()) && !pod->meta().deleting && api::phase_of_pod(*pod) == "Running")
      pods[pod->meta().name] = pod->json();
  return pods;
}

Result<Json> VerticalAutoscaler::recommend(const Json& workload, const Pods& pods, Watched& watched) {
  std::set<std::string> names;
  for (const char* list : {"containers", "initContainers"})
    for (const Json& container : json::list_of(json::find(workload, {"spec", "template", "spec"}), list))
      names.insert(json::str(container, "name"));
  std::erase_if(watched.containers, [&](auto& entry) { return !names.contains(entry.first); });

  const api::List measured =
      TRY(list_pod_metrics(client(), json::str(workload, {"metadata", "namespace"}), selector_of(workload)));
  const MonoTime now = clock().mono();
  for (const auto& item : measured.items) {
    if (!pods.contains(item->meta().name)) continue;
    const Json pod = item->json();
    for (const Json& container : json::list_of(pod, "containers")) {
      const auto used = [&](const char* resource) { return thousandths(json::find(container, {"usage", resource})); };
      if (const std::string name = json::str(container, "name"); names.contains(name))
        watched.containers.try_emplace(name, now).first->second.add(used("cpu"), used("memory") / 1000, now);
    }
  }
  const Json before = json::parse_json(annotation(workload, kRecommendedRequests)).value_or(Json());
  Json recommended;
  for (const std::string& name : names) {
    Json one = json::find(before, name);
    if (const auto history = watched.containers.find(name); history != watched.containers.end())
      one = history->second.recommend(one);
    if (!one.is_null()) recommended[name] = std::move(one);
  }
  return recommended;
}

std::set<std::string> VerticalAutoscaler::scaled_by(const client::ObjectReference& workload) {
  std::set<std::string> resources;
  for (const auto& autoscaler : cache(autoscalers_gvr()).in_namespace(workload.ns)) {
    const Json spec = json::find(autoscaler->json(), "spec");
    const Json& target = json::find(spec, "scaleTargetRef");
    if (json::str(target, "kind") != workload.kind || json::str(target, "name") != workload.name) continue;
    for (const Json& entry : json::list_of(spec, "metrics"))
      if (const ScalingMetric metric(entry); metric.is_utilization()) resources.insert(metric.name);
  }
  return resources;
}

void VerticalAutoscaler::resize(const client::ObjectReference& workload, const Pods& pods, const Json& recommended) {
  const auto leave = scaled_by(workload);
  for (const auto& [name, pod] : pods) {
    Json patch = resize_to_recommended(pod, recommended, leave);
    if (patch.is_null()) continue;
    patch["metadata"]["uid"] = json::str(pod, {"metadata", "uid"});
    const auto done =
        client().patch(api::kPods, workload.ns, name, api::PatchType::kStrategic, std::move(patch), "resize");
    if (done) events_.record(workload, "Normal", "Resized", "Pod " + name + " asks for the recommended requests");
    else if (!done.error().is(Reason::kNotFound))
      events_.record(workload, "Warning", "FailedResize", done.error().message);
  }
}

}  // namespace skerry::controllers
