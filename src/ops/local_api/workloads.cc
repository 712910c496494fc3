#include "ops/local_api/workloads.h"

#include <algorithm>
#include <utility>

#include "control/controllers/deployment_plan.h"
#include "control/controllers/object_util.h"
#include "control/controllers/revisions.h"
#include "kube/api/network_policy.h"
#include "lib/base/strings.h"
#include "node/sync/tokens.h"

namespace skerry::onsite {
namespace {

constexpr const char* kRevisionNumber = "deployment.kubernetes.io/revision";

bool is_replica_set(const Json& revision) { return json::str(revision, "kind") == "ReplicaSet"; }

}  // namespace

int64_t revision_number(const Json& revision) {
  return parse_int(json::str(revision, {"metadata", "annotations", kRevisionNumber}))
      .value_or(json::integer(revision, "revision"));
}

void renumber(Json& revision, int64_t number) {
  if (is_replica_set(revision)) revision["metadata"]["annotations"][kRevisionNumber] = std::to_string(number);
  else revision["revision"] = number;
}

Json template_of_revision(const Json& revision) {
  Json found = json::object_or_empty(
      json::find(is_replica_set(revision) ? revision : json::find(revision, "data"), {"spec", "template"}));
  found.erase("$patch");
  if (json::find(found, {"metadata", "labels"}).is_object())
    found["metadata"]["labels"].erase(std::string(controllers::kHashLabel));
  return found;
}

bool is_revision_of(const Json& revision, const api::Meta& pod) {
  const api::OwnerReference* owner = pod.controller();
  if (owner == nullptr) return false;
  if (is_replica_set(revision)) return owner->uid == json::str(revision, {"metadata", "uid"});
  const std::string* hash = api::find_label(pod.labels, controllers::kRevisionHash);
  const std::string name = json::str(revision, {"metadata", "name"});
  return hash != nullptr && json::str(revision, {"metadata", "namespace"}) == pod.ns &&
         (name == *hash || name == owner->name + "-" + *hash);
}

Json make_revision(const Json& workload, const Json& pod_template, int64_t number) {
  const std::string kind = json::str(workload, "kind");
  const api::Meta owner = api::parse_meta(workload);
  Json revision;
  revision["apiVersion"] = "apps/v1";
  revision["kind"] = kind == "Deployment" ? "ReplicaSet" : "ControllerRevision";
  Json& metadata = revision["metadata"];
  metadata["uid"] = metadata["name"] = owner.name + "-site-" + controllers::hash_of(pod_template, 0);
  metadata["namespace"] = owner.ns;
  metadata["labels"] = json::find(pod_template, {"metadata", "labels"});
  metadata["ownerReferences"].push_back(controllers::controller_reference("apps/v1", kind, owner));
  Json changed;
  changed["spec"]["template"] = pod_template;
  if (is_replica_set(revision))
    (revision["spec"] = changed["spec"])["selector"] = json::find(workload, {"spec", "selector"});
  else revision["data"] = controllers::revision_data(changed);
  renumber(revision, number);
  return revision;
}

bool is_pod_of(const Json& workload, const api::Meta& pod) {
  const api::OwnerReference* owner = pod.controller();
  if (owner == nullptr || pod.ns != json::str(workload, {"metadata", "namespace"})) return false;
  const std::string* hash = api::find_label(pod.labels, controllers::kHashLabel);
  return owner->uid == json::str(workload, {"metadata", "uid"}) ||
         (owner->kind == "ReplicaSet" && hash != nullptr && json::str(workload, "kind") == "Deployment" &&
          owner->name == json::str(workload, {"metadata", "name"}) + "-" + *hash);
}

Json with_changes(Json object, const api::Gvr& gvr, const Changes& changes, std::vector<const Change*>* laid) {
  const std::string uid = json::str(object, {"metadata", "uid"});
  for (const Change& change : changes) {
    // A ConfigMap comes by a watch of its own, which may be behind that of the book.
    const bool counts = change.is_waiting() || (change.state == State::kMerged && gvr == api::kConfigMaps);
    if (counts && change.uid == uid && merge_fields(type_of(gvr), object, change.fields).empty() && laid != nullptr)
      laid->push_back(&change);
  }
  return object;
}

Fields pod_fields(const Json& from, const Json& to, const std::vector<const Change*>& laid) {
  Fields fields = fields_between(type_of(api::kPods), from, to);
  std::erase_if(fields, [&](const Field& field) {
    Path path{"f:spec", "f:template"};
    path.insert(path.end(), field.path.begin(), field.path.end());
    for (const Change* change : laid)
      for (const Field& set : change->fields)
        if (change->unlimited && leads_to(set.path, path)) return false;
    return !is_harmless(field.path);
  });
  return fields;
}

Json pod_like(const Json& model, const Fields& fields, const std::string& name, const std::string& uid,
              const std::string& now) {
  Json pod = model;
  for (const Field& field : fields) put_field(type_of(api::kPods), pod, field);
  for (const char* list : {"containers", "initContainers"})  // no registry is asked for what the model runs
    for (const Json& had : json::list_of(json::find(model, "spec"), list))
      for (size_t i = 0; i < json::list_of(pod["spec"], list).size(); ++i)
        if (Json& container = pod["spec"][list][i]; json::str(container, "image") == json::str(had, "image") &&
                                                    json::str(container, "imagePullPolicy") == "Always")
          container["imagePullPolicy"] = "IfNotPresent";
  Json& metadata = pod["metadata"];
  pod[agent::kTokensOf]["name"] = std::exchange(metadata["name"], name);
  pod[agent::kTokensOf]["uid"] = std::exchange(metadata["uid"], uid);
  metadata["creationTimestamp"] = now;
  for (const char* key : {"resourceVersion", "finalizers", "deletionTimestamp", "deletionGracePeriodSeconds"})
    metadata.erase(key);
  metadata["annotations"]["skerry.io/made-on-site"] = "true";
  metadata["annotations"].erase(std::string(api::kPoliciesAnnotation));  // it gets those that the node has now
  pod["spec"].erase("ephemeralContainers");
  pod["spec"].erase("readinessGates");  // nobody would open them
  pod["status"] = Json::object();
  pod["status"]["phase"] = "Pending";
  return pod;
}

std::string obstacle_to_copy(const Json& model) {
  const Json& spec = json::find(model, "spec");
  if (!json::list_of(spec, "resourceClaims").empty())
    return "its pods claim devices, which only the server can allocate";
  for (const Json& volume : json::list_of(spec, "volumes"))
    if (volume.contains("ephemeral")) return "each of its pods has a claim of its own, which only the server can make";
  return "";
}

}  // namespace skerry::onsite
