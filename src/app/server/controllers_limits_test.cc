// Quotas and disruption budgets.
#include <doctest/doctest.h>

#include "app/server/test_cluster.h"

namespace skerry::app::test {

TEST_CASE("controllers: a quota counts what is there, and again when it has other limits") {
  TestCluster c;
  c.must_create(api::kConfigMaps, {{"metadata", {{"name", "before"}}}});
  REQUIRE(c.eventually([&] {  // what each namespace gets by itself
    return !c.get(api::kConfigMaps, "kube-root-ca.crt").is_null() && !c.get(api::kServices, "kubernetes").is_null();
  }));
  const size_t there = c.list(api::kConfigMaps).size();
  auto limits = [](size_t configmaps) { return Json{{"configmaps", std::to_string(configmaps)}, {"services", "9"}}; };
  c.must_create(api::kResourceQuotas, {{"metadata", {{"name", "q"}}}, {"spec", {{"hard", limits(there + 1)}}}});
  auto counted = [&](size_t configmaps) {
    return json::find(c.get(api::kResourceQuotas, "q"), "status") ==
           Json{{"hard", json::find(c.get(api::kResourceQuotas, "q"), {"spec", "hard"})},
                {"used", {{"configmaps", std::to_string(configmaps)}, {"services", "1"}}}};  // kubernetes
  };
  CHECK(c.eventually([&] { return counted(there); }));
  c.must_create(api::kConfigMaps, {{"metadata", {{"name", "one"}}}});
  CHECK(counted(there + 1));  // at once
  auto refused = c.client->create(api::kConfigMaps, "default", {{"metadata", {{"name", "two"}}}});
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message.find("exceeded quota: q, requested: configmaps=1") != std::string::npos);
  REQUIRE(c.client->patch(api::kResourceQuotas, "default", "q", api::PatchType::kMerge,
                          {{"spec", {{"hard", limits(there + 2)}}}}));
  CHECK(c.eventually([&] {
    return c.client->create(api::kConfigMaps, "default", {{"metadata", {{"name", "two"}}}}).has_value();
  }));
  CHECK(c.eventually([&] { return counted(there + 2); }));
}

TEST_CASE("controllers: a disruption budget lets go what it can spare, and no more") {
  TestCluster c;
  REQUIRE(c.eventually([&] { return !c.get(api::kServiceAccounts, "default").is_null(); }));
  c.must_create(api::kDeployments, deployment("web", 4, "ok"));
  c.must_create(api::kPodDisruptionBudgets,
                {{"apiVersion", "policy/v1"},
                 {"kind", "PodDisruptionBudget"},
                 {"metadata", {{"name", "b"}}},
                 {"spec", {{"minAvailable", "75%"}, {"selector", {{"matchLabels", {{"app", "web"}}}}}}}});
  auto allowed = [&](int64_t n) {
    return [&c, n] {
      const Json b = c.get(api::kPodDisruptionBudgets, "b");
      return json::integer(b, {"status", "expectedPods"}) == 4 && json::integer(b, {"status", "desiredHealthy"}) == 3 &&
             json::integer(b, {"status", "disruptionsAllowed"}, -1) == n &&
             api::condition_is_true(b, "DisruptionAllowed") == (n > 0);
    };
  };
  REQUIRE(c.settles(allowed(1)));
  auto evict = [&](const std::string& pod) {
    return c.client->create_sub(api::kPods, "default", pod, "eviction",
                                {{"apiVersion", "policy/v1"}, {"kind", "Eviction"}, {"metadata", {{"name", pod}}}});
  };
  const auto pods = c.list(api::kPods);
  REQUIRE(evict(pods[0]["metadata"]["name"]));
  auto refused = evict(pods[1]["metadata"]["name"]);
  REQUIRE(!refused);
  CHECK(refused.error().is(Reason::kTooManyRequests));
  CHECK(refused.error().message == "Cannot evict pod as it would violate the pod's disruption budget.");
  // Once another pod serves in its place, the next may go.
  CHECK(c.settles(allowed(1)));
  CHECK(evict(pods[1]["metadata"]["name"]));
}

}  // namespace skerry::app::test
