#include "control/controllers/fetch_ahead.h"

#include <algorithm>
#include <set>

#include "control/controllers/object_util.h"
#include "kube/api/pod.h"
#include "kube/api/standby.h"
#include "lib/base/duration.h"

namespace skerry::controllers {
namespace {

// The workload's annotation, and the label of its standby pods, which has the hash of what they fetch.
constexpr const char* kFetchAhead = "skerry.io/fetch-ahead";
constexpr std::string_view kImagesFetched = "ImagesFetched";
constexpr seconds kUsualFetchLimit{3600}, kLongestFetchLimit{30 * 86400};

Json only_fields(const Json& from, std::initializer_list<const char*> fields) {
  Json out = Json::object();
  for (const char* field : fields)
    if (const Json& value = json::find(from, field); !value.is_null()) out[field] = value;
  return out;
}

std::set<std::string> images_in(const Json& spec) {
  std::set<std::string> images;
  for (const char* list : {"initContainers", "containers"})
    for (const Json& container : json::list_of(spec, list)) images.insert(json::str(container, "image"));
  for (const Json& volume : json::list_of(spec, "volumes"))
    if (volume.contains("image")) images.insert(json::str(volume, {"image", "reference"}));
  return images;
}

// What says which images are pulled and with whose rights, and what admission asks of any pod. The RuntimeClass decides
// what an image's name means, and admission adds neither its overhead nor its host namespaces to such a pod.
Json fetching_spec(const Json& workload) {
  const Json& from = json::find(workload, {"spec", "template", "spec"});
  Json spec = only_fields(from, {"imagePullSecrets", "serviceAccountName", "securityContext", "priorityClassName",
                                 "hostUsers", "runtimeClassName"});
  spec["automountServiceAccountToken"] = false;
  for (const char* list : {"initContainers", "containers"})
    for (const Json& container : json::list_of(from, list)) {
      Json one = only_fields(container, {"name", "image", "imagePullPolicy", "securityContext"});
      for (const char* bound : {"requests", "limits"})
        for (const char* resource : {"cpu", "memory"}) one["resources"][bound][resource] = "0";
      spec[list].push_back(std::move(one));
    }
  for (const Json& volume : json::list_of(from, "volumes"))
    if (volume.contains("image")) spec["volumes"].push_back(volume);
  return spec;
}

bool has_fetched(const api::ObjectPtr& pod) {
  const std::string reason = pod ? json::str(pod->json(), {"status", "reason"}) : "";
  return reason == "Fetched" || reason == "Standby";  // as older nodes say it
}

Json fetch_condition(const char* status, const char* reason, const std::string& message) {
  Json condition;
  condition["status"] = status;
  condition["reason"] = reason;
  condition["message"] = message;
  return condition;
}

}  // namespace

Result<std::optional<seconds>> fetch_ahead_limit(const Json& workload) {
  const std::string text = annotation(workload, kFetchAhead);
  if (text.empty() || text == "false") return std::nullopt;
  if (text == "true") return kUsualFetchLimit;
  const auto limit = parse_duration(text);
  if (!limit || *limit < seconds(1) || *limit > kLongestFetchLimit)
    return Error(Reason::kInvalid, std::string(kFetchAhead) + " must be true, false or a duration from 1s to 720h");
  return std::chrono::floor<seconds>(*limit);
}

Json fetching_pod(const Json& workload, const Json& old_pod) {
  Json pod;
  Json& spec = pod["spec"] = fetching_spec(workload);
  const std::string node = json::str(old_pod, {"spec", "nodeName"}), hash = hash_of(spec, 0);
  // At a site, admission may have appended digests to the pod's images.
  std::set<std::string> present;
  for (const std::string& image : images_in(json::find(old_pod, "spec")))
    present.insert({image, image.substr(0, image.find('@'))});
  if (node.empty() || std::ranges::includes(present, images_in(spec))) return Json();
  spec["nodeName"] = node;
  spec.update(only_fields(json::find(old_pod, "spec"), {"tolerations"}));
  Json owner = only_fields(json::find(workload, "metadata"), {"name", "uid"});  // not its controller: it is no replica
  owner.update(only_fields(workload, {"apiVersion", "kind"}));
  std::string prefix = json::str(owner, "name").substr(0, 30);
  std::ranges::replace(prefix, '.', '-');
  Json& metadata = pod["metadata"];
  metadata["name"] = prefix + "-fetch-" + safe_hash(json::str(owner, "uid") + hash) + "-" + safe_hash(node);
  metadata["labels"][kFetchAhead] = hash;
  metadata["annotations"] =
      only_fields(json::find(workload, {"spec", "template", "metadata", "annotations"}), {"skerry.io/urgent"});
  metadata["annotations"][api::kStandbyRules] = "{}";
  metadata["ownerReferences"].push_back(std::move(owner));
  pod["apiVersion"] = "v1";
  pod["kind"] = "Pod";
  return pod;
}

std::string_view fetch_reason(const FetchProgress& progress) {
  if (progress.nodes_wait) return progress.expired ? "TimedOut" : "Fetching";
  // After a timeout the old pods are deleted, so no node waits any more, although it lacks the images.
  const bool gave_up = progress.before == "TimedOut" || (progress.pulls_remain && progress.before != "Fetched");
  return progress.expired && gave_up ? "TimedOut" : "Fetched";
}

Json without_roll_out(Json workload) {
  workload["spec"]["updateStrategy"]["type"] = "OnDelete";
  return workload;
}

FetchAhead::FetchAhead(Context& context, api::Gvr gvr, std::string kind, client::EventRecorder& events,
                       client::Controller& queue)
    : context_(context), gvr_(std::move(gvr)), kind_(std::move(kind)), events_(events) {
  context.caches.of(api::kPods).add_handler([this, &queue](const api::ObjectPtr& before, const api::ObjectPtr& after) {
    const api::Meta& pod = (after ? after : before)->meta();
    if (pod.owners.size() != 1 || pod.owners[0].controller || pod.owners[0].kind != kind_) return;
    const Key owner = api::make_key(pod.ns, pod.owners[0].name);
    if (!context_.caches.of(gvr_).get(owner)) ages_.lock()->forget(owner);
    queue.enqueue(owner);
  });
}

bool FetchAhead::concerns(const Json& workload) {
  return !annotation(workload, kFetchAhead).empty() || api::find_condition(workload, kImagesFetched).is_object();
}

void FetchAhead::Step::show_in(Json& status, const std::string& now) const {
  if (condition.is_object())
    set_condition(status["conditions"], kImagesFetched, json::str(condition, "status"), json::str(condition, "reason"),
                  json::str(condition, "message"), now);
  else if (status.contains("conditions")) remove_condition(status["conditions"], kImagesFetched);
}

Status FetchAhead::send(const std::string& ns, Json pod, const Json& workload) {
  auto made = context_.client.create(api::kPods, ns, pod);
  if (!made && made.error().is(Reason::kForbidden)) {  // a LimitRange may want more than nothing
    for (const char* list : {"initContainers", "containers"}) {
      const Json& containers = json::list_of(json::find(workload, {"spec", "template", "spec"}), list);
      for (size_t i = 0; i < containers.size(); ++i)
        pod["spec"][list][i]["resources"] = only_fields(json::find(containers[i], "resources"), {"requests", "limits"});
    }
    made = context_.client.create(api::kPods, ns, std::move(pod));
  }
  return made || made.error().is(Reason::kAlreadyExists) ? Status() : made.error();
}

Result<FetchAhead::Step> FetchAhead::step(const api::Object& owner, const Json& workload,
                                          const std::vector<api::ObjectPtr>& old_pods, bool settled) {
  const std::string& ns = owner.meta().ns;
  const auto about = client::reference_to(gvr_, kind_, owner);
  const auto asked = fetch_ahead_limit(workload);
  if (!asked && !old_pods.empty()) events_.record(about, "Warning", "FetchAheadFailed", asked.error().message);
  const std::optional<seconds> limit = settled ? std::nullopt : asked.value_or(std::nullopt);
  const std::string hash = hash_of(fetching_spec(workload), 0);
  client::Cache& pods = context_.caches.of(api::kPods);
  std::string since;  // when the first was made
  bool pulls_remain = false;
  for (const api::ObjectPtr& pod : pods.in_namespace(ns)) {
    const api::Meta& meta = pod->meta();
    const std::string* label = api::find_label(meta.labels, kFetchAhead);
    if (!label || meta.owners.size() != 1 || meta.owners[0].uid != owner.meta().uid || meta.deleting) continue;
    const std::string made = json::str(pod->json(), {"metadata", "creationTimestamp"});
    if (!limit || *label != hash) {
      TRY(ignore_not_found(context_.client.remove(api::kPods, ns, meta.name)));
      continue;
    }
    if (since.empty() || made < since) since = made;
    pulls_remain = pulls_remain || !has_fetched(pod);
  }
  seconds left = limit.value_or(seconds(0));
  if (auto ages = ages_.lock(); since.empty()) ages->forget(owner.key());
  else
    left -= seconds(ages->now_beside(owner.key(), since, context_.clock)) -
            std::chrono::floor<seconds>(parse_rfc3339(since).value_or(WallTime()).time_since_epoch());
  Step step;
  if (!limit) return step;

  std::set<std::string> nodes, late;
  std::string why, refusal;
  for (const api::ObjectPtr& old : old_pods) {
    const Json value = old->json();
    const std::string node = json::str(value, {"spec", "nodeName"});
    // Nobody misses a pod that is not ready, and its node may be away.
    if (old->meta().deleting || !api::is_pod_ready(value) || nodes.contains(node)) continue;
    Json wanted = fetching_pod(workload, value);
    if (wanted.is_null()) continue;
    nodes.insert(node);
    const api::ObjectPtr pod = pods.get(api::make_key(ns, json::str(wanted, {"metadata", "name"})));
    if (has_fetched(pod)) continue;
    if (pod && (pod->meta().owners.size() != 1 || pod->meta().owners[0].uid != owner.meta().uid ||
                !api::find_label(pod->meta().labels, kFetchAhead)))
      refusal = "pod " + pod->meta().name + " has another owner";
    if (pod && why.empty()) why = json::str(pod->json(), {"status", "reason"});
    late.insert(node);
    if (pod || left.count() <= 0 || !refusal.empty()) continue;
    if (const Status sent = send(ns, std::move(wanted), workload); !sent) {
      if (!sent.error().is(Reason::kForbidden) && !sent.error().is(Reason::kInvalid)) return sent.error();
      refusal = sent.error().message;
    }
  }
  const Json& before = api::find_condition(workload, kImagesFetched);
  const std::string who = late.empty() ? ""
                                       : std::to_string(late.size()) + " of " + std::to_string(nodes.size()) +
                                             " nodes, first " + *late.begin() + (why.empty() ? "" : " (" + why + ")");
  if (nodes.empty() && since.empty()) return step;
  const FetchProgress progress{left.count() <= 0, !late.empty(), pulls_remain, json::str(before, "reason")};
  if (!refusal.empty()) {
    step.condition = fetch_condition("False", "Refused", "The roll-out does not wait: " + refusal);
  } else if (fetch_reason(progress) == "Fetched") {
    step.condition = fetch_condition("True", "Fetched", "The nodes have the new images");
  } else if (late.empty() && progress.before == "TimedOut") {
    step.condition = before;
  } else if (progress.expired) {
    step.condition = fetch_condition("False", "TimedOut",
                                     "The roll-out no longer waits for the images" + (who.empty() ? "" : " of " + who));
  } else {
    step.condition = fetch_condition("False", "Fetching", "The roll-out waits for the images of " + who);
    step.hold = left;
  }
  const std::string reason = json::str(step.condition, "reason");
  if (reason != json::str(before, "reason"))
    events_.record(about, reason.starts_with("Fetch") ? "Normal" : "Warning",
                   "FetchAhead" + (reason == "Fetching" ? "" : reason), json::str(step.condition, "message"));
  return step;
}

}  // namespace skerry::controllers
