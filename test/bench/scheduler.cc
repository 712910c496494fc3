// The scheduler over 1,000 nodes: its decisions alone, and with all that the server does for a pod.
#include <doctest/doctest.h>

#include <ctime>

#include "../bench/drive.h"
#include "../bench/measure.h"
#include "control/scheduler/algorithm.h"

using namespace skerry;
using namespace skerry::bench;

namespace {

constexpr int kFleet = 1000, kDecided = 10000, kBound = 3000, kApplications = 20;

std::string fleet_node(int64_t n) {
  const std::string name = "node-" + std::to_string(n);
  return R"({"metadata":{"name":")" + name + R"(","labels":{"kubernetes.io/hostname":")" + name +
         R"(","topology.kubernetes.io/zone":"z)" + std::to_string(n % 10) +
         R"("}},"status":{"capacity":{"cpu":"4","memory":"8Gi","pods":"110"},)"
         R"("allocatable":{"cpu":"4","memory":"8Gi","pods":"110"}}})";
}

// It bears any taint, as no controller finds the nodes ready.
std::string fleet_pod(int64_t n, bool constrained) {
  const std::string app = "app-" + std::to_string(n % kApplications);
  const std::string its_like = R"("labelSelector":{"matchLabels":{"app":")" + app + "\"}}";
  const std::string constraints =
      R"("affinity":{"podAntiAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":[)"
      R"({"topologyKey":"kubernetes.io/hostname",)" +
      its_like +
      R"(}]}},"topologySpreadConstraints":[{"maxSkew":1,"topologyKey":"topology.kubernetes.io/zone",)"
      R"("whenUnsatisfiable":"DoNotSchedule",)" +
      its_like + "}],";
  return R"({"metadata":{"namespace":"default","name":"pod-)" + std::to_string(n) + R"(","labels":{"app":")" + app +
         R"("},"ownerReferences":[{"apiVersion":"apps/v1","kind":"ReplicaSet","controller":true,"name":")" + app +
         R"(","uid":")" + app + R"("}]},"spec":{)" + (constrained ? constraints : "") +
         R"("tolerations":[{"operator":"Exists"}],)"
         R"("containers":[{"name":"c","image":"app","resources":{"requests":{"cpu":"100m","memory":"100Mi"}}}]}})";
}

double decisions_per_second(bool constrained) {
  const auto object = [](std::string text) { return *api::Object::from_bytes(make_bytes(std::move(text))); };
  scheduler::Books books;
  for (int n = 0; n < kFleet; ++n) {
    const auto node = scheduler::parse_node(*object(fleet_node(n)));
    books.set_node(node->name, node);
  }
  std::vector<scheduler::PodPtr> pods;
  for (int n = 0; n < kDecided; ++n) pods.push_back(scheduler::parse_pod(*object(fleet_pod(n, constrained))));
  SeededRandom random(1);
  scheduler::Algorithm algorithm(random);
  const scheduler::Profile profile;
  const std::clock_t begun = std::clock();
  for (const auto& pod : pods) {
    scheduler::Sieve sieve({*pod, books, profile});
    const std::string node = algorithm.decide(sieve).node;
    REQUIRE(!node.empty());
    books.place(pod, node);
  }
  return kDecided / (static_cast<double>(std::clock() - begun) / CLOCKS_PER_SEC);
}

double bindings_per_second() {
  test::Cluster cluster;  // its first life makes the service account
  cluster.server.stop();
  cluster.server.start_server({"--disable-agent", "--disable-controller-manager"});
  const auto create = [&](const std::string& path, int count, const std::function<std::string(int64_t)>& body) {
    const Call post = [&](Connection& c, int64_t n) { return c.request("POST", path, "application/json", body(n)); };
    REQUIRE(std::ssize(drive(cluster, 16, 300, count, post)) == count);
  };
  const std::string pods = "/api/v1/namespaces/default/pods";
  test::wait_for("the server", [&] { return cluster.kubectl({"delete", "node", "node-1"}).code == 0; });
  create("/api/v1/nodes", kFleet, fleet_node);
  enter_netns(cluster.server.netns());
  Connection watch(Target::from_kubeconfig(cluster.server.kubeconfig()));
  const TimePoint begun = now();
  create(pods, kBound, [](int64_t n) { return fleet_pod(n, false); });
  REQUIRE(watch.start_watch(pods + "?watch=true&timeoutSeconds=300&fieldSelector=spec.nodeName!%3D") == 200);
  std::string_view line;
  for (int bound = 0; bound < kBound; bound += line.find("\"ADDED\"") != line.npos) REQUIRE(watch.read_line(line));
  return kBound / seconds_since(begun);
}

}  // namespace

TEST_CASE("scheduler") {
  print("scheduler_decisions", decisions_per_second(false), "1/s");
  print("scheduler_decisions_constrained", decisions_per_second(true), "1/s");
  print("scheduler_end_to_end", bindings_per_second(), "1/s");
}
