// Deployments, DaemonSets and StatefulSets.
#include <doctest/doctest.h>

#include "app/server/test_cluster.h"

namespace skerry::app::test {

TEST_CASE("controllers: a Deployment rolls out, over and back, scales, and its pods go with it") {
  TestCluster c;
  REQUIRE(c.eventually([&] { return !c.get(api::kServiceAccounts, "default").is_null(); }));
  c.must_create(api::kServices, {{"apiVersion", "v1"},
                                 {"kind", "Service"},
                                 {"metadata", {{"name", "web"}}},
                                 {"spec", {{"selector", {{"app", "web"}}}, {"ports", Json::array({{{"port", 80}}})}}}});
  c.must_create(api::kDeployments, deployment("web", 3, "one"));
  auto web = [&] { return c.get(api::kDeployments, "web"); };
  REQUIRE(c.settles([&] { return progressing(web(), "NewReplicaSetAvailable"); }));
  CHECK(web()["metadata"]["annotations"]["deployment.kubernetes.io/revision"] == "1");
  CHECK(c.list(api::kReplicaSets).size() == 1);
  CHECK(c.list(api::kPods).size() == 3);
  CHECK(c.eventually([&] {
    auto slices = c.list(api::kEndpointSlices, "kubernetes.io/service-name=web");
    return slices.size() == 1 && json::array_or_empty(slices[0]["endpoints"]).size() == 3;
  }));
  CHECK(c.eventually([&] { return c.get(api::kEndpoints, "web")["subsets"][0]["addresses"].size() == 3; }));

  auto set_image = [&](const std::string& image) {
    Json patch = {
        {"spec", {{"template", {{"spec", {{"containers", Json::array({{{"name", "c"}, {"image", image}}})}}}}}}}};
    REQUIRE(c.client->patch(api::kDeployments, "default", "web", api::PatchType::kStrategic, patch));
  };
  // Over.
  set_image("two");
  CHECK(c.settles([&] {
    return json::integer(web(), {"status", "observedGeneration"}) == 2 &&
           progressing(web(), "NewReplicaSetAvailable") && c.list(api::kPods).size() == 3;
  }));
  CHECK(c.list(api::kReplicaSets).size() == 2);
  CHECK(web()["metadata"]["annotations"]["deployment.kubernetes.io/revision"] == "2");
  // A broken version stalls: at least three old pods stay.
  set_image("broken");
  CHECK(c.settles([&] { return c.list(api::kReplicaSets).size() == 3 && c.list(api::kPods).size() == 4; }));
  int ok = 0;
  for (auto& pod : c.list(api::kPods)) ok += pod["spec"]["containers"][0]["image"] == "two";
  CHECK(ok == 3);
  // Back: the old ReplicaSet is used again under a new revision.
  set_image("two");
  CHECK(c.settles([&] {
    return json::integer(web(), {"status", "updatedReplicas"}) == 3 && c.list(api::kPods).size() == 3 &&
           json::str(web(), {"metadata", "annotations", "deployment.kubernetes.io/revision"}) == "4";
  }));
  CHECK(c.list(api::kReplicaSets).size() == 3);
  // Scale, and a deleted pod is replaced.
  REQUIRE(c.client->patch(api::kDeployments, "default", "web", api::PatchType::kMerge, {{"spec", {{"replicas", 5}}}}));
  CHECK(c.settles([&] { return json::integer(web(), {"status", "availableReplicas"}) == 5; }));
  std::string victim = c.list(api::kPods)[0]["metadata"]["name"];
  REQUIRE(c.client->remove(api::kPods, "default", victim));
  CHECK(c.settles([&] {
    return c.get(api::kPods, victim).is_null() && c.list(api::kPods).size() == 5 &&
           json::integer(web(), {"status", "availableReplicas"}) == 5;
  }));
  // Nothing moves once all is as it should be.
  auto runs = [&] {
    uint64_t n = 0;
    for (auto& s : c.manager->stats()) n += s.runs;
    return n;
  };
  CHECK(c.eventually([&] {
    uint64_t before = runs();
    std::this_thread::sleep_for(milliseconds(200));
    return runs() == before;
  }));
  REQUIRE(c.client->remove(api::kDeployments, "default", "web"));
  CHECK(c.settles([&] { return c.list(api::kReplicaSets).empty() && c.list(api::kPods).empty(); }));
}

TEST_CASE(
    "controllers: a DaemonSet has its pod on each node, rolls over and back, keeps off a taint, and takes all along") {
  TestCluster c;
  REQUIRE(c.eventually([&] { return !c.get(api::kServiceAccounts, "default").is_null(); }));
  c.must_create(api::kNodes, {{"apiVersion", "v1"}, {"kind", "Node"}, {"metadata", {{"name", "n1"}}}}, "");
  REQUIRE(c.client->patch(api::kNodes, "", "n1", api::PatchType::kStrategic,
                          {{"status", {{"conditions", Json::array({{{"type", "Ready"}, {"status", "True"}}})}}}},
                          "status"));
  Json wanted = deployment("agent", 1, "one");
  wanted["kind"] = "DaemonSet";
  wanted["spec"].erase("replicas");
  c.must_create(api::kDaemonSets, wanted);
  auto set = [&] { return c.get(api::kDaemonSets, "agent"); };
  auto count = [&](const char* field) { return json::integer(set(), {"status", field}, -1); };
  auto images = [&] {
    std::string all;
    for (auto& pod : c.list(api::kPods)) all += pod["spec"]["containers"][0]["image"].get<std::string>() + " ";
    return all;
  };
  REQUIRE(c.settles([&] { return count("numberAvailable") == 1 && count("observedGeneration") == 1; }));
  CHECK(images() == "one ");
  CHECK(count("desiredNumberScheduled") == 1);
  auto revisions = [&] {
    std::string all;
    for (auto& r : c.list(api::kControllerRevisions)) {
      const Json& containers = json::find(r, {"data", "spec", "template", "spec", "containers"});
      all += containers[0]["image"].get<std::string>() + ":" + std::to_string(json::integer(r, "revision")) + " ";
    }
    return all;
  };
  CHECK(revisions() == "one:1 ");
  auto set_image = [&](const std::string& image) {
    Json patch = {
        {"spec", {{"template", {{"spec", {{"containers", Json::array({{{"name", "c"}, {"image", image}}})}}}}}}}};
    REQUIRE(c.client->patch(api::kDaemonSets, "default", "agent", api::PatchType::kStrategic, patch));
  };
  set_image("two");
  CHECK(c.settles([&] { return images() == "two " && count("updatedNumberScheduled") == 1; }));
  set_image("one");
  CHECK(c.settles([&] { return images() == "one " && count("numberAvailable") == 1; }));
  const std::string after = revisions();
  CHECK(after.find("one:3") != std::string::npos);
  CHECK(after.find("two:2") != std::string::npos);

  auto taint = [&](Json taints) {
    REQUIRE(
        c.client->patch(api::kNodes, "", "n1", api::PatchType::kMerge, {{"spec", {{"taints", std::move(taints)}}}}));
  };
  taint(Json::array({{{"key", "mine"}, {"effect", "NoExecute"}}}));
  CHECK(c.settles([&] { return images().empty() && count("desiredNumberScheduled") == 0; }));
  taint(nullptr);
  CHECK(c.settles([&] { return count("numberAvailable") == 1; }));
  // One that fails is replaced.
  const std::string first = c.list(api::kPods)[0]["metadata"]["name"];
  REQUIRE(c.client->patch(api::kPods, "default", first, api::PatchType::kMerge, {{"status", {{"phase", "Failed"}}}},
                          "status"));
  CHECK(c.settles([&] { return c.get(api::kPods, first).is_null() && count("numberAvailable") == 1; }));
  REQUIRE(c.client->remove(api::kDaemonSets, "default", "agent"));
  CHECK(c.settles([&] { return images().empty() && revisions().empty(); }));
}

TEST_CASE("controllers: whichever call fails, before or after it was carried out, the end is the same") {
  TestCluster c;
  REQUIRE(c.eventually([&] { return !c.get(api::kServiceAccounts, "default").is_null(); }));
  for (auto when : {client::FaultyClient::When::kBefore, client::FaultyClient::When::kAfter})
    for (uint64_t n = 1; n <= 12; ++n) {
      CAPTURE(n);
      const std::string name = "web" + std::to_string(n) + (when == client::FaultyClient::When::kAfter ? "a" : "b");
      c.faulty.fail_call(n, internal_error("injected"), when);
      c.must_create(api::kDeployments, deployment(name, 2, "ok"));
      CHECK(c.settles([&] {
        return progressing(c.get(api::kDeployments, name), "NewReplicaSetAvailable") &&
               c.list(api::kPods, "app=" + name).size() == 2;
      }));
      CHECK(c.list(api::kReplicaSets, "app=" + name).size() == 1);
      REQUIRE(c.client->remove(api::kDeployments, "default", name));
      CHECK(c.settles([&] { return c.list(api::kPods).empty() && c.list(api::kReplicaSets).empty(); }));
    }
}

TEST_CASE("controllers: a StatefulSet's pods keep their names, come in order, and are renewed from the last one on") {
  TestCluster c;
  REQUIRE(c.eventually([&] { return !c.get(api::kServiceAccounts, "default").is_null(); }));
  Json set = deployment("db", 3, "ok");
  set["kind"] = "StatefulSet";
  set["spec"]["serviceName"] = "db";
  set["spec"]["volumeClaimTemplates"] = Json::array(
      {{{"metadata", {{"name", "data"}}},
        {"spec", {{"accessModes", {"ReadWriteOnce"}}, {"resources", {{"requests", {{"storage", "1Gi"}}}}}}}}});
  c.must_create(api::kStatefulSets, set);
  const auto names = [&] {
    std::string all;
    for (auto& pod : c.list(api::kPods)) all += pod["metadata"]["name"].get<std::string>() + " ";
    return all;
  };
  REQUIRE(c.eventually([&] { return names() == "db-0 "; }));  // and no other before it is ready
  const auto done = [&](int64_t n) {
    return [&, n] {
      const Json s = c.get(api::kStatefulSets, "db");
      return json::integer(s, {"status", "availableReplicas"}) == n && json::integer(s, {"status", "replicas"}) == n &&
             json::integer(s, {"status", "updatedReplicas"}) == n &&
             json::integer(s, {"status", "observedGeneration"}) == json::integer(s, {"metadata", "generation"}) &&
             s["status"]["currentRevision"] == s["status"]["updateRevision"];
    };
  };
  REQUIRE(c.settles(done(3)));
  CHECK(names() == "db-0 db-1 db-2 ");
  CHECK(c.list(api::kPersistentVolumeClaims).size() == 3);
  const std::string first = c.get(api::kPods, "db-0")["metadata"]["uid"];

  const auto set_image = [&](const char* image) {
    const Json container = {{"name", "c"}, {"image", image}};
    REQUIRE(c.client->patch(api::kStatefulSets, "default", "db", api::PatchType::kStrategic,
                            {{"spec", {{"template", {{"spec", {{"containers", Json::array({container})}}}}}}}}));
  };
  set_image("broken");  // never ready: it ends with the last pod
  REQUIRE(
      c.settles([&] { return json::str(c.get(api::kPods, "db-2")["spec"]["containers"][0], "image") == "broken"; }));
  CHECK(c.get(api::kPods, "db-0")["metadata"]["uid"] == first);
  set_image("better");
  REQUIRE(c.settles(done(3)));
  CHECK(c.get(api::kPods, "db-0")["metadata"]["uid"] != first);
  REQUIRE(c.client->patch(api::kStatefulSets, "default", "db", api::PatchType::kMerge, {{"spec", {{"replicas", 1}}}}));
  REQUIRE(c.settles(done(1)));
  CHECK(names() == "db-0 ");
  CHECK(c.list(api::kPersistentVolumeClaims).size() == 3);
  CHECK(c.eventually([&] { return events_of(c, "db", "SuccessfulCreate") > 0; }));

  const auto set_history_limit = [&](int limit) {
    REQUIRE(c.client->patch(api::kStatefulSets, "default", "db", api::PatchType::kMerge,
                            {{"spec", {{"revisionHistoryLimit", limit}}}}));
  };
  set_history_limit(-1);
  set_image("best");
  REQUIRE(c.settles(done(1)));
  CHECK(c.list(api::kControllerRevisions).size() == 4);
  set_history_limit(1);
  set_image("broken");
  REQUIRE(
      c.settles([&] { return json::str(c.get(api::kPods, "db-0")["spec"]["containers"][0], "image") == "broken"; }));
  CHECK(c.eventually([&] { return c.list(api::kControllerRevisions).size() == 3; }));  // two are in use
}

}  // namespace skerry::app::test
