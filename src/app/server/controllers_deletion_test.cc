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

}  // namespace skerry::app::test
