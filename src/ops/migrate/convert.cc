#include "ops/migrate/convert.h"

#include <set>

#include "control/controllers/storage/local_path_plan.h"
#include "delivery/gitops/charts/helm_charts.h"
#include "delivery/gitops/charts/translation.h"
#include "kube/api/catalog.h"
#include "kube/api/decode.h"
#include "kube/api/defaults.h"
#include "kube/api/local_path.h"
#include "kube/api/pod.h"
#include "kube/api/storage.h"
#include "lib/base/strings.h"
#include "ops/migrate/packaged.h"

namespace skerry::migrate {
namespace {

// The UIDs of the objects that are left out.
std::set<std::string> find_retired(const ClusterFacts& cluster) {
  std::set<std::string> retired;
  for (size_t before = SIZE_MAX; before != retired.size();) {
    before = retired.size();
    for (const auto& [name, collection] : cluster.collections)
      for (const auto& [key, object] : collection.objects) {
        const auto is_retired = [&](const api::OwnerReference& owner) { return retired.contains(owner.uid); };
        const auto& owners = object->meta().owners;
        const bool has_lost_owners = !owners.empty() && std::ranges::all_of(owners, is_retired);
        if (has_lost_owners || is_recreated(collection.gvr, *object) ||
            !replacement_of(cluster, collection.gvr, *object).empty())
          retired.insert(object->meta().uid);
      }
  }
  return retired;
}

template <class Predicate>
void erase_items(Json& object, const char* list, Predicate predicate) {
  if (!json::find(object, list).is_array()) return;
  std::erase_if(object[list].get_ref<Json::array_t&>(), predicate);
  if (object[list].empty()) object.erase(list);
}

// Returns false if the object was being deleted, and only those finalizers have kept it.
bool remove_k3s_finalizers(Json& object) {
  Json& metadata = object["metadata"];
  const bool had_finalizers = metadata.contains("finalizers");
  erase_items(metadata, "finalizers", [](const Json& name) { return is_k3s_finalizer(name.get<std::string>()); });
  return !had_finalizers || metadata.contains("finalizers") || !metadata.contains("deletionTimestamp");
}

void mark_pod_stopped(Json& pod) {
  Json& status = pod["status"];
  status.erase("podIP");
  status.erase("podIPs");
  if (status.contains("conditions"))
    for (Json& condition : status["conditions"])
      if (const std::string type = json::str(condition, "type"); type == "Ready" || type == "ContainersReady")
        condition["status"] = "False";
  // As after the shutdown of a node, a container that must not run twice ends its pod.
  const bool runs_once = json::str(pod, {"spec", "restartPolicy"}) == "Never";
  for (const char* list : {"initContainerStatuses", "containerStatuses"}) {
    if (!status.contains(list)) continue;
    for (Json& container : status[list]) {
      container["ready"] = container["started"] = false;
      if (!runs_once || !json::find(container, "state").contains("running")) continue;
      container["state"] =
          json::object_of("terminated", json::object_of("exitCode", 137, "reason", "ContainerStatusUnknown"));
      status.update(json::object_of("phase", "Failed", "reason", "Terminated", "message",
                                    "Pod was terminated by the migration from k3s."));
    }
  }
  if (json::str(status, "phase") == "Failed")
    status["conditions"].push_back(
        json::object_of("type", "DisruptionTarget", "status", "True", "reason", "TerminationByKubelet"));
}

// The runtime's version shows when Skerry's agent has reported.
void reset_node(Json& node) {
  node["metadata"]["annotations"][kMigrationAnnotation] = phase_name(Phase::kVerifying);
  node["status"]["nodeInfo"]["containerRuntimeVersion"] = "";
  erase_items(node["status"], "conditions",
              [](const Json& condition) { return json::str(condition, "type") == "EtcdIsVoter"; });
}

// Empty unless the volume's affinity selects exactly one node by its host name.
std::string node_of_volume(const ClusterFacts& cluster, const Json& volume) {
  const Json& terms = json::list_of(json::find(volume, {"spec", "nodeAffinity", "required"}), "nodeSelectorTerms");
  if (terms.size() != 1 || json::list_of(terms[0], "matchExpressions").size() != 1) return "";
  const Json& expression = terms[0]["matchExpressions"][0];
  const std::vector<std::string> values = json::strings(json::find(expression, "values"));
  if (json::str(expression, "operator") != "In" || values.size() != 1) return "";
  std::vector<std::string> names;
  for (const api::ObjectPtr& node : cluster.objects(api::kNodes))
    if (const std::string* label = api::find_label(node->meta().labels, json::str(expression, "key"));
        label != nullptr && *label == values[0])
      names.push_back(node->meta().name);
  return names.size() == 1 ? names[0] : "";
}

void adopt_local_volume(const ClusterFacts& cluster, const Conversion& conversion, Json& volume) {
  if (json::str(volume, {"metadata", "annotations", api::storage::kProvisionedBy}) != api::local_path::kProvisioner)
    return;
  const std::string node = node_of_volume(cluster, volume);
  std::string path = json::str(volume, {"spec", "local", "path"}, json::str(volume, {"spec", "hostPath", "path"}));
  // On a node that migrates later, the former path stays valid as a link.
  if (const auto found = conversion.nodes.find(node); found != conversion.nodes.end())
    if (const StorageMove& move = found->second; !move.from.empty() && path.starts_with(move.from + "/"))
      path.replace(0, move.from.size(), move.to);
  Json adopted = volume;
  adopted["spec"].erase("hostPath");
  adopted["spec"]["local"]["path"] = path;
  adopted["metadata"]["annotations"][api::local_path::kNode] = node;
  if (!adopted["metadata"].contains("deletionTimestamp"))
    adopted["metadata"]["finalizers"].push_back(controllers::kLocalPathFinalizer);
  if (!api::local_path::node_of(adopted).empty()) volume = std::move(adopted);
}

void mark_installed_chart(const ClusterFacts& cluster, const api::Object& object, Json& chart) {
  const std::string ns = json::str(chart, {"spec", "targetNamespace"}, object.meta().ns);
  const std::string prefix = ns + "/sh.helm.release.v1." + object.meta().name + ".v";
  std::pair<int64_t, bool> newest;  // the revision, and whether it is deployed
  const bool uses_config_maps = json::str(chart, {"spec", "driver"}) == "configmap";
  for (const api::ObjectPtr& record : cluster.objects(uses_config_maps ? api::kConfigMaps : api::kSecrets)) {
    const std::string key = record->key(), *status = api::find_label(record->meta().labels, "status");
    if (key.starts_with(prefix))
      newest = std::max(newest,
                        {parse_int(key.substr(prefix.size())).value_or(0), status != nullptr && *status == "deployed"});
  }
  if (newest.second)
    chart["metadata"]["annotations"][gitops::kInstalledByK3s] =
        gitops::chart_digest(chart, cluster.find(gitops::helm_chart_configs_gvr(), object.key()));
}

Status convert_built_in(const ClusterFacts& cluster, const Conversion& conversion, const api::Resource& row,
                        Json& object) {
  if (row.is("", "Pod") && !api::is_pod_terminal(object) &&
      conversion.nodes.contains(json::str(object, {"spec", "nodeName"})))
    mark_pod_stopped(object);
  if (row.is("", "Node")) reset_node(object);
  if (row.is("", "PersistentVolume") && conversion.manages_local_path) adopt_local_volume(cluster, conversion, object);
  std::vector<std::string> unknown_fields;
  TRY(api::decode(row, object, api::FieldValidation::kIgnore, unknown_fields));
  return api::set_defaults(row, object);
}

}  // namespace

bool has_joined(const Json& node) {
  return !json::str(node, {"status", "nodeInfo", "containerRuntimeVersion"}).empty();
}

Result<StoredObjects> convert_objects(const ClusterFacts& cluster, const Conversion& conversion) {
  const std::set<std::string> retired = find_retired(cluster);
  StoredObjects stored;
  for (const auto& [name, collection] : cluster.collections) {
    const api::ResourcePtr built_in = api::Catalog().find(collection.gvr);
    const bool is_custom = !cluster.find(api::kCustomResourceDefinitions, name).is_null();
    if (!built_in && !is_custom) continue;  // The assessment has reported it as a blocker.
    for (const auto& [key, object] : collection.objects) {
      Json value = object->json();
      if (retired.contains(object->meta().uid) || !remove_k3s_finalizers(value)) continue;
      // The error may quote a value of a Secret.
      if (built_in && !convert_built_in(cluster, conversion, *built_in, value))
        return Error(Reason::kInvalid, "Skerry cannot decode " + subject_of(collection.gvr, key));
      if (name == "helmcharts.helm.cattle.io") mark_installed_chart(cluster, *object, value);
      value["metadata"].erase("resourceVersion");
      stored["/registry/" + name + "/" + key] = api::encode_object(value, object->managed_fields());
    }
  }
  return stored;
}

}  // namespace skerry::migrate
