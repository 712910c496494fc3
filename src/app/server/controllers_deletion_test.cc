// What goes with a namespace or an owner.
#include <doctest/doctest.h>

#include "app/server/test_cluster.h"

namespace skerry::app::test {

TEST_CASE("controllers: namespaces get their defaults, and go away with what they hold") {
  TestCluster c;
  CHECK(c.eventually([&] { return !c.get(api::kServiceAccounts, "default").is_null(); }));
  CHECK(c.eventually([&] { return c.get(api::kConfigMaps, "kube-root-ca.crt")["data"]["ca.crt"] == "CA"; }));
  CHECK(c.eventually([&] { return !c.get(api::kEndpointSlices, "kubernetes").is_null(); }));
  c.must_create(api::kNamespaces, {{"apiVersion", "v1"}, {"kind", "Namespace"}, {"metadata", {{"name", "x"}}}}, "");
  CHECK(c.eventually([&] { return !c.get(api::kServiceAccounts, "default", "x").is_null(); }));
  c.must_create(api::kDeployments, deployment("web", 3, "ok"), "x");
  CHECK(c.settles(
      [&] {
        return json::integer(c.get(api::kDeployments, "web", "x"), {"status", "availableReplicas"}) == 3;
      },
      "x"));
  c.must_create(api::kConfigMaps, {{"metadata", {{"name", "a"}, {"finalizers", {"example.com/hold"}}}}}, "x");
  CHECK(c.client->remove(api::kNamespaces, "", "x"));
  CHECK(c.settles(
      [&] {
        const Json ns = c.get(api::kNamespaces, "x", "");
        return json::str(api::find_condition(ns, "NamespaceFinalizersRemaining"), "message") ==
               "Some content in the namespace has finalizers remaining: example.com/hold in 1 resource instances";
      },
      "x"));
  CHECK(c.client->patch(api::kConfigMaps, "x", "a", api::PatchType::kMerge, {{"metadata", {{"finalizers", nullptr}}}}));
  CHECK(c.settles([&] { return c.get(api::kNamespaces, "x", "").is_null(); }, "x"));
  CHECK(c.list(api::kPods, "", "x").empty());
}

TEST_CASE("controllers: orphaning and foreground deletion") {
  TestCluster c;
  REQUIRE(c.eventually([&] { return !c.get(api::kServiceAccounts, "default").is_null(); }));
  Json rs = deployment("a", 2, "ok");
  rs["kind"] = "ReplicaSet";
  c.must_create(api::kReplicaSets, rs);
  REQUIRE(c.settles([&] { return json::integer(c.get(api::kReplicaSets, "a"), {"status", "readyReplicas"}) == 2; }));
  api::Options orphan;
  orphan.propagation_policy = "Orphan";
  REQUIRE(c.client->remove(api::kReplicaSets, "default", "a", orphan));
  REQUIRE(c.eventually([&] { return c.get(api::kReplicaSets, "a").is_null(); }));
  auto pods = c.list(api::kPods);
  REQUIRE(pods.size() == 2);
  for (auto& pod : pods) CHECK(json::array_or_empty(json::find(pod, {"metadata", "ownerReferences"})).empty());
  // A new one adopts them.
  c.must_create(api::kReplicaSets, rs);
  REQUIRE(c.eventually([&] {
    for (auto& pod : c.list(api::kPods))
      if (json::array_or_empty(json::find(pod, {"metadata", "ownerReferences"})).empty()) return false;
    return json::integer(c.get(api::kReplicaSets, "a"), {"status", "readyReplicas"}) == 2;
  }));
  CHECK(c.list(api::kPods).size() == 2);
  api::Options foreground;
  foreground.propagation_policy = "Foreground";
  REQUIRE(c.client->remove(api::kReplicaSets, "default", "a", foreground));
  // It stays until its pods are gone.
  CHECK(c.eventually([&] {
    for (auto& pod : c.list(api::kPods))
      if (!api::is_pod_deleting(pod)) return false;
    return true;
  }));
  CHECK_FALSE(c.get(api::kReplicaSets, "a").is_null());
  CHECK(c.settles([&] { return c.get(api::kReplicaSets, "a").is_null(); }));
  CHECK(c.list(api::kPods).empty());
}

TEST_CASE("controllers: an owner reference may name the kind in lower case") {
  TestCluster c;
  c.must_create(api::kConfigMaps, {{"metadata", {{"name", "owner"}}}});
  Json dependent;
  dependent["metadata"]["name"] = "dependent";
  dependent["metadata"]["ownerReferences"].push_back(
      {{"apiVersion", "v1"},
       {"kind", "configmap"},
       {"name", "owner"},
       {"uid", json::str(c.get(api::kConfigMaps, "owner"), {"metadata", "uid"})}});
  c.must_create(api::kConfigMaps, dependent);
  REQUIRE(c.client->remove(api::kConfigMaps, "default", "owner"));
  CHECK(c.eventually([&] { return c.get(api::kConfigMaps, "dependent").is_null(); }));
}

namespace {

Json set_with_claims(int replicas, const char* image) {
  Json set = deployment("db", replicas, image);
  set["kind"] = "StatefulSet";
  set["spec"]["volumeClaimTemplates"] = json::parse_json(R"([{"metadata": {"name": "data"},
      "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}])")
                                            .value();
  return set;
}

}  // namespace

TEST_CASE("controllers: a change to Retain also keeps the claims of pods that were scaled away") {
  TestCluster c;
  REQUIRE(c.eventually([&] { return !c.get(api::kServiceAccounts, "default").is_null(); }));
  Json set = set_with_claims(2, "ok");
  set["spec"]["persistentVolumeClaimRetentionPolicy"]["whenDeleted"] = "Delete";
  set["spec"]["podManagementPolicy"] = "Parallel";
  c.must_create(api::kStatefulSets, set);
  const auto change = [&](const Json& spec) {
    REQUIRE(c.client->patch(api::kStatefulSets, "default", "db", api::PatchType::kMerge, {{"spec", spec}}));
  };
  const auto owners = [&] {
    return json::find(c.get(api::kPersistentVolumeClaims, "data-db-1"), {"metadata", "ownerReferences"}).size();
  };
  REQUIRE(c.settles([&] { return owners() == 1 && c.list(api::kPods).size() == 2; }));
  change({{"replicas", 1}});
  REQUIRE(c.settles([&] { return c.list(api::kPods).size() == 1; }));
  change({{"persistentVolumeClaimRetentionPolicy", {{"whenDeleted", "Retain"}, {"whenScaled", "Delete"}}}});
  CHECK(c.eventually([&] { return owners() == 0; }));
  CHECK_FALSE(c.get(api::kPersistentVolumeClaims, "data-db-1").is_null());
}

namespace {

// A ready StatefulSet whose claims are deleted when it is scaled down.
struct ScaleDown : TestCluster {
  explicit ScaleDown(int replicas) {
    REQUIRE(eventually([&] { return !get(api::kServiceAccounts, "default").is_null(); }));
    Json set = set_with_claims(replicas, "ok");
    set["spec"]["persistentVolumeClaimRetentionPolicy"]["whenScaled"] = "Delete";
    must_create(api::kStatefulSets, set);
    REQUIRE(settles([&] { return status("readyReplicas") == replicas; }));
  }
  int64_t status(const char* field) { return json::integer(get(api::kStatefulSets, "db"), {"status", field}); }
  bool is_owned(const char* claim) {
    return json::find(get(api::kPersistentVolumeClaims, claim), "metadata").contains("ownerReferences");
  }
  void scale_to_one() {
    REQUIRE(client->patch(api::kStatefulSets, "default", "db", api::PatchType::kMerge, {{"spec", {{"replicas", 1}}}}));
  }
  void fail_first_pod() {
    const Json failing = Json::parse(R"({"status": {"conditions": [{"type": "Ready", "status": "False"}]}})");
    REQUIRE(client->patch(api::kPods, "default", "db-0", api::PatchType::kMerge, failing, "status"));
  }
};

}  // namespace

TEST_CASE("controllers: surplus pods do not own their claims while a scale-down is blocked") {
  ScaleDown c(2);
  c.fail_first_pod();
  REQUIRE(c.eventually([&] { return c.status("readyReplicas") == 1; }));
  c.scale_to_one();
  REQUIRE(c.eventually([&] { return c.status("observedGeneration") == 2; }));
  CHECK_FALSE(c.is_owned("data-db-1"));
  CHECK(c.settles([&] { return c.get(api::kPersistentVolumeClaims, "data-db-1").is_null(); }));
}

TEST_CASE("controllers: surplus pods give their claims back when a scale-down becomes blocked") {
  ScaleDown c(3);
  c.scale_to_one();
  REQUIRE(c.eventually([&] { return c.is_owned("data-db-1") && api::is_pod_deleting(c.get(api::kPods, "db-2")); }));
  c.fail_first_pod();
  CHECK(c.eventually([&] { return !c.is_owned("data-db-1"); }));
  CHECK(c.is_owned("data-db-2"));
}

TEST_CASE("controllers: a Pending pod with a terminating claim blocks neither the status nor a scale-down") {
  TestCluster c;
  REQUIRE(c.eventually([&] { return !c.get(api::kServiceAccounts, "default").is_null(); }));
  Json set = set_with_claims(1, "broken");
  set["spec"]["volumeClaimTemplates"][0]["metadata"]["finalizers"] = Json::array({"example.com/hold"});
  c.must_create(api::kStatefulSets, set);
  const auto change = [&](const Json& spec) {
    REQUIRE(c.client->patch(api::kStatefulSets, "default", "db", api::PatchType::kMerge, {{"spec", spec}}));
  };
  REQUIRE(c.settles([&] { return c.list(api::kPods).size() == 1; }));
  REQUIRE(c.client->remove(api::kPersistentVolumeClaims, "default", "data-db-0"));
  change({{"minReadySeconds", 1}});
  CHECK(c.eventually([&] {
    return json::integer(c.get(api::kStatefulSets, "db"), {"status", "observedGeneration"}) == 2;
  }));
  change({{"replicas", 0}});
  CHECK(c.settles([&] { return c.list(api::kPods).empty(); }));
}

TEST_CASE("controllers: a StatefulSet does not take its orphaned claims back, and makes no second revision") {
  TestCluster c;
  REQUIRE(c.eventually([&] { return !c.get(api::kServiceAccounts, "default").is_null(); }));
  Json set = set_with_claims(1, "ok");
  set["metadata"]["finalizers"] = Json::array({"example.com/hold"});
  set["spec"]["persistentVolumeClaimRetentionPolicy"]["whenDeleted"] = "Delete";
  c.must_create(api::kStatefulSets, set);
  const auto owners = [&] {
    return json::find(c.get(api::kPersistentVolumeClaims, "data-db-0"), {"metadata", "ownerReferences"}).size();
  };
  REQUIRE(c.settles([&] { return owners() == 1 && c.list(api::kPods).size() == 1; }));

  api::Options orphan;
  orphan.propagation_policy = "Orphan";
  REQUIRE(c.client->remove(api::kStatefulSets, "default", "db", orphan));
  REQUIRE(c.eventually([&] { return c.get(api::kStatefulSets, "db")["metadata"]["finalizers"].size() == 1; }));
  // The pod is still the set's for as long as the cache of pods is behind.
  const Json pod_owner = json::object_of("apiVersion", "apps/v1", "kind", "StatefulSet", "name", "db", "controller",
                                         true, "uid", json::str(c.get(api::kStatefulSets, "db"), {"metadata", "uid"}));
  REQUIRE(c.client->patch(api::kPods, "default", "db-0", api::PatchType::kMerge,
                          {{"metadata", {{"ownerReferences", Json::array({pod_owner})}}}}));
  REQUIRE(c.client->patch(api::kStatefulSets, "default", "db", api::PatchType::kMerge,
                          {{"spec", {{"minReadySeconds", 1}}}}));
  REQUIRE(c.eventually([&] {
    const Json now = c.get(api::kStatefulSets, "db");
    return json::integer(now, {"status", "observedGeneration"}) == json::integer(now, {"metadata", "generation"}) &&
           json::integer(now, {"status", "replicas"}) == 1;
  }));
  CHECK(owners() == 0);
  CHECK(c.list(api::kControllerRevisions).size() == 1);
}

}  // namespace skerry::app::test
