// Jobs and StatefulSets on real nodes, with real kubectl: what the node and the controllers have to agree about.
#include <doctest/doctest.h>

#include "harness/cluster.h"

using namespace skerry;
using namespace skerry::test;

TEST_CASE("an indexed job gives each pod its number, and is done when all have succeeded") {
  if (!can_run_nodes()) return;
  Cluster& c = shared_cluster();
  c.apply(R"yaml(apiVersion: batch/v1
kind: Job
metadata: {name: count}
spec:
  completions: 3
  parallelism: 2
  completionMode: Indexed
  template:
    spec:
      restartPolicy: Never
      containers:
      - {name: c, image: "skerry.local/busybox:1", command: [sh, -c, 'echo "number $JOB_COMPLETION_INDEX on $(hostname)"']}
)yaml");
  wait_for("the job to be complete",
           [&] { return c.jsonpath("job/count", "{.status.conditions[?(@.type==\"Complete\")].status}") == "True"; });
  CHECK(c.jsonpath("job/count", "{.status.succeeded} {.status.completedIndexes}") == "3 0-2");
  const std::string logs = c.must({"logs", "-l", "job-name=count"});
  for (const char* line : {"number 0 on count-0", "number 1 on count-1", "number 2 on count-2"})
    CHECK_MESSAGE(logs.find(line) != std::string::npos, logs);
  c.must({"delete", "job", "count"});
  wait_for("its pods to be gone", [&] {
    return c.must({"get", "pods", "-l", "job-name=count", "-o", "name"}).empty();
  });
}

TEST_CASE("a job ends at once where its policy says so of an exit code") {
  if (!can_run_nodes()) return;
  Cluster& c = shared_cluster();
  c.apply(R"(apiVersion: batch/v1
kind: Job
metadata: {name: picky}
spec:
  podFailurePolicy: {rules: [{action: FailJob, onExitCodes: {operator: In, values: [42]}}]}
  template:
    spec:
      restartPolicy: Never
      containers:
      - {name: c, image: "skerry.local/busybox:1", command: [sh, -c, "exit 42"]}
)");
  wait_for("the job to have failed", [&] {
    return c.jsonpath("job/picky", "{.status.conditions[?(@.type==\"Failed\")].reason}") == "PodFailurePolicy";
  });
  CHECK(c.jsonpath("job/picky", "{.status.failed}") == "1");
  c.must({"delete", "job", "picky"});
}

TEST_CASE("a stateful set's pods are found by their names, also when they have been replaced") {
  if (!can_run_nodes()) return;
  Cluster& c = shared_cluster();
  c.apply(R"(apiVersion: v1
kind: Service
metadata: {name: db}
spec:
  clusterIP: None
  selector: {app: db}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db
  replicas: 2
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 0
      containers:
      - {name: c, image: "skerry.local/busybox:1", command: [sleep, "1000000"]}
)");
  const auto available = [&] { return c.jsonpath("statefulset/db", "{.status.availableReplicas}") == "2"; };
  wait_for("both pods", available);
  const auto finds = [&](const std::string& from, const std::string& name) {
    return c.kubectl({"exec", from, "--", "nslookup", name + ".db.default.svc.cluster.local"}).code == 0;
  };
  wait_for("db-1 to be found by db-0", [&] { return finds("db-0", "db-1"); });
  const std::string uid = c.jsonpath("pod/db-0", "{.metadata.uid}");
  c.must({"delete", "pod", "db-0"});
  wait_for("another db-0", [&] {
    const std::string now = c.jsonpath("pod/db-0", "{.metadata.uid}");
    return !now.empty() && now != uid && available();
  });
  wait_for("the new db-0 to be found by db-1", [&] { return finds("db-1", "db-0"); });
  c.must({"delete", "statefulset,service", "db"});
}
