#include "ops/migrate/convert.h"

#include <doctest/doctest.h>

#include "kube/api/local_path.h"
#include "lib/json/yaml.h"
#include "ops/migrate/expectation.h"
#include "ops/migrate/replicated_data.h"

namespace skerry::migrate {
namespace {

struct TestCluster {
  TestCluster() {
    for (const std::string name : {"a", "b"})
      add(api::kNodes,
          "{metadata: {name: " + name + ", labels: {kubernetes.io/hostname: host-" + name +
              "}}, status: {nodeInfo: {containerRuntimeVersion: x}, conditions: [{type: Ready, status: 'True'}]}}");
  }

  void add(const api::Gvr& gvr, const std::string& yaml) {
    Json object = *json::parse_yaml(yaml);
    object["metadata"]["uid"] = "uid-" + json::str(object, {"metadata", "name"});
    const api::ObjectPtr stored = api::Object::from_json(object);
    Collection& collection = facts.collections[gvr.group_resource()];
    collection.gvr = gvr;
    collection.objects[stored->key()] = stored;
  }

  void add_pod(const std::string& name, const std::string& node, bool is_ready, const std::string& hash = "1") {
    add(api::kPods, "{metadata: {name: " + name + ", namespace: shop, labels: {pod-template-hash: '" + hash +
                        "'}, ownerReferences: [{kind: ReplicaSet, name: web-" + hash +
                        ", uid: u, controller: true}]}, spec: {restartPolicy: Always, nodeName: " + node +
                        "}, status: {phase: Running, podIP: 10.42.0.9, conditions: [{type: Ready, status: '" +
                        (is_ready ? "True" : "False") + "'}]}}");
  }

  Json converted(const std::string& key) const {
    const StoredObjects objects = *convert_objects(facts, conversion);
    return objects.contains("/registry/" + key) ? *json::parse_json(objects.at("/registry/" + key)) : Json();
  }

  ClusterFacts facts;
  Conversion conversion{.nodes = {{"a", {"/old", "/new"}}}};
};

TEST_CASE_FIXTURE(TestCluster, "migrate: k3s's workloads go with their pods, and a user's of the same name stay") {
  add(api::kDeployments,
      "{metadata: {name: coredns, namespace: kube-system, labels: {objectset.rio.cattle.io/hash: x}}}");
  add(api::kReplicaSets, "{metadata: {name: set, namespace: kube-system, ownerReferences: [{uid: uid-coredns}]}}");
  add(api::kPods, "{metadata: {name: pod, namespace: kube-system, ownerReferences: [{uid: uid-set}]}}");
  add(api::kDeployments, "{metadata: {name: metrics-server, namespace: kube-system}}");
  CHECK(converted("pods/kube-system/pod").is_null());
  CHECK(json::str(converted("deployments.apps/kube-system/metrics-server"), {"metadata", "uid"}) ==
        "uid-metrics-server");
}

TEST_CASE_FIXTURE(TestCluster, "migrate: only k3s's finalizers are removed") {
  const std::string deleted =
      "namespace: shop, deletionTimestamp: '2026-01-01T00:00:00Z', finalizers: [wrangler.cattle.io/node";
  add(api::kConfigMaps, "{metadata: {name: kept, " + deleted + ", example.test/own]}}");
  add(api::kConfigMaps, "{metadata: {name: gone, " + deleted + "]}}");
  CHECK(json::find(converted("configmaps/shop/kept"), {"metadata", "finalizers"}) == Json::array({"example.test/own"}));
  CHECK(converted("configmaps/shop/gone").is_null());
}

TEST_CASE_FIXTURE(TestCluster, "migrate: a volume's path changes only where its node moves it") {
  for (const auto& [host, path, expected, node] : {std::array{"host-a", "/old/pvc-1_x", "/new/pvc-1_x", "a"},
                                                   {"host-a", "/older/pvc-1_x", "/older/pvc-1_x", "a"},
                                                   {"host-b", "/old/pvc-1_x", "/old/pvc-1_x", "b"},
                                                   {"host-a", "/old/custom", "", ""},
                                                   {"deleted", "/old/pvc-1_x", "", ""}}) {
    const std::string row = std::string(host) + " " + path;
    INFO(row);
    add(api::kPersistentVolumes,
        std::string(
            "{metadata: {name: pvc-1, annotations: {pv.kubernetes.io/provisioned-by: rancher.io/local-path}}, ") +
            "spec: {hostPath: {path: " + path + "}, nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: " +
            "[{key: kubernetes.io/hostname, operator: In, values: [" + host + "]}]}]}}}}");
    const Json volume = converted("persistentvolumes/pvc-1");
    CHECK(json::str(volume, {"spec", "local", "path"}) == expected);
    CHECK(api::local_path::node_of(volume) == node);
  }
}

TEST_CASE_FIXTURE(TestCluster, "migrate: the copied status does not pass for health") {
  add_pod("one", "a", true);
  const Json expected = expect_health(facts, conversion, *convert_objects(facts, conversion));
  CHECK(judge_health(expected, facts).fault.empty());
  add(api::kPods, json::dump(converted("pods/shop/one")));
  CHECK(judge_health(expected, facts).fault == "Deployment shop/web has 0 of 1 ready pods");
  add(api::kNodes, json::dump(converted("nodes/a")));
  CHECK(judge_health(expected, facts).fault == "node a has not joined");
}

TEST_CASE_FIXTURE(TestCluster, "migrate: a workload needs as many ready pods as before, unless it was scaled down") {
  add_pod("one", "a", true);
  add_pod("two", "a", true);
  add_pod("sick", "a", false);
  add_pod("absent", "b", true);
  add(api::kDeployments, "{metadata: {name: web, namespace: shop}, spec: {replicas: 4}}");
  const Json expected = expect_health(facts, conversion, *convert_objects(facts, conversion));
  add_pod("two", "a", false);
  CHECK(judge_health(expected, facts).fault == "Deployment shop/web has 1 of 2 ready pods");
  add(api::kDeployments, "{metadata: {name: web, namespace: shop}, spec: {replicas: 1}}");
  CHECK(judge_health(expected, facts).fault.empty());
  add_pod("one", "a", false);
  CHECK(!judge_health(expected, facts).fault.empty());
  add_pod("next", "a", true, "2");
  CHECK(judge_health(expected, facts).fault.empty());
  add_pod("next", "a", false, "2");
  facts.collections["deployments.apps"].objects.clear();
  CHECK(judge_health(expected, facts).fault.empty());
  facts.collections["pods"].error = "timeout";
  CHECK(!judge_health(expected, facts).fault.empty());
}

TEST_CASE_FIXTURE(TestCluster, "migrate: a custom resource with several pods that have claims may replicate data") {
  const auto add_member = [&](const std::string& name, const std::string& owner, const std::string& policy) {
    add(api::kPods, "{metadata: {name: " + name + ", namespace: shop, ownerReferences: [" + owner +
                        "]}, spec: {restartPolicy: " + policy + ", volumes: [{persistentVolumeClaim: {}}]}}");
  };
  const std::string set = "{apiVersion: apps/v1, kind: StatefulSet, name: db}";
  add(api::kStatefulSets, "{metadata: {name: db, namespace: shop}}");
  for (const std::string number : {"0", "1"}) {
    add_member("db-" + number, set, "Always");
    add_member("step-" + number, "{apiVersion: example.test/v1, kind: Workflow, name: nightly}", "Never");
  }
  add_member("single", "{apiVersion: example.test/v1, kind: Prometheus, name: main}", "Always");
  CHECK(find_replicated_data(facts).empty());
  add(api::kStatefulSets,
      "{metadata: {name: db, namespace: shop, ownerReferences: [{apiVersion: example.test/v1, kind: MariaDB, name: "
      "orders}]}}");
  CHECK(find_replicated_data(facts) == "MariaDB shop/orders");
}

TEST_CASE_FIXTURE(TestCluster, "migrate: after a restart, a status counts only when each node has sent a heartbeat") {
  const Json expected = json::object_of("nodes", Json::array({"a", "b"}));
  const auto renew = [&](const std::string& node, const std::string& time) {
    add(api::kLeases, "{metadata: {name: " + node + ", namespace: kube-node-lease}, spec: {renewTime: " + time + "}}");
  };
  HeartbeatCheck heartbeats;
  CHECK(!heartbeats.judge(expected, {.error = "down"}).empty());
  for (const char* node : {"a", "b"}) renew(node, "before");
  CHECK(!heartbeats.judge(expected, facts).empty());
  renew("b", "after");
  CHECK(heartbeats.judge(expected, facts) == "node a has sent no heartbeat yet");
  renew("a", "after");
  CHECK(heartbeats.judge(expected, facts).empty());
}

}  // namespace
}  // namespace skerry::migrate
