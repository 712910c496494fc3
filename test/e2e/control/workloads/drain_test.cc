// kubectl drain against a PodDisruptionBudget.
#include <doctest/doctest.h>

#include "harness/cluster.h"

using namespace skerry;
using namespace skerry::test;

TEST_CASE("kubectl drain evicts what the budget spares, waits for the rest, and ends when it may") {
  if (!can_run_nodes()) return;
  Cluster& c = shared_cluster();
  c.apply(R"(apiVersion: apps/v1
kind: Deployment
metadata: {name: guarded}
spec:
  replicas: 2
  selector: {matchLabels: {app: guarded}}
  template:
    metadata: {labels: {app: guarded}}
    spec:
      terminationGracePeriodSeconds: 0
      containers:
      - {name: c, image: "skerry.local/busybox:1", imagePullPolicy: IfNotPresent, command: [sleep, "1000000"]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: guarded}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: guarded}}
)");
  auto budget = [&](const char* field) { return c.jsonpath("pdb/guarded", std::string("{.status.") + field + "}"); };
  wait_for("one disruption to be allowed",
           [&] { return budget("disruptionsAllowed") == "1" && budget("currentHealthy") == "2"; });
  const std::string node = c.jsonpath("nodes", "{.items[0].metadata.name}");

  // There is no other node: the first pod goes, the second has to stay.
  const std::vector<std::string> drain = {
      "drain", node, "--ignore-daemonsets", "--force", "--delete-emptydir-data", "--pod-selector=app=guarded"};
  auto with_timeout = drain;
  with_timeout.push_back("--timeout=7s");  // it asks every five
  Output held = c.kubectl(with_timeout);
  CHECK(held.code != 0);
  CHECK_MESSAGE(held.err.find("Cannot evict pod as it would violate the pod's disruption budget") != std::string::npos,
                held.err);
  CHECK(budget("currentHealthy") == "1");

  c.must({"patch", "pdb", "guarded", "--type=merge", "-p", R"({"spec": {"maxUnavailable": 2}})"});
  Output done = c.kubectl(drain);
  CHECK_MESSAGE(done.code == 0, done.err);
  CHECK(done.out.find("drained") != std::string::npos);

  c.must({"uncordon", node});
  wait_for("both to serve again", [&] { return budget("currentHealthy") == "2"; });
  c.must({"delete", "deployment,pdb", "guarded"});
}

TEST_CASE("kubectl drain skips a terminating pod only after --skip-wait-for-delete-timeout") {
  if (!can_run_nodes()) return;
  Cluster& c = shared_cluster();
  c.apply(R"(apiVersion: v1
kind: Pod
metadata: {name: lingering, labels: {app: lingering}, finalizers: [example.test/hold]}
spec:
  terminationGracePeriodSeconds: 0
  containers:
  - {name: c, image: "skerry.local/busybox:1", imagePullPolicy: IfNotPresent, command: [sleep, "1000000"]}
)");
  wait_for("the pod to run", [&] { return c.jsonpath("pod/lingering", "{.status.phase}") == "Running"; });
  const std::string node = c.jsonpath("pod/lingering", "{.spec.nodeName}");
  const auto drain = [&](const std::string& skip_after, const std::string& timeout) {
    return c.kubectl({"drain", node, "--force", "--pod-selector=app=lingering", "--timeout=" + timeout,
                      "--skip-wait-for-delete-timeout=" + skip_after});
  };

  const Output waited = drain("9999999999", "2s");
  CHECK_MESSAGE(waited.code != 0, waited.out);
  CHECK(waited.out.find("skipping") == std::string::npos);
  const Output skipped = drain("1", "2562047h");
  CHECK_MESSAGE(skipped.code == 0, skipped.err);

  c.must({"patch", "pod", "lingering", "--type=merge", "-p", R"({"metadata": {"finalizers": null}})"});
  c.must({"uncordon", node});
}
