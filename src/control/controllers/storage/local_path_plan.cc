#include "control/controllers/storage/local_path_plan.h"

#include <set>

#include "control/controllers/object_util.h"
#include "kube/api/estate.h"
#include "kube/api/local_path.h"
#include "kube/api/storage.h"
#include "kube/api/volume_data.h"
#include "kube/api/volume_snapshot.h"
#include "lib/base/strings.h"

namespace skerry::controllers {
namespace {

constexpr size_t kLongestVolumeFolder = 200;
constexpr size_t kMostReclaimsOfNode = 100;  // at once: every node mirrors this one's annotations

std::string local_path_refusal(const Json& claim, const Json& node) {
  const Json& spec = json::find(claim, "spec");
  if (json::str(spec, "volumeMode") == "Block") return "local-path makes no block volumes";
  if (api::volume_snapshot::data_source_of(claim).kind == api::volume_snapshot::Reference::Kind::kOther)
    return "local-path supports only a VolumeSnapshot or a PersistentVolumeClaim as a data source";
  for (const char* field : {"selector", "volumeAttributesClassName"})
    if (const Json& value = json::find(spec, field); !value.empty() && value != "")
      return "local-path does not support spec." + std::string(field);
  if (node.is_null()) return "no node was selected: the class needs volumeBindingMode WaitForFirstConsumer";
  if (!annotation(node, api::local_path::kRoot).starts_with('/'))
    return "node " + in_quotes(json::str(node, {"metadata", "name"})) + " does not report its volume directory";
  return "";
}

Json affinity_to_node(const Json& node) {
  const char* label = "kubernetes.io/hostname";
  const std::string value = json::str(node, {"metadata", "labels", label}, json::str(node, {"metadata", "name"}));
  Json affinity;
  affinity["required"]["nodeSelectorTerms"][0]["matchExpressions"][0] = {
      {"key", label}, {"operator", "In"}, {"values", Json::array({value})}};
  return affinity;
}

}  // namespace

Json local_path_class() {
  return {{"apiVersion", "storage.k8s.io/v1"},
          {"kind", "StorageClass"},
          {"metadata", {{"name", "local-path"}}},
          {"provisioner", api::local_path::kProvisioner},
          {"reclaimPolicy", "Delete"},
          {"volumeBindingMode", "WaitForFirstConsumer"},
          {"allowVolumeExpansion", true}};
}

Result<Json> local_path_volume(const Json& claim, const Json& storage_class, const Json& node) {
  const Json& asked = json::find(claim, "spec");
  if (std::string why = local_path_refusal(claim, node); !why.empty()) return Error(Reason::kInvalid, std::move(why));
  const std::string ns = json::str(claim, {"metadata", "namespace"}), name = json::str(claim, {"metadata", "name"}),
                    uid = json::str(claim, {"metadata", "uid"});
  const std::string folder = ("pvc-" + uid + "_" + ns + "_" + name).substr(0, kLongestVolumeFolder);
  Json volume = {{"apiVersion", "v1"}, {"kind", "PersistentVolume"}};
  volume["metadata"] = {{"name", "pvc-" + uid}, {"finalizers", Json::array({kLocalPathFinalizer})}};
  volume["metadata"]["annotations"] = {{api::storage::kProvisionedBy, api::local_path::kProvisioner},
                                       {api::local_path::kNode, json::str(node, {"metadata", "name"})}};
  volume["metadata"]["annotations"][state_annotation(api::volume_data::State::kNew)] = "true";
  if (json::str(storage_class, {"parameters", api::estate::kReplicated}) == "true")
    volume["metadata"]["annotations"][api::estate::kReplicated] = "true";
  Json& spec = volume["spec"];
  spec["accessModes"] = json::find(asked, "accessModes");
  spec["capacity"]["storage"] = json::find(asked, {"resources", "requests", "storage"});
  spec["claimRef"] = {
      {"apiVersion", "v1"}, {"kind", "PersistentVolumeClaim"}, {"namespace", ns}, {"name", name}, {"uid", uid}};
  spec["local"]["path"] = clean_path(annotation(node, api::local_path::kRoot) + "/" + folder);
  spec["nodeAffinity"] = affinity_to_node(node);
  spec["persistentVolumeReclaimPolicy"] = json::str(storage_class, "reclaimPolicy", "Delete");
  spec["storageClassName"] = json::str(storage_class, {"metadata", "name"});
  if (const Json& options = json::find(storage_class, "mountOptions"); !options.empty()) spec["mountOptions"] = options;
  return volume;
}

ReclaimPlan plan_reclaim(const Json& node, const std::vector<Json>& volumes) {
  namespace local = api::local_path;
  ReclaimPlan plan;
  std::set<std::string> asked;
  for (const Json& volume : volumes) {
    const bool deleting = !json::find(volume, {"metadata", "deletionTimestamp"}).is_null();
    const std::string key = std::string(local::kReclaim) + json::str(volume, {"metadata", "name"});
    if (!local::is_to_be_deleted(volume)) {
      const std::string phase = json::str(volume, {"status", "phase"});
      if (deleting && phase != "Bound" && phase != "Pending") plan.finished.push_back(volume);
    } else if (node.is_null()) {
      (deleting ? plan.finished : plan.stranded).push_back(volume);
    } else if (asked.size() < kMostReclaimsOfNode) {
      asked.insert(key);
      if (annotation(node, key) == local::kDone) plan.finished.push_back(volume);
      else if (annotation(node, key) != local::kDue) plan.annotations[key] = local::kDue;
    }
  }
  for (const auto& [key, value] : json::object_or_empty(json::find(node, {"metadata", "annotations"})).items())
    if (key.starts_with(local::kReclaim) && !asked.contains(key)) plan.annotations[key] = nullptr;
  return plan;
}

}  // namespace skerry::controllers
