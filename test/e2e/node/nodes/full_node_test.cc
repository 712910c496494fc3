// A node without room for two: who counts as being there, and what becomes of those that were refused.
#include <doctest/doctest.h>

#include "harness/cluster.h"

using namespace skerry;
using namespace skerry::test;

TEST_CASE(
    "full node: the successor of a deleted pod waits for its place and is not refused; what was refused stays so") {
  if (!can_run_nodes()) return;
  Cluster c;
  const int cpus = std::stoi(c.jsonpath("node/node-1", "{.status.allocatable.cpu}"));
  const std::string most = std::to_string(cpus * 1000 * 6 / 10) + "m";  // fits once
  c.apply(R"(apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: big}
spec:
  replicas: 1
  selector: {matchLabels: {app: big}}
  template:
    metadata: {labels: {app: big}}
    spec:
      terminationGracePeriodSeconds: 2
      containers:
      - name: stubborn
        image: skerry.local/demo:1
        command: [sh, -c, "trap '' TERM; while :; do sleep 1; done"]
        resources: {requests: {cpu: )" +
          most + R"(}}
)");
  const auto running = [&] {
    return c
        .kubectl({"get", "pods", "-l", "app=big", "--field-selector", "status.phase=Running", "-o",
                  "jsonpath={.items[*].metadata.name}"})
        .out;
  };
  const auto refused = [&] { return c.jsonpath("pods", "{.items[?(@.status.reason==\"OutOfcpu\")].metadata.name}"); };
  for (std::vector<std::string> how : {std::vector<std::string>{"--wait=false"}, {"--force", "--grace-period=0"}}) {
    CAPTURE(how[0]);
    wait_for("the pod to run", [&] { return !running().empty(); });
    const std::string first = running();
    how.insert(how.begin(), {"delete", "pod", first});
    c.must(how);
    wait_for("its successor to run", [&] {
      const std::string now = running();
      return !now.empty() && now.find(first) == std::string::npos;
    });
    CHECK(refused() == "");
  }

  // Past the scheduler: the node itself refuses.
  c.apply(R"(apiVersion: v1
kind: Pod
metadata: {name: surplus}
spec:
  nodeName: node-1
  containers: [{name: c, image: "skerry.local/demo:1", resources: {requests: {cpu: )" +
          most + R"(}}}]
)");
  wait_for("the pod to be refused", [&] { return refused() == "surplus"; });
  const std::string status = c.jsonpath("pod/surplus", "{.status}");
  c.server.power_cut();
  c.server.start_server();
  c.wait_node("node-1");
  wait_for("the other pod to run again", [&] { return !running().empty(); });
  CHECK(c.jsonpath("pod/surplus", "{.status}") == status);
}
