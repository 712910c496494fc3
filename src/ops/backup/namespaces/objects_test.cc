#include "ops/backup/namespaces/objects.h"

#include <doctest/doctest.h>

using namespace skerry;
using namespace skerry::backup;

TEST_CASE("namespaces: what pods need comes first; what has ended or is made by others does not come") {
  const Json objects = Json::parse(R"([
    {"apiVersion":"v1","kind":"ResourceQuota","metadata":{"name":"quota"}},
    {"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"web"}},
    {"apiVersion":"apps/v1","kind":"ReplicaSet","metadata":{"name":"x","ownerReferences":[{"controller":true}]}},
    {"apiVersion":"v1","kind":"Pod","metadata":{"name":"x"},"status":{"phase":"Succeeded"}},
    {"apiVersion":"v1","kind":"Pod","metadata":{"name":"x","labels":{"skerry.io/volume-holder":"true"}}},
    {"apiVersion":"v1","kind":"Pod","metadata":{"name":"bare"}},
    {"apiVersion":"batch/v1","kind":"Job","metadata":{"name":"x"},"status":{"conditions":[{"type":"Failed","status":"True"}]}},
    {"apiVersion":"v1","kind":"Service","metadata":{"name":"svc"},"spec":{"selector":{"a":"b"}}},
    {"apiVersion":"v1","kind":"Endpoints","metadata":{"name":"svc"}},
    {"apiVersion":"v1","kind":"Endpoints","metadata":{"name":"by-hand"}},
    {"apiVersion":"v1","kind":"Secret","metadata":{"name":"owned","ownerReferences":[{"controller":true}]}},
    {"apiVersion":"v1","kind":"Secret","metadata":{"name":"x","deletionTimestamp":"2026-01-01T00:00:00Z"}},
    7])");
  std::string names;
  for (const Json* object : worth_restoring(objects)) names += name_of(*object) + " ";
  CHECK(names == "owned svc web bare by-hand quota ");
}

TEST_CASE("namespaces: a paused Deployment is restored with its active ReplicaSet") {
  Json objects = Json::parse(R"([
    {"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"web","uid":"u"},"spec":{"paused":true}},
    {"apiVersion":"apps/v1","kind":"ReplicaSet","spec":{"replicas":0},
     "metadata":{"name":"old","ownerReferences":[{"controller":true,"uid":"u"}]}},
    {"apiVersion":"apps/v1","kind":"ReplicaSet","spec":{"replicas":2},
     "metadata":{"name":"active","ownerReferences":[{"controller":true,"uid":"u"}]}}])");
  CHECK(worth_restoring(objects) == std::vector<const Json*>{&objects[0], &objects[2]});
  objects[0]["spec"]["paused"] = false;
  CHECK(worth_restoring(objects) == std::vector<const Json*>{&objects[0]});
}

TEST_CASE("namespaces: a refused Service loses the addresses and ports that the refusal names, or else all") {
  Json service = Json::parse(R"({"spec":{"clusterIP":"fd00::9","clusterIPs":["fd00::9"],"ipFamilies":["IPv6"],
                                         "ports":[{"nodePort":30080}]}})");
  CHECK(drop_refused_allocations(service, "spec.ipFamilies[0]: Invalid value: not configured on this cluster"));
  CHECK(service["spec"] == Json::parse(R"({"ports":[{"nodePort":30080}]})"));
  CHECK(drop_refused_allocations(service, "a policy denied the request"));
  CHECK(service["spec"] == Json::parse(R"({"ports":[{}]})"));
  CHECK_FALSE(drop_refused_allocations(service, "a policy denied the request"));
}

TEST_CASE("namespaces: an object is restored without what its cluster had given it") {
  const std::pair<const char*, const char*> cases[] = {
      {R"({"kind":"Service","spec":{"clusterIP":"10.43.0.9","clusterIPs":["10.43.0.9"],"type":"ClusterIP"},"status":{}})",
       R"({"kind":"Service","spec":{"type":"ClusterIP"}})"},
      {R"({"apiVersion":"keda.sh/v1alpha1","kind":"ScaledObject","status":{"originalReplicaCount":3}})",
       R"({"apiVersion":"keda.sh/v1alpha1","kind":"ScaledObject","metadata":{"annotations":{"skerry.io/original-replica-count":"3"}}})"},
      {R"({"kind":"Service","spec":{"clusterIP":"None"}})", R"({"kind":"Service","spec":{"clusterIP":"None"}})"},
      {R"({"kind":"Pod","metadata":{"uid":"1","finalizers":["f"]},"spec":{"nodeName":"n"}})",
       R"({"kind":"Pod","spec":{}})"},
      {R"({"kind":"PersistentVolumeClaim","spec":{"volumeName":"v"}})",
       R"({"kind":"PersistentVolumeClaim","spec":{}})"},
      {R"({"kind":"Secret","type":"kubernetes.io/service-account-token","data":{"token":"eA=="}})",
       R"({"kind":"Secret","type":"kubernetes.io/service-account-token"})"},
      {R"({"apiVersion":"batch/v1","kind":"Job","spec":{"selector":{},"template":{"metadata":{"labels":{"controller-uid":"1"}}}}})",
       R"({"apiVersion":"batch/v1","kind":"Job","spec":{"template":{"metadata":{"labels":{}}}}})"},
      {R"({"apiVersion":"rbac.authorization.k8s.io/v1","kind":"RoleBinding","subjects":[{"namespace":"old"},{"namespace":"x"}]})",
       R"({"apiVersion":"rbac.authorization.k8s.io/v1","kind":"RoleBinding","subjects":[{"namespace":"new"},{"namespace":"x"}]})"},
      {R"({"apiVersion":"rbac.authorization.k8s.io/v1","kind":"RoleBinding","subjects":[
          {"kind":"User","name":"system:serviceaccount:old:a"},{"kind":"Group","name":"system:serviceaccounts:old"},
          {"kind":"User","name":"system:serviceaccount:older:a"},{"kind":"Group","name":"system:serviceaccounts:older"}]})",
       R"({"apiVersion":"rbac.authorization.k8s.io/v1","kind":"RoleBinding","subjects":[
          {"kind":"User","name":"system:serviceaccount:new:a"},{"kind":"Group","name":"system:serviceaccounts:new"},
          {"kind":"User","name":"system:serviceaccount:older:a"},{"kind":"Group","name":"system:serviceaccounts:older"}]})"},
  };
  for (const auto& [before, after] : cases) {
    Json wanted = Json::parse(after);
    wanted["metadata"]["namespace"] = "new";
    CHECK(restored(Json::parse(before), "old", "new") == wanted);
  }
}

TEST_CASE("namespaces: a volume is placed by the workload that has no pod, and away from the pods that it avoids") {
  const Json objects = Json::parse(R"([{"apiVersion":"apps/v1","kind":"StatefulSet","metadata":{"name":"db"},"spec":{
    "volumeClaimTemplates":[{"metadata":{"name":"data"}}],"template":{"spec":{"nodeSelector":{"role":"db"},
    "affinity":{"podAntiAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":[
      {"topologyKey":"zone","labelSelector":{"matchLabels":{"app":"db"}}}]}}}}}}])");
  CHECK(!placement_of(objects, {"data-other-0"}, "a").contains("nodeSelector"));
  const Json placement = placement_of(objects, {"data-db-12"}, "a");
  CHECK(json::str(placement, {"nodeSelector", "role"}) == "db");
  CHECK(json::find(placement, {"affinity", "podAntiAffinity"}) ==
        Json::parse(R"({"preferredDuringSchedulingIgnoredDuringExecution":[
    {"weight":100,"podAffinityTerm":{"topologyKey":"zone","labelSelector":{"matchLabels":{"app":"db"}}}},
    {"weight":100,"podAffinityTerm":{"topologyKey":"zone",
      "labelSelector":{"matchLabels":{"skerry.io/volume-holder":"true"}}}}]})"));
}
