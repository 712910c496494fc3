#include "control/rebalancer/planner.h"

#include <doctest/doctest.h>

#include "control/rebalancer/returns.h"
#include "lib/base/random.h"
#include "lib/json/yaml.h"

namespace skerry::rebalancer {
namespace {

using std::chrono::minutes;

Json yaml(const std::string& text) { return *json::parse_yaml(text); }

// A cluster in which each replacement goes where the planner expects it.
struct Model {
  void add_node(const std::string& name, int cpus = 4) {
    nodes.push_back(api::Object::from_json(
        yaml("{metadata: {name: " + name + ", labels: {kubernetes.io/hostname: " + name +
             "}}, status: {allocatable: {cpu: " + std::to_string(cpus) + ", memory: 8Gi, pods: 110}}}")));
  }
  void add_workload(const std::string& name, const std::vector<std::string>& places, const std::string& spec = "{}") {
    const std::string count = std::to_string(places.size());
    owners.push_back(api::Object::from_json(yaml("{metadata: {uid: " + name + "}, spec: {replicas: " + count +
                                                 "}, status: {availableReplicas: " + count + "}}")));
    for (const std::string& node : places) {
      Json pod = yaml("{metadata: {namespace: a, ownerReferences: [{controller: true, uid: " + name +
                      "}]}, spec: {containers: [{name: c}]}, status: {conditions: [{type: Ready, status: 'True'}]}}");
      pod["metadata"]["name"] = name + "-" + std::to_string(pods.size());
      pod["spec"].merge_patch(yaml(spec));
      pod["spec"]["nodeName"] = node;
      pods.push_back(api::Object::from_json(pod));
    }
  }
  // Returns the number of moves, which ends at 1,000.
  int rebalance(const std::set<std::string>& destinations) {
    int moves = 0;
    for (; moves < 1000; ++moves) {
      const Cluster cluster{nodes, {}, pods, group_pods(owners, pods)};
      Planner planner(cluster, destinations, profiles);
      const std::optional<Move> move = planner.next();
      has_deferred = planner.has_deferred();
      if (!move) break;
      Json moved = move->pod->json();
      moved["spec"]["nodeName"] = move->to;
      *std::ranges::find(pods, move->pod) = api::Object::from_json(moved);
    }
    return moves;
  }

  std::vector<api::ObjectPtr> nodes, owners, pods;
  std::vector<scheduler::Profile> profiles{scheduler::Profile()};
  bool has_deferred = false;
};

Model two_nodes() {
  Model model;
  model.add_node("a");
  model.add_node("b");
  return model;
}

TEST_CASE("rebalancer: replicas and single pods spread out, with no move to spare") {
  Model model = two_nodes();
  model.add_workload("web", {"a", "a", "a", "a"});
  CHECK(model.rebalance({"a"}) == 0);
  CHECK(model.rebalance({"b"}) == 2);
  model = two_nodes();
  for (const char* name : {"p", "q", "r", "s", "t"}) model.add_workload(name, {"a"});
  CHECK(model.rebalance({"a", "b"}) == 2);
}

TEST_CASE("rebalancer: a pod stays if it has local data or if the scheduler would not move it") {
  for (const char* spec :
       {"{volumes: [{emptyDir: {}}]}", "{volumes: [{hostPath: {path: /d}}]}",
        "{volumes: [{persistentVolumeClaim: {}}]}", "{volumes: [{ephemeral: {}}]}", "{runtimeClassName: vm}",
        "{containers: [{name: c, imagePullPolicy: Never}]}", "{priority: 2000000000}", "{schedulerName: other}",
        "{nodeSelector: {kubernetes.io/hostname: a}}",
        R"({affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, preference:
                                {matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [a]}]}}]}}})"}) {
    Model model = two_nodes();
    model.add_workload("web", {"a", "a"}, spec);
    CHECK_MESSAGE(model.rebalance({"b"}) == 0, std::string(spec));
  }
  const std::string consent =
      "{metadata: {annotations: {cluster-autoscaler.kubernetes.io/safe-to-evict: 'true'}}, spec: {volumes: ";
  CHECK(is_movable(yaml(consent + "[{emptyDir: {}}, {configMap: {}}]}}")));
  CHECK(!is_movable(yaml(consent + "[{persistentVolumeClaim: {}}]}}")));
  CHECK(!is_movable(yaml("{metadata: {annotations: {cluster-autoscaler.kubernetes.io/safe-to-evict: 'false'}}}")));
  CHECK(!is_movable(yaml("{metadata: {annotations: {descheduler.alpha.kubernetes.io/evict: 'false'}}}")));
  CHECK(!is_movable(yaml("{metadata: {annotations: {descheduler.alpha.kubernetes.io/evict: never}}}")));
  CHECK(!is_movable(yaml("{spec: {containers: [{resources: {limits: {example.com/serial: 1}}}]}}")));
}

TEST_CASE("rebalancer: a workload that lacks a pod is deferred") {
  Model model = two_nodes();
  model.add_workload("web", {"a", "a", "a"});
  model.pods.pop_back();
  CHECK(model.rebalance({"b"}) == 0);
  CHECK(model.has_deferred);
}

TEST_CASE("rebalancer: on random clusters the moves end") {
  int all_moves = 0;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    SeededRandom random(seed);
    Model model;
    std::set<std::string> names;
    const uint64_t nodes = 2 + random.below(4);
    for (uint64_t i = 0; i < nodes; ++i)
      model.add_node(*names.insert("n" + std::to_string(i)).first, 2 << random.below(3));
    for (int i = 0; i < 5; ++i) {
      std::vector<std::string> places(1 + random.below(5));
      for (std::string& place : places) place = "n" + std::to_string(random.below(1 + random.below(nodes)));
      model.add_workload(
          "w" + std::to_string(i), places,
          "{containers: [{name: c, resources: {requests: {cpu: " + std::to_string(10 + random.below(300)) + "m}}}]}");
    }
    const int moves = model.rebalance(names);
    CHECK_MESSAGE(moves <= std::ssize(model.pods), "seed ", seed);
    all_moves += moves;
  }
  CHECK(all_moves > 20);
}

TEST_CASE("rebalancer: a node that keeps failing waits twice as long each time") {
  Returns returns(minutes(5));
  MonoTime now{};
  const auto wait_after_outage = [&](minutes up_before) {
    returns.set_available("a", false, now += up_before);
    CHECK(!returns.is_steady("a"));
    returns.set_available("a", true, now += minutes(1));
    return *returns.next_due() - now;
  };
  returns.set_available("a", true, now);
  CHECK(returns.take_steady(now + minutes(4)).empty());
  CHECK(returns.take_steady(now + minutes(5)).contains("a"));
  CHECK(returns.is_steady("a"));
  CHECK(wait_after_outage(minutes(60)) == minutes(5));
  CHECK(wait_after_outage(minutes(60)) == minutes(10));
  CHECK(wait_after_outage(minutes(60)) == minutes(20));
  CHECK(wait_after_outage(minutes(25 * 60)) == minutes(5));
}

}  // namespace
}  // namespace skerry::rebalancer
