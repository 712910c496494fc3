#include "kube/auth/pod_references.h"

#include "kube/api/devices.h"

namespace skerry::auth {

std::set<PodReference> references_of_pod(const Json& pod) {
  std::set<PodReference> refs;
  auto add = [&](const char* resource, const Json& where, const char* key) {
    std::string name = json::str(where, key);
    if (!name.empty()) refs.insert({resource, std::move(name)});
  };
  const Json& spec = json::find(pod, "spec");
  add("serviceaccounts", spec, "serviceAccountName");
  for (const auto& s : json::array_or_empty(json::find(spec, "imagePullSecrets"))) add("secrets", s, "name");
  for (const char* list : {"initContainers", "containers", "ephemeralContainers"}) {
    for (const auto& c : json::array_or_empty(json::find(spec, list))) {
      for (const auto& e : json::array_or_empty(json::find(c, "env"))) {
        add("secrets", json::find(e, {"valueFrom", "secretKeyRef"}), "name");
        add("configmaps", json::find(e, {"valueFrom", "configMapKeyRef"}), "name");
      }
      for (const auto& e : json::array_or_empty(json::find(c, "envFrom"))) {
        add("secrets", json::find(e, "secretRef"), "name");
        add("configmaps", json::find(e, "configMapRef"), "name");
      }
    }
  }
  for (const auto& v : json::array_or_empty(json::find(spec, "volumes"))) {
    add("secrets", json::find(v, "secret"), "secretName");
    add("secrets", json::find(v, "azureFile"), "secretName");
    add("configmaps", json::find(v, "configMap"), "name");
    add("persistentvolumeclaims", json::find(v, "persistentVolumeClaim"), "claimName");
    if (json::find(v, "ephemeral").is_object())
      refs.insert({"persistentvolumeclaims", json::str(pod, {"metadata", "name"}) + "-" + json::str(v, "name")});
    for (const auto& s : json::array_or_empty(json::find(v, {"projected", "sources"}))) {
      add("secrets", json::find(s, "secret"), "name");
      add("configmaps", json::find(s, "configMap"), "name");
      add("clustertrustbundles", json::find(s, "clusterTrustBundle"), "name");
      add("clustertrustbundles", json::find(s, "clusterTrustBundle"), "signerName");
      add("podcertificaterequests", json::find(s, "podCertificate"), "signerName");
    }
    for (const char* type : {"csi", "flexVolume", "rbd", "cephfs", "iscsi", "scaleIO", "storageos"}) {
      add("secrets", json::find(v, {type, "secretRef"}), "name");
      add("secrets", json::find(v, {type, "nodePublishSecretRef"}), "name");
    }
  }
  // One that is not made yet has no name, and gives no right; but a mirror pod may not have it either.
  for (auto& claim : api::device_claims_of(pod)) refs.insert({"resourceclaims", std::move(claim.name)});
  return refs;
}

std::set<std::pair<std::string, std::string>> node_secrets_of_volume(const Json& volume) {
  std::set<std::pair<std::string, std::string>> secrets;
  const Json& spec = json::find(volume, "spec");
  const auto add = [&](const Json& ref) {
    const std::string ns = json::str(ref, "namespace", json::str(spec, {"claimRef", "namespace"})),
                      name = json::str(ref, "name");
    if (!ns.empty() && !name.empty()) secrets.emplace(ns, name);
  };
  add(json::find(spec, {"iscsi", "secretRef"}));
  for (const char* key : {"nodeStageSecretRef", "nodePublishSecretRef", "nodeExpandSecretRef"})
    add(json::find(spec, {"csi", key}));
  return secrets;
}

bool is_mirror_pod(const Json& pod) {
  return json::object_or_empty(json::find(pod, {"metadata", "annotations"})).contains(kMirrorPodAnnotation);
}

}  // namespace skerry::auth
