#include "ops/disk_import/objects.h"

#include <algorithm>

#include "kube/api/runtime_classes.h"
#include "lib/base/checksum.h"
#include "lib/json/quantity.h"
#include "ops/disk_import/progress.h"

namespace skerry::disk_import {
namespace {

namespace classes = api::runtime_classes;

constexpr int kMachineUser = 107;
// The receiver exits much sooner when its sender is gone. This limit must allow for a large disk on a slow link.
constexpr int kImportDeadlineSeconds = 7 * 24 * 3600;

Json node_term(const char* kind, std::string_view key, std::string_view value) {
  const Json requirement = {{"key", key}, {"operator", "In"}, {"values", Json::array({value})}};
  return {{kind, Json::array({requirement})}};
}

// A local volume stays where this pod runs, so a node with KVM is preferred. spec.nodeName would bypass the scheduler,
// which is what binds a WaitForFirstConsumer claim.
Json import_node_affinity(const std::string& node) {
  if (!node.empty())
    return {{"requiredDuringSchedulingIgnoredDuringExecution",
             {{"nodeSelectorTerms", Json::array({node_term("matchFields", "metadata.name", node)})}}}};
  const Json kvm = {{"weight", 100}, {"preference", node_term("matchExpressions", classes::kKvmLabel, "true")}};
  return {{"preferredDuringSchedulingIgnoredDuringExecution", Json::array({kvm})}};
}

}  // namespace

// A small ext4 file system loses about a tenth to its journal, inodes and reserved blocks.
uint64_t claim_size_for(uint64_t disk_size) {
  const uint64_t needed = disk_size + disk_size / 8 + (64 << 20);
  const uint64_t unit = needed > (uint64_t{4} << 30) ? 1 << 30 : 64 << 20;
  return (needed + unit - 1) / unit * unit;
}

uint64_t size_of_claim(const Json& claim) {
  const Json& capacity = json::find(claim, {"status", "capacity", "storage"});
  const Json& requested = json::find(claim, {"spec", "resources", "requests", "storage"});
  return json::Quantity::from_json(capacity.is_null() ? requested : capacity).value();
}

Json new_claim(const ImportRequest& request, uint64_t size) {
  Json claim = {{"apiVersion", "v1"}, {"kind", "PersistentVolumeClaim"}, {"metadata", {{"name", request.claim}}}};
  Json& spec = claim["spec"];
  spec["accessModes"] = Json::array({"ReadWriteOnce"});
  spec["resources"]["requests"]["storage"] =
      json::Quantity::units(static_cast<int64_t>(size), json::Quantity::Format::kBinarySi).to_string();
  if (!request.storage_class.empty()) spec["storageClassName"] = request.storage_class;
  return claim;
}

Status check_existing_claim(const Json& claim, const ImportRequest& request) {
  const auto refuse = [&](const std::string& why) {
    return Error(Reason::kConflict, "the claim " + request.claim + why);
  };
  if (!json::find(claim, {"metadata", "deletionTimestamp"}).is_null())
    return refuse(" is being deleted. Try again when it is gone");
  if (json::str(claim, {"spec", "volumeMode"}) == "Block")
    return refuse(" has volumeMode Block, but an import needs a file system");
  if (const std::string name = json::str(claim, {"spec", "storageClassName"});
      !request.storage_class.empty() && name != request.storage_class)
    return refuse(" already exists with the storage class \"" + name +
                  "\". Omit --storage-class, or use another claim");
  if (request.size > size_of_claim(claim))
    return refuse(" already exists with " + format_size(size_of_claim(claim)) + ". Expand it, or omit --size");
  return {};
}

std::string import_pod_name(const std::string& claim) {
  std::string name = "import-" + claim;
  if (name.size() <= 63 && name.find('.') == name.npos) return name;
  std::ranges::replace(name, '.', '-');
  return name.substr(0, 52) + "-" + std::to_string(crc_of(claim));
}

Json import_pod(const ImportRequest& request) {
  Json container = {{"name", "import"}, {"image", classes::kNoImage}};
  container["volumeMounts"] = Json::array({{{"name", "disk"}, {"mountPath", "/disk"}}});
  // A namespace with a quota may require all four.
  container["resources"] = {{"requests", {{"cpu", "50m"}, {"memory", "32Mi"}}},
                            {"limits", {{"cpu", "1"}, {"memory", "128Mi"}}}};
  container["securityContext"] = {{"allowPrivilegeEscalation", false},
                                  {"capabilities", {{"drop", Json::array({"ALL"})}}}};

  Json spec = {{"runtimeClassName", classes::kVm.name},
               {"restartPolicy", "Never"},
               {"activeDeadlineSeconds", kImportDeadlineSeconds},
               {"automountServiceAccountToken", false},
               {"enableServiceLinks", false}};
  spec["containers"] = Json::array({container});
  spec["volumes"] = Json::array({{{"name", "disk"}, {"persistentVolumeClaim", {{"claimName", request.claim}}}}});
  spec["securityContext"] = {{"runAsNonRoot", true},
                             {"runAsUser", kMachineUser},
                             {"runAsGroup", kMachineUser},
                             {"fsGroup", kMachineUser},
                             {"fsGroupChangePolicy", "OnRootMismatch"},
                             {"seccompProfile", {{"type", "RuntimeDefault"}}}};
  spec["affinity"]["nodeAffinity"] = import_node_affinity(request.node);
  if (!request.node.empty()) spec["tolerations"] = Json::array({{{"operator", "Exists"}, {"effect", "NoSchedule"}}});

  Json metadata = {{"name", import_pod_name(request.claim)}};
  metadata["annotations"][std::string(classes::kVmImportAnnotation)] = "true";
  // Nothing is emulated: this only keeps the pod from requiring KVM.
  metadata["annotations"][std::string(classes::kVmAnnotationPrefix) + "accelerator"] = "any";
  return {{"apiVersion", "v1"}, {"kind", "Pod"}, {"metadata", metadata}, {"spec", spec}};
}

bool is_import_pod(const Json& pod) {
  return json::str(pod, {"metadata", "annotations", classes::kVmImportAnnotation}) == "true";
}

bool has_terminated(const Json& pod) {
  const std::string phase = json::str(pod, {"status", "phase"});
  return phase == "Succeeded" || phase == "Failed";
}

bool mounts_claim(const Json& pod, const std::string& claim) {
  return std::ranges::any_of(json::list_of(json::find(pod, "spec"), "volumes"), [&](const Json& volume) {
    if (!volume.contains("ephemeral")) return json::str(volume, {"persistentVolumeClaim", "claimName"}) == claim;
    return json::str(pod, {"metadata", "name"}) + "-" + json::str(volume, "name") == claim;
  });
}

}  // namespace skerry::disk_import
