// What holds for a cluster as a whole: its own Service and range, its clock, what nothing acts on.
#include <doctest/doctest.h>

#include "app/server/test_cluster.h"

namespace skerry::app::test {

TEST_CASE("controllers: the Service \"kubernetes\" leads to the API again, whatever somebody does to it") {
  TestCluster c;
  auto is_right = [&] {
    const Json s = c.get(api::kServices, "kubernetes"), e = c.get(api::kEndpointSlices, "kubernetes");
    return json::str(s, {"spec", "clusterIP"}) == "10.43.0.1" && json::str(s, {"spec", "type"}) == "ClusterIP" &&
           !json::find(s, "spec").contains("selector") &&
           json::integer(json::array_or_empty(json::find(s, {"spec", "ports"})).at(0), "port") == 443 && !e.is_null();
  };
  CHECK(c.eventually(is_right));
  REQUIRE(c.client->patch(api::kServices, "default", "kubernetes", api::PatchType::kMerge,
                          {{"spec", {{"selector", {{"app", "thief"}}}}}}));
  CHECK(c.eventually(is_right));
  REQUIRE(c.client->patch(api::kServices, "default", "kubernetes", api::PatchType::kMerge,
                          {{"spec", {{"type", "ExternalName"}, {"externalName", "example.com"}}}}));
  CHECK(c.eventually(is_right));
  REQUIRE(c.client->remove(api::kServices, "default", "kubernetes"));
  CHECK(c.eventually(is_right));
}

TEST_CASE("controllers: the cluster says where its Services get their addresses") {
  TestCluster c;
  auto is_there = [&] {
    const Json range = c.get(api::kServiceCidrs, "kubernetes", "");
    return json::find(range, {"spec", "cidrs"}) == Json::array({"10.43.0.0/16"}) &&
           api::condition_is_true(range, "Ready");
  };
  CHECK(c.eventually(is_there));
  const std::string uid = c.get(api::kServiceCidrs, "kubernetes", "")["metadata"]["uid"];
  REQUIRE(c.client->remove(api::kServiceCidrs, "", "kubernetes"));
  CHECK(c.eventually(
      [&] { return is_there() && c.get(api::kServiceCidrs, "kubernetes", "")["metadata"]["uid"] != uid; }));
}

TEST_CASE("controllers: a clock that is set makes nothing older") {
  TestCluster c;
  REQUIRE(c.eventually([&] { return !c.get(api::kServiceAccounts, "default").is_null(); }));
  auto budget = [&](const char* name) {
    return Json{{"apiVersion", "policy/v1"},
                {"kind", "PodDisruptionBudget"},
                {"metadata", {{"name", name}}},
                {"spec", {{"minAvailable", 1}, {"selector", {{"matchLabels", {{"app", "web"}}}}}}}};
  };
  auto observed = [&](const char* name, int64_t generation) {
    return c.eventually([&] {
      return json::integer(c.get(api::kPodDisruptionBudgets, name), {"status", "observedGeneration"}) == generation;
    });
  };
  Json pod = deployment("web", 1, "ok")["spec"]["template"];
  pod["apiVersion"] = "v1";
  pod["kind"] = "Pod";
  pod["metadata"]["name"] = "web";
  pod["spec"]["securityContext"]["windowsOptions"]["runAsUserName"] = "u";  // not honoured
  c.must_create(api::kPods, pod);
  c.must_create(api::kPodDisruptionBudgets, budget("b"));
  REQUIRE(observed("b", 1));
  // An eviction was granted, and the pod has not gone yet.
  const std::string now = format_rfc3339(c.clock.now());
  REQUIRE(c.client->patch(api::kPodDisruptionBudgets, "default", "b", api::PatchType::kMerge,
                          {{"status", {{"disruptedPods", {{"web", now}}}}}}, "status"));
  auto granted = [&] { return json::find(c.get(api::kPodDisruptionBudgets, "b"), {"status", "disruptedPods", "web"}); };
  auto told = [&] {
    for (auto& e : c.list(api::kEvents))
      if (e["reason"] == "NotHonoured") return json::str(e, "lastTimestamp");
    return std::string();
  };
  REQUIRE(c.eventually([&] { return !told().empty(); }));
  const std::string first = told();
  auto again = [&](int64_t generation) {
    REQUIRE(c.client->patch(api::kPodDisruptionBudgets, "default", "b", api::PatchType::kMerge,
                            {{"spec", {{"minAvailable", generation}}}}));
    REQUIRE(observed("b", generation));
  };
  again(2);
  CHECK(granted() == now);
  c.clock.ahead_s = 3 * 3600;
  again(3);
  CHECK(granted() == now);
  REQUIRE(c.client->patch(api::kPods, "default", "web", api::PatchType::kMerge,
                          {{"spec", {{"activeDeadlineSeconds", 100000}}}}));  // another generation
  // They are looked at in turn.
  pod["metadata"]["name"] = "next";
  c.must_create(api::kPods, pod);
  REQUIRE(c.eventually([&] {
    int n = 0;
    for (auto& e : c.list(api::kEvents)) n += e["reason"] == "NotHonoured";
    return n == 2;
  }));
  for (auto& e : c.list(api::kEvents))
    if (json::str(e, {"involvedObject", "name"}) == "web" && e["reason"] == "NotHonoured")
      CHECK(json::str(e, "lastTimestamp") == first);
}

}  // namespace skerry::app::test
