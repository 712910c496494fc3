// Deployments, probes, crash loops: what users run, on the real executable with real kubectl.
#include <doctest/doctest.h>

#include <atomic>
#include <thread>

#include "harness/cluster.h"

using namespace skerry;
using namespace skerry::test;

namespace {

std::string deployment(const std::string& name, const std::string& image, int replicas, const std::string& extra = "") {
  return R"(apiVersion: apps/v1
kind: Deployment
metadata: {name: )" +
         name + R"(}
spec:
  replicas: )" +
         std::to_string(replicas) + R"(
  selector: {matchLabels: {app: )" +
         name + R"(}}
  strategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
)" + extra +
         R"(  template:
    metadata: {labels: {app: )" +
         name + R"(}}
    spec:
      terminationGracePeriodSeconds: 10
      containers:
      - name: web
        image: )" +
         image + R"(
        imagePullPolicy: IfNotPresent
        env: [{name: LAME_DUCK, value: "6"}]  # a busy machine may need more than a second to tell everybody
        readinessProbe: {httpGet: {path: /healthz, port: 8080}, periodSeconds: 1}
---
apiVersion: v1
kind: Service
metadata: {name: )" +
         name + R"(}
spec:
  selector: {app: )" +
         name + R"(}
  ports: [{port: 80, targetPort: 8080}]
)";
}

Output fetch(Cluster& c, const std::string& ip) {
  return c.server.run(
      {"curl", "-sS", "-f", "-m", "30", "-w", "\n%{remote_ip} %{time_connect} %{time_total}", "http://" + ip + "/"});
}

std::string service_ip(Cluster& c, const std::string& name) {
  return c.jsonpath("service/" + name, "{.spec.clusterIP}");
}

}  // namespace

TEST_CASE("a deployment of three answers through its service, and a deleted pod is replaced") {
  if (!can_run_nodes()) return;
  Cluster& c = shared_cluster();
  c.apply(deployment("demo", "skerry.local/demo:1", 3));
  c.wait_deployment("demo");
  std::string ip = service_ip(c, "demo");
  wait_for("an answer through the service", [&] { return fetch(c, ip).out.find("version 1") != std::string::npos; });

  std::string pods = c.jsonpath("pods", "{.items[?(@.metadata.labels.app==\"demo\")].metadata.name}");
  std::string first = pods.substr(0, pods.find(' '));
  c.must({"delete", "pod", first});
  wait_for("three ready replicas again",
           [&] { return c.jsonpath("deployment/demo", "{.status.readyReplicas}") == "3"; });
  CHECK(c.get("pod", first).is_null());
  c.must({"delete", "deployment,service", "demo"});
}

TEST_CASE("a rolling update under load loses no request, and is undone on request") {
  if (!can_run_nodes()) return;
  Cluster& c = shared_cluster();
  c.apply(deployment("roll", "skerry.local/demo:1", 3));
  c.wait_deployment("roll");
  std::string ip = service_ip(c, "roll");
  wait_for("an answer", [&] { return fetch(c, ip).code == 0; });

  std::atomic<int> good{0}, bad{0};
  std::string complaint;
  std::jthread load([&](std::stop_token stop) {
    while (!stop.stop_requested()) {
      Output o = fetch(c, ip);
      if (o.code == 0 && o.out.find("hello") != std::string::npos) {
        ++good;
      } else {
        ++bad;
        complaint += o.err + o.out + "\n";
      }
    }
  });
  c.must({"set", "image", "deployment/roll", "web=skerry.local/demo:2"});
  c.wait_deployment("roll");
  wait_for("version 2 only", [&] {
    for (int i = 0; i < 10; ++i)
      if (fetch(c, ip).out.find("version 2") == std::string::npos) return false;
    return true;
  });
  wait_for("enough requests", [&] { return good > 20; });
  load.request_stop();
  load.join();
  CHECK_MESSAGE(bad == 0, complaint);

  c.must({"rollout", "undo", "deployment/roll"});
  c.wait_deployment("roll");
  wait_for("version 1 again", [&] { return fetch(c, ip).out.find("version 1") != std::string::npos; });
  c.must({"delete", "deployment,service", "roll"});
}

TEST_CASE("a daemon set has its pod on the node, rolls over, is undone, and goes where a taint says so") {
  if (!can_run_nodes()) return;
  Cluster& c = shared_cluster();
  c.apply(R"(apiVersion: apps/v1
kind: DaemonSet
metadata: {name: agent}
spec:
  selector: {matchLabels: {app: agent}}
  template:
    metadata: {labels: {app: agent}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: web
        image: skerry.local/demo:1
        imagePullPolicy: IfNotPresent
        readinessProbe: {httpGet: {path: /healthz, port: 8080}, periodSeconds: 1}
)");
  const std::vector<std::string> rolled = {"rollout", "status", "daemonset/agent", "--timeout=120s"};
  c.must(rolled);
  auto image = [&] {
    return c.jsonpath("pods", "{.items[?(@.metadata.labels.app==\"agent\")].spec.containers[0].image}");
  };
  CHECK(image() == "skerry.local/demo:1");
  c.must({"set", "image", "daemonset/agent", "web=skerry.local/demo:2"});
  c.must(rolled);
  CHECK(image() == "skerry.local/demo:2");
  const std::string history = c.must({"rollout", "history", "daemonset/agent"});
  CHECK_MESSAGE(history.find("\n2 ") != std::string::npos, history);
  c.must({"rollout", "undo", "daemonset/agent"});
  c.must(rolled);
  CHECK(image() == "skerry.local/demo:1");
  c.must({"taint", "node", c.server.name(), "keep=off:NoExecute"});
  wait_for("its pod to go", [&] { return image().empty(); });
  wait_for("no pod to be desired",
           [&] { return c.jsonpath("daemonset/agent", "{.status.desiredNumberScheduled}") == "0"; });
  c.must({"taint", "node", c.server.name(), "keep-"});
  wait_for("another pod", [&] { return c.jsonpath("daemonset/agent", "{.status.numberReady}") == "1"; });
  c.must({"delete", "daemonset", "agent"});
}

TEST_CASE("a broken image stalls the update while the old pods serve, and rollback mends it") {
  if (!can_run_nodes()) return;
  Cluster& c = shared_cluster();
  c.apply(deployment("broken", "skerry.local/demo:1", 2));
  c.wait_deployment("broken");
  std::string ip = service_ip(c, "broken");
  // Only now: a busy machine may take longer to start the first pods.
  c.must({"patch", "deployment", "broken", "-p", "{\"spec\":{\"progressDeadlineSeconds\":3}}"});
  c.must({"set", "image", "deployment/broken", "web=127.0.0.1:1/no/such:image"});
  wait_for("the pull to fail", [&] {
    std::string reasons = c.jsonpath("pods", "{.items[*].status.containerStatuses[*].state.waiting.reason}");
    return reasons.find("ErrImagePull") != std::string::npos || reasons.find("ImagePullBackOff") != std::string::npos;
  });
  wait_for("ProgressDeadlineExceeded", [&] {
    return c.jsonpath("deployment/broken", "{.status.conditions[?(@.type==\"Progressing\")].reason}") ==
           "ProgressDeadlineExceeded";
  });
  CHECK(c.jsonpath("deployment/broken", "{.status.availableReplicas}") == "2");
  CHECK(fetch(c, ip).code == 0);
  c.must({"patch", "deployment", "broken", "-p", "{\"spec\":{\"progressDeadlineSeconds\":600}}"});
  c.must({"rollout", "undo", "deployment/broken"});
  c.wait_deployment("broken");
  c.must({"delete", "deployment,service", "broken"});
}

TEST_CASE("a container that keeps failing is restarted with back-off") {
  if (!can_run_nodes()) return;
  Cluster& c = shared_cluster();
  c.apply(R"(apiVersion: v1
kind: Pod
metadata: {name: crash}
spec:
  terminationGracePeriodSeconds: 0
  containers:
  - {name: c, image: "skerry.local/busybox:1", command: [sh, -c, "echo going down; exit 3"]}
)");
  wait_for("CrashLoopBackOff", [&] {
    return c.jsonpath("pod/crash", "{.status.containerStatuses[0].state.waiting.reason}") == "CrashLoopBackOff";
  });
  CHECK(c.jsonpath("pod/crash", "{.status.containerStatuses[0].lastState.terminated.exitCode}") == "3");
  wait_for("the BackOff event", [&] { return c.must({"get", "events"}).find("BackOff") != std::string::npos; });
  CHECK(c.must({"logs", "crash", "-p"}).find("going down") != std::string::npos);
  c.must({"delete", "pod", "crash"});
}

TEST_CASE("probes: readiness gates traffic, liveness restarts, startup holds both back") {
  if (!can_run_nodes()) return;
  Cluster& c = shared_cluster();
  c.apply(R"(apiVersion: v1
kind: Pod
metadata: {name: probed}
spec:
  terminationGracePeriodSeconds: 0
  containers:
  - name: ready
    image: skerry.local/busybox:1
    command: [sleep, "1000"]
    readinessProbe: {exec: {command: [cat, /tmp/ready]}, periodSeconds: 1}
  - name: live
    image: skerry.local/busybox:1
    command: [sh, -c, "touch /tmp/live; sleep 1000"]
    startupProbe: {exec: {command: [cat, /tmp/live]}, periodSeconds: 1, failureThreshold: 30}
    livenessProbe: {exec: {command: [cat, /tmp/live]}, periodSeconds: 1, failureThreshold: 1, timeoutSeconds: 60}  # slow is not dead
)");
  wait_for("both running", [&] { return c.jsonpath("pod/probed", "{.status.phase}") == "Running"; });
  CHECK(c.jsonpath("pod/probed", "{.status.conditions[?(@.type==\"Ready\")].status}") == "False");
  c.must({"exec", "probed", "-c", "ready", "--", "touch", "/tmp/ready"});
  c.wait_ready("probed");
  c.must({"exec", "probed", "-c", "live", "--", "rm", "/tmp/live"});
  wait_for("a restart", [&] {
    return c.jsonpath("pod/probed", "{.status.containerStatuses[?(@.name==\"live\")].restartCount}") == "1";
  });
  CHECK(c.jsonpath("pod/probed", "{.status.containerStatuses[?(@.name==\"ready\")].restartCount}") == "0");
  c.must({"delete", "pod", "probed"});
}

TEST_CASE("a job finishes, one that fails too often fails, and a cron job's run is one") {
  if (!can_run_nodes()) return;
  Cluster& c = shared_cluster();
  auto job = [](const std::string& name, const std::string& spec, const std::string& script) {
    return "apiVersion: batch/v1\nkind: Job\nmetadata: {name: " + name + "}\nspec:\n" + spec +
           "  template:\n    spec:\n      restartPolicy: Never\n      containers:\n"
           "      - {name: c, image: skerry.local/busybox:1, imagePullPolicy: IfNotPresent, command: [sh, -c, '" +
           script + "']}\n";
  };
  c.apply(job("count", "  completions: 3\n  parallelism: 2\n  completionMode: Indexed\n",
              "echo index $JOB_COMPLETION_INDEX on $(hostname)"));
  c.must({"wait", "--for=condition=Complete", "job/count", "--timeout=90s"});
  CHECK(c.jsonpath("job/count", "{.status.succeeded} {.status.completedIndexes}") == "3 0-2");
  const std::string logs = c.must({"logs", "-l", "job-name=count"});
  CHECK_MESSAGE(logs.find("index 2 on count-2") != std::string::npos, logs);

  c.apply(job("never", "  backoffLimit: 1\n", "exit 3"));
  c.must({"wait", "--for=condition=Failed", "job/never", "--timeout=90s"});
  CHECK(c.jsonpath("job/never", "{.status.conditions[?(@.type==\"Failed\")].reason}") == "BackoffLimitExceeded");

  c.must({"create", "cronjob", "nightly", "--image=skerry.local/busybox:1", "--schedule=0 3 * * *", "--", "true"});
  c.must({"create", "job", "now", "--from=cronjob/nightly"});
  c.must({"wait", "--for=condition=Complete", "job/now", "--timeout=90s"});
  c.must({"delete", "job,cronjob", "--all"});
  wait_for("their pods to go", [&] { return c.jsonpath("pods", "{.items[?(@.metadata.labels.job-name)]}").empty(); });
}

TEST_CASE("a stateful set's pods come one after the other, keep their names, and go from the last") {
  if (!can_run_nodes()) return;
  Cluster& c = shared_cluster();
  c.apply(R"(apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db
  replicas: 3
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: web
        image: skerry.local/demo:1
        imagePullPolicy: IfNotPresent
        readinessProbe: {httpGet: {path: /healthz, port: 8080}, periodSeconds: 1}
)");
  const std::vector<std::string> rolled = {"rollout", "status", "statefulset/db", "--timeout=120s"};
  c.must(rolled);
  auto names = [&] { return c.jsonpath("pods", "{.items[?(@.metadata.labels.app==\"db\")].metadata.name}"); };
  CHECK(names() == "db-0 db-1 db-2");
  const std::string first = c.jsonpath("pod/db-1", "{.metadata.uid}");
  c.must({"delete", "pod", "db-1"});
  wait_for("db-1 to be another one, and ready", [&] {
    const std::string now = c.jsonpath("pods", "{.items[?(@.metadata.name==\"db-1\")].metadata.uid}");
    return !now.empty() && now != first && c.jsonpath("statefulset/db", "{.status.readyReplicas}") == "3";
  });
  c.must({"set", "image", "statefulset/db", "web=skerry.local/demo:2"});
  c.must(rolled);
  CHECK(c.jsonpath("pod/db-0", "{.spec.containers[0].image}") == "skerry.local/demo:2");
  c.must({"scale", "statefulset/db", "--replicas=1"});
  wait_for("the last to go", [&] { return names() == "db-0"; });
  c.must({"delete", "statefulset", "db"});
  wait_for("the first to go", [&] { return names().empty(); });
}
