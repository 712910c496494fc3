#include "ops/migrate/replicated_data.h"

#include <algorithm>
#include <set>

#include "kube/api/catalog.h"

namespace skerry::migrate {
namespace {

bool keeps_data_in_claim(const Json& pod) {
  return json::str(pod, {"spec", "restartPolicy"}) == "Always" &&
         std::ranges::any_of(json::list_of(json::find(pod, "spec"), "volumes"),
                             [](const Json& volume) { return volume.contains("persistentVolumeClaim"); });
}

// Empty unless a custom resource owns the pod or its StatefulSet.
std::string custom_owner(const ClusterFacts& cluster, const Json& pod) {
  const std::string ns = json::str(pod, {"metadata", "namespace"});
  const auto first_owner = [](const Json& object) {
    const Json& owners = json::list_of(json::find(object, "metadata"), "ownerReferences");
    return owners.empty() ? Json() : owners[0];
  };
  Json owner = first_owner(pod);
  if (json::str(owner, "apiVersion") == "apps/v1" && json::str(owner, "kind") == "StatefulSet")
    owner = first_owner(cluster.find(api::kStatefulSets, api::make_key(ns, json::str(owner, "name"))));
  // The group of a CRD has a dot.
  if (json::str(owner, "apiVersion").find('.') == std::string::npos) return "";
  return json::str(owner, "kind") + " " + api::make_key(ns, json::str(owner, "name"));
}

}  // namespace

std::string find_replicated_data(const ClusterFacts& cluster) {
  for (const api::Gvr& gvr :
       {api::Gvr{"longhorn.io", "", "replicas"}, api::Gvr{"postgresql.cnpg.io", "", "clusters"},
        api::Gvr{"acid.zalan.do", "", "postgresqls"}, api::Gvr{"piraeus.io", "", "linstorclusters"}})
    if (const auto objects = cluster.objects(gvr); !objects.empty()) return subject_of(gvr, objects[0]->key());
  std::set<std::string> owners;
  for (const api::ObjectPtr& object : cluster.objects(api::kPods)) {
    const Json pod = object->json();
    std::string owner = keeps_data_in_claim(pod) ? custom_owner(cluster, pod) : "";
    if (!owner.empty() && !owners.insert(owner).second) return owner;
  }
  return "";
}

}  // namespace skerry::migrate
