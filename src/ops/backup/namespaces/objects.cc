#include "ops/backup/namespaces/objects.h"

#include <algorithm>
#include <functional>
#include <set>

#include "kube/api/local_path.h"
#include "kube/api/pod.h"
#include "kube/api/replication.h"
#include "kube/api/scaled_object.h"
#include "kube/api/storage.h"
#include "kube/api/volume_copy.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_recovery.h"
#include "lib/base/strings.h"

namespace skerry::backup {
namespace {

// Kinds that are made before the others, as they start nothing and pods may need them; quotas come last, as what there
// was need not have fitted into them.
constexpr std::string_view kMadeFirst =
    "PersistentVolumeClaim ServiceAccount Secret ConfigMap LimitRange Role.rbac.authorization.k8s.io "
    "RoleBinding.rbac.authorization.k8s.io NetworkPolicy.networking.k8s.io Service";
constexpr std::string_view kMadeByOwners =
    "Pod ReplicaSet.apps ControllerRevision.apps Job.batch EndpointSlice.discovery.k8s.io "
    "ResourceClaim.resource.k8s.io";
// A VolumeSnapshot that is created again would show the present under the name of the past.
constexpr std::string_view kOfTheMoment =
    "Event Event.events.k8s.io Lease.coordination.k8s.io VolumeSnapshot.snapshot.storage.k8s.io "
    "PodCertificateRequest.certificates.k8s.io";

constexpr const char *kRequiredTerms = "requiredDuringSchedulingIgnoredDuringExecution",
                     *kPreferredTerms = "preferredDuringSchedulingIgnoredDuringExecution";

bool is_among(std::string_view words, std::string_view word) { return std::ranges::count(split(words, ' '), word) > 0; }

void erase_keys(Json& object, const char* below, std::string_view keys) {
  if (const auto found = object.find(below); found != object.end() && found->is_object())
    for (const std::string_view key : split(keys, ' ')) found->erase(std::string(key));
}

void erase_cluster_ips(Json& service) {
  if (json::str(service, {"spec", "clusterIP"}) != "None") erase_keys(service, "spec", "clusterIP clusterIPs");
}

// Erases the addresses and ports of a Service for whose field path `is_refused` holds.
void erase_allocations(Json& service, const std::function<bool(const std::string&)>& is_refused) {
  if (is_refused("spec.clusterIP") || is_refused("spec.ipFamil")) erase_cluster_ips(service);
  if (is_refused("spec.ipFamil")) erase_keys(service, "spec", "ipFamilies");
  if (is_refused("spec.healthCheckNodePort")) erase_keys(service, "spec", "healthCheckNodePort");
  if (!json::find(service, {"spec", "ports"}).is_array()) return;
  Json& ports = service["spec"]["ports"];
  for (size_t i = 0; i < ports.size(); ++i)
    if (ports[i].is_object() && is_refused("spec.ports[" + std::to_string(i) + "].nodePort"))
      ports[i].erase("nodePort");
}

bool is_made_by_others(const Json& object, const std::set<std::string>& selecting) {
  const std::string kind = kind_of(object);
  for (const Json& owner : json::list_of(json::find(object, "metadata"), "ownerReferences"))
    if (json::boolean(owner, "controller") &&
        (is_among(kMadeByOwners, kind) || (kind == "PersistentVolumeClaim" && json::str(owner, "kind") == "Pod")))
      return true;
  return (kind == "ConfigMap" && name_of(object) == "kube-root-ca.crt") ||
         (kind == "Endpoints" && selecting.contains(name_of(object)));
}

bool has_ended(const Json& object) {
  const Json& status = json::find(object, "status");
  if (json::find(object, "metadata").contains("deletionTimestamp")) return true;
  if (kind_of(object) == "Pod") return is_holder(object) || is_among("Succeeded Failed", json::str(status, "phase"));
  return kind_of(object) == "Job.batch" && std::ranges::any_of(json::list_of(status, "conditions"), [](const Json& c) {
           return is_among("Complete Failed", json::str(c, "type")) && json::str(c, "status") == "True";
         });
}

// Whether it is an active ReplicaSet of one of these Deployments. A paused Deployment creates none.
bool runs_pods_of(const Json& object, const std::set<std::string>& deployment_uids) {
  return kind_of(object) == "ReplicaSet.apps" && json::integer(object, {"spec", "replicas"}) > 0 &&
         std::ranges::any_of(json::list_of(json::find(object, "metadata"), "ownerReferences"),
                             [&](const Json& owner) { return deployment_uids.contains(json::str(owner, "uid")); });
}

// The pods that use the claim. Without one, as when a workload is scaled to zero, the templates that would.
// Those of a synchronous claim do not count, because it shares its holder with claims that must be on another node.
std::vector<const Json*> users_of_claim(const Json& objects, const std::string& claim) {
  std::vector<const Json*> pods, templates;
  bool is_synchronous = false;
  for (const Json& object : objects) {
    const std::string kind = kind_of(object);
    is_synchronous |= kind == "PersistentVolumeClaim" && name_of(object) == claim && is_synchronous_claim(object);
    if (kind == "Pod" && !is_holder(object) && uses_claim(object, claim)) pods.push_back(&object);
    if (!is_among("Deployment.apps StatefulSet.apps CronJob.batch", kind)) continue;
    const Json& pod = json::find(kind == "CronJob.batch" ? json::find(object, {"spec", "jobTemplate"}) : object,
                                 {"spec", "template"});
    const auto makes_it = [&](const Json& pattern) {
      return claim.substr(0, claim.rfind('-')) == name_of(pattern) + "-" + name_of(object);
    };
    if (uses_claim(pod, claim) ||
        std::ranges::any_of(json::list_of(json::find(object, "spec"), "volumeClaimTemplates"), makes_it))
      templates.push_back(&pod);
  }
  return pods.empty() && !is_synchronous ? templates : pods;
}

void add_constraints(const Json& spec, Json& placement) {
  for (const char* key : {"nodeSelector", "tolerations"})
    if (const Json& value = json::find(spec, key); !value.is_null()) placement[key] = value;
  // That of a DaemonSet's pod names its node, which another cluster need not have.
  const Json& required = json::find(spec, {"affinity", "nodeAffinity", kRequiredTerms});
  if (!required.is_null() && json::dump(required).find("matchFields") == std::string::npos)
    placement["affinity"]["nodeAffinity"][kRequiredTerms] = required;
  // The pods to avoid may not be restored yet, so the other holders stand for them. It is only preferred, because the
  // data must be restored even in a cluster with too few nodes.
  const Json holders = {{"matchLabels", {{api::volume_copy::kHolder, "true"}}}};
  for (const Json& term : json::list_of(json::find(spec, {"affinity", "podAntiAffinity"}), kRequiredTerms))
    for (const Json& selector : {json::find(term, "labelSelector"), holders}) {
      Json& preferred = placement["affinity"]["podAntiAffinity"][kPreferredTerms].emplace_back();
      preferred["weight"] = 100;
      preferred["podAffinityTerm"] = {{"topologyKey", json::str(term, "topologyKey")}, {"labelSelector", selector}};
    }
}

// A binding can also name service accounts as users, or all those of a namespace as a group.
void move_subject(Json& subject, const std::string& from, const std::string& to) {
  const std::string kind = json::str(subject, "kind"), name = json::str(subject, "name");
  const std::string user = "system:serviceaccount:", group = "system:serviceaccounts:";
  if (json::str(subject, "namespace") == from) subject["namespace"] = to;
  if (kind == "Group" && name == group + from) subject["name"] = group + to;
  if (kind == "User" && name.starts_with(user + from + ":"))
    subject["name"] = user + to + name.substr(user.size() + from.size());
}

}  // namespace

std::string name_of(const Json& object) { return json::str(object, {"metadata", "name"}); }

std::string kind_of(const Json& object) {
  const std::string version = json::str(object, "apiVersion");
  const size_t slash = version.find('/');
  return json::str(object, "kind") + (slash == version.npos ? "" : "." + version.substr(0, slash));
}

std::string node_of_claim(const Json& claim) {
  const std::string where = json::str(claim, {"metadata", "annotations", api::local_path::kData});
  return json::str(claim, {"status", "phase"}) == "Bound" ? where.substr(0, where.find(':')) : "";
}

bool is_synchronous_claim(const Json& claim) {
  return json::str(claim, {"status", "phase"}) == "Bound" &&
         json::str(claim, {"metadata", "annotations", api::storage::kProvisioner}) == api::replication::kDriver;
}

bool uses_claim(const Json& pod, const std::string& claim) {
  return std::ranges::any_of(json::list_of(json::find(pod, "spec"), "volumes"), [&](const Json& volume) {
    return json::str(volume, {"persistentVolumeClaim", "claimName"}) == claim;
  });
}

bool is_holder(const Json& pod) { return json::find(pod, {"metadata", "labels"}).contains(api::volume_copy::kHolder); }

bool has_running_container(const Json& pod) {
  for (const char* list : {"initContainerStatuses", "containerStatuses"})
    for (const Json& container : json::list_of(json::find(pod, "status"), list))
      if (json::find(container, "state").contains("running")) return true;
  return false;
}

bool waits_for_data(const Json& pod) {
  for (const char* list : {"initContainerStatuses", "containerStatuses"})
    for (const Json& container : json::list_of(json::find(pod, "status"), list))
      if (json::str(container, {"state", "waiting", "reason"}) == api::volume_data::kWaitingReason) return true;
  return false;
}

bool lacks_data(const Json& claim) {
  return api::volume_data::is_being_restored(claim) || api::volume_data::is_unavailable(claim);
}

bool is_selecting_service(const Json& object) {
  return kind_of(object) == "Service" && !json::find(object, {"spec", "selector"}).empty();
}

bool is_worth_restoring(const Json& object, const std::set<std::string>& selecting) {
  return !name_of(object).empty() && !is_among(kOfTheMoment, kind_of(object)) && !has_ended(object) &&
         !is_made_by_others(object, selecting) && !api::volume_data::is_staging_claim(object);
}

std::vector<const Json*> worth_restoring(const Json& objects) {
  std::set<std::string> selecting, paused;
  for (const Json& object : objects) {
    if (is_selecting_service(object)) selecting.insert(name_of(object));
    if (kind_of(object) == "Deployment.apps" && json::boolean(object, {"spec", "paused"}) && !has_ended(object))
      paused.insert(json::str(object, {"metadata", "uid"}));
  }
  const auto first = split(kMadeFirst, ' ');
  std::vector<std::vector<const Json*>> ranks(first.size() + 2);
  for (const Json& object : objects) {
    const std::string kind = kind_of(object);
    if (!is_worth_restoring(object, selecting) && !runs_pods_of(object, paused)) continue;
    const auto rank = static_cast<size_t>(std::ranges::find(first, kind) - first.begin());
    ranks[rank + (kind == "ResourceQuota")].push_back(&object);
  }
  std::vector<const Json*> chosen;
  for (const auto& rank : ranks) chosen.insert(chosen.end(), rank.begin(), rank.end());
  return chosen;
}

Json restored(Json object, const std::string& from, const std::string& to) {
  if (!object.is_object()) return object;
  const std::string kind = kind_of(object);
  Json metadata;
  for (const char* key : {"name", "labels", "annotations"})
    if (const Json& value = json::find(object, {"metadata", key}); !value.is_null()) metadata[key] = value;
  metadata[kind == "Namespace" ? "name" : "namespace"] = to;
  if (const Json& count = json::find(object, {"status", "originalReplicaCount"});
      kind == "ScaledObject.keda.sh" && count.is_number_integer()) {
    metadata["annotations"] = json::object_or_empty(json::find(metadata, "annotations"));
    metadata["annotations"][api::scaled_object::kOriginalReplicas] = json::dump(count);
  }
  object.erase("status");
  erase_keys(metadata, "annotations", kRestorePending);
  if (kind == "Namespace") {
    erase_keys(metadata, "labels", "kubernetes.io/metadata.name");
    erase_keys(metadata, "annotations", "skerry.io/superseded-backup");  // It was a decision about other data.
    object.erase("spec");
  } else if (kind == "PersistentVolumeClaim") {
    erase_keys(
        metadata, "annotations",
        "pv.kubernetes.io/bind-completed pv.kubernetes.io/bound-by-controller volume.kubernetes.io/selected-node "
        "volume.kubernetes.io/storage-provisioner volume.beta.kubernetes.io/storage-provisioner skerry.io/data");
    for (const char* key :
         {api::volume_data::kAcceptLoss, api::volume_data::kRestoring, api::volume_data::kRestoredFrom})
      erase_keys(metadata, "annotations", key);
    erase_keys(object, "spec", "volumeName");
  } else if (kind == "Service") {
    // These cannot be changed later, so a manifest that names other values could not be applied again.
    if (from != to) {
      erase_cluster_ips(object);
      erase_keys(object, "spec", "healthCheckNodePort");
    }
  } else if (kind == "Pod") {
    erase_keys(object, "spec", "nodeName ephemeralContainers priority preemptionPolicy overhead");
  } else if (kind == "ServiceAccount") {
    object.erase("secrets");
  } else if (kind == "Secret" && json::str(object, "type") == "kubernetes.io/service-account-token") {
    erase_keys(metadata, "annotations", "kubernetes.io/service-account.uid");
    object.erase("data");
  } else if (kind == "Job.batch" && !json::boolean(object, {"spec", "manualSelector"})) {
    constexpr const char* kOwnLabels = "controller-uid batch.kubernetes.io/controller-uid";
    erase_keys(object, "spec", "selector");
    erase_keys(metadata, "labels", kOwnLabels);
    if (json::find(object, {"spec", "template", "metadata"}).is_object())
      erase_keys(object["spec"]["template"]["metadata"], "labels", kOwnLabels);
  } else if (kind == "RoleBinding.rbac.authorization.k8s.io" && json::find(object, "subjects").is_array()) {
    for (Json& subject : object["subjects"])
      if (subject.is_object()) move_subject(subject, from, to);
  }
  object["metadata"] = std::move(metadata);
  return object;
}

Json spec_before_partitioned_update(const Json& object, const Json& objects) {
  const std::string current = json::str(object, {"status", "currentRevision"});
  if (kind_of(object) != "StatefulSet.apps" || current == json::str(object, {"status", "updateRevision"}) ||
      json::integer(object, {"spec", "updateStrategy", "rollingUpdate", "partition"}) == 0)
    return {};
  for (const Json& revision : objects) {
    const Json& pod = json::find(revision, {"data", "spec", "template"});
    if (kind_of(revision) != "ControllerRevision.apps" || name_of(revision) != current || !pod.is_object()) continue;
    Json spec = json::find(object, "spec");
    spec["template"] = pod;
    spec["template"].erase("$patch");
    spec["replicas"] = 0;
    spec.erase("persistentVolumeClaimRetentionPolicy");  // It must not apply to the claims of the missing replicas.
    return spec;
  }
  return {};
}

std::string static_volume_of(const Json& claim, bool is_copy) {
  const Json& annotations = json::find(claim, {"metadata", "annotations"});
  const bool is_provisioned = annotations.contains(api::storage::kProvisioner) ||
                              annotations.contains(api::storage::kOlderProvisioner) ||
                              annotations.contains(api::local_path::kData);
  if (is_provisioned || (is_copy && annotations.contains("pv.kubernetes.io/bound-by-controller"))) return "";
  return json::str(claim, {"spec", "volumeName"});
}

bool drop_refused_allocations(Json& service, std::string_view refusal) {
  const Json before = service;
  erase_allocations(service, [&](const std::string& field) { return refusal.find(field) != refusal.npos; });
  // An admission policy need not name the field.
  if (service == before) erase_allocations(service, [](const std::string&) { return true; });
  return service != before;
}

Json placement_of(const Json& objects, const std::vector<std::string>& claims, const std::string& node) {
  Json placement;
  for (const std::string& claim : claims)
    for (const Json* pod : users_of_claim(objects, claim)) add_constraints(json::find(*pod, "spec"), placement);
  Json& liking = placement["affinity"]["nodeAffinity"][kPreferredTerms][0];
  liking =
      *json::parse_json(R"({"weight":100,"preference":{"matchFields":[{"key":"metadata.name","operator":"In"}]}})");
  liking["preference"]["matchFields"][0]["values"][0] = node;
  return placement;
}

Json placement_on(const std::string& node) {
  Json placement = *json::parse_json(R"({"tolerations":[{"operator":"Exists"}]})");
  placement["nodeName"] = node;
  return placement;
}

Json placement_anywhere() {
  return *json::parse_json(R"({"tolerations":[{"operator":"Exists","effect":"NoSchedule"}]})");
}

Json holder_pod(const std::vector<std::string>& claims, const Json& placement, HolderKind kind) {
  Json pod = *json::parse_json(R"({"apiVersion":"v1","kind":"Pod","metadata":{"generateName":"skerry-backup-"},"spec":{
"restartPolicy":"Never","terminationGracePeriodSeconds":1,"activeDeadlineSeconds":86400,
"automountServiceAccountToken":false,"containers":[{"name":"holder","image":"skerry.invalid/no-image-is-needed",
"imagePullPolicy":"Never","resources":{"limits":{"cpu":"10m","memory":"16Mi"}},"securityContext":{
"runAsNonRoot":true,"runAsUser":65534,"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},
"seccompProfile":{"type":"RuntimeDefault"}}}]}})");
  pod["metadata"]["labels"][api::volume_copy::kHolder] = "true";
  Json& spec = pod["spec"];
  spec.update(placement);
  Json& container = spec["containers"][0];
  container["command"][0] = api::volume_copy::kHolder;
  if (kind.as_root) container["securityContext"] = *json::parse_json(R"({"runAsUser":0})");
  if (!kind.with_resources) container.erase("resources");
  for (size_t i = 0; i < claims.size(); ++i) {
    const std::string name = "v" + std::to_string(i);
    spec["volumes"][i]["name"] = container["volumeMounts"][i]["name"] = name;
    spec["volumes"][i]["persistentVolumeClaim"]["claimName"] = claims[i];
    container["volumeMounts"][i]["mountPath"] = "/" + name;
  }
  return pod;
}

}  // namespace skerry::backup
