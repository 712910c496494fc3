// Nodes' ranges, taints and lost pods.
#include <doctest/doctest.h>

#include <set>

#include "app/server/test_cluster.h"

namespace skerry::app::test {

TEST_CASE("controllers: nodes get addresses; one that says it is not ready is tainted") {
  TestCluster c;
  auto node = [&](const std::string& name, const std::string& ready) {
    c.must_create(api::kNodes, {{"apiVersion", "v1"}, {"kind", "Node"}, {"metadata", {{"name", name}}}}, "");
    Json patch = {{"status", {{"conditions", Json::array({{{"type", "Ready"}, {"status", ready}}})}}}};
    REQUIRE(c.client->patch(api::kNodes, "", name, api::PatchType::kStrategic, patch, "status"));
  };
  node("n1", "True");
  node("n2", "False");
  CHECK(c.eventually([&] {
    std::string a = json::str(c.get(api::kNodes, "n1", ""), {"spec", "podCIDR"}),
                b = json::str(c.get(api::kNodes, "n2", ""), {"spec", "podCIDR"});
    return a.starts_with("10.42.") && b.starts_with("10.42.") && a != b;
  }));
  CHECK(c.eventually([&] {
    return json::array_or_empty(json::find(c.get(api::kNodes, "n2", ""), {"spec", "taints"})).size() == 2;
  }));
  CHECK(json::array_or_empty(json::find(c.get(api::kNodes, "n1", ""), {"spec", "taints"})).empty());
}

TEST_CASE("controllers: a node that comes again has the range of pods it had, given by whomever") {
  TestCluster c;
  auto range = [&](const std::string& name, const std::string& given = "") {
    Json node = {{"apiVersion", "v1"}, {"kind", "Node"}, {"metadata", {{"name", name}}}};
    if (!given.empty()) node["spec"] = {{"podCIDR", given}, {"podCIDRs", Json::array({given})}};
    c.must_create(api::kNodes, std::move(node), "");
    std::string found;
    CHECK(c.eventually([&] {
      found = json::str(c.get(api::kNodes, name, ""), {"spec", "podCIDR"});
      return !found.empty();
    }));
    return found;
  };
  const std::string first = range("n1");
  CHECK(range("by-hand", "10.42.1.0/24") == "10.42.1.0/24");
  const std::string second = range("n2");
  CHECK(std::set<std::string>{first, "10.42.1.0/24", second}.size() == 3);
  for (const char* gone : {"n1", "by-hand"}) REQUIRE(c.client->remove(api::kNodes, "", gone));
  const std::string third = range("n3");
  CHECK(std::set<std::string>{first, "10.42.1.0/24", second, third}.size() == 4);
  CHECK(range("n1") == first);
  CHECK(range("by-hand") == "10.42.1.0/24");
}

TEST_CASE("controllers: pods of a node that is lost are marked once; what the node says of them then stands") {
  TestCluster c(seconds(1));
  REQUIRE(c.eventually([&] { return !c.get(api::kServiceAccounts, "default").is_null(); }));
  const Json taint = {{"key", "x"}, {"effect", "NoExecute"}};  // every change of its pods is looked at
  c.must_create(api::kNodes,
                {{"apiVersion", "v1"},
                 {"kind", "Node"},
                 {"metadata", {{"name", "n1"}}},
                 {"spec", {{"taints", Json::array({taint})}}}},
                "");
  auto pod = [](const char* name) {
    Json p = deployment("web", 1, "ok")["spec"]["template"];
    p["apiVersion"] = "v1";
    p["kind"] = "Pod";
    p["metadata"]["name"] = name;
    p["spec"]["nodeName"] = "n1";
    return p;
  };
  int said = 0;
  auto say = [&](const api::Gvr& gvr, const char* name, const char* ready) {
    const std::string now = format_rfc3339(c.clock.now() + seconds(++said));  // never the same twice
    const Json condition = {
        {"type", "Ready"}, {"status", ready}, {"lastHeartbeatTime", now}, {"lastTransitionTime", now}};
    REQUIRE(c.client->patch(gvr, gvr == api::kNodes ? "" : "default", name, api::PatchType::kStrategic,
                            {{"status", {{"conditions", Json::array({condition})}}}}, "status"));
  };
  Json patient = pod("patient");
  patient["spec"]["tolerations"] = Json::array({{{"operator", "Exists"}}});
  c.must_create(api::kPods, patient);
  say(api::kPods, "patient", "True");
  for (int outage : {1, 2}) {
    CAPTURE(outage);
    // It is heard until all of the last outage is over, then no more.
    REQUIRE(c.eventually([&] {
      say(api::kNodes, "n1", "True");
      return json::array_or_empty(json::find(c.get(api::kNodes, "n1", ""), {"spec", "taints"})) == Json::array({taint});
    }));
    REQUIRE(c.eventually([&] { return !api::is_pod_ready(c.get(api::kPods, "patient")); }));
    say(api::kPods, "patient", "True");
    // Once this one is evicted the node has been looked at again.
    c.must_create(api::kPods, pod("brief"));
    REQUIRE(c.eventually([&] {
      const Json brief = c.get(api::kPods, "brief");
      return brief.is_null() || api::is_pod_deleting(brief);
    }));
    CHECK(api::is_pod_ready(c.get(api::kPods, "patient")));
    api::Options now;
    now.grace_period_s = 0;
    (void)c.client->remove(api::kPods, "default", "brief", now).has_value();
  }
}

}  // namespace skerry::app::test
