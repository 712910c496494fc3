// Links that drop packets without a word: nodes come back as soon as the link does, and nothing that runs is evicted.
#include <doctest/doctest.h>
#include <signal.h>

#include <chrono>
#include <filesystem>
#include <sstream>

#include "harness/cluster.h"

using namespace skerry;
using namespace skerry::test;

namespace {

const std::vector<std::string> kServer = {"--node-monitor-grace-period=3s", "--node-status-update-frequency=500ms"},
                               kAgent = {"--node-status-update-frequency=500ms"};
// Far longer than it takes (about a second), far shorter than what repairs itself by time alone (minutes).
constexpr auto kSoon = std::chrono::seconds(15);

// Where the server shall find out that it is alone, all its nodes must have been heard a moment ago, on a busy machine
// too.
const std::vector<std::string> kPatientServer = {"--node-monitor-grace-period=6s",
                                                 "--node-status-update-frequency=500ms"};

std::string url(Cluster& c) { return "https://" + c.server.ip() + ":6443"; }

// With its own Service. It tolerates an unreachable node for `patience` seconds.
std::string served_pod(const std::string& name, const std::string& node, int patience) {
  return R"(apiVersion: v1
kind: Pod
metadata: {name: )" +
         name + ", labels: {app: " + name + R"(}}
spec:
  nodeName: )" +
         node + R"(
  terminationGracePeriodSeconds: 0
  tolerations:
  - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: )" +
         std::to_string(patience) + R"(}
  - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 300}
  containers: [{name: web, image: "skerry.local/demo:1"}]
---
apiVersion: v1
kind: Service
metadata: {name: )" +
         name + R"(}
spec: {selector: {app: )" +
         name + R"(}, ports: [{port: 80, targetPort: 8080}]}
---
)";
}

std::string ready(Cluster& c, const std::string& node) {
  return c.jsonpath("node/" + node, "{.status.conditions[?(@.type==\"Ready\")].status}");
}
std::string served(Cluster& c, const std::string& name) {
  return c.jsonpath("endpoints/" + name, "{.subsets[*].addresses[*].targetRef.name}");
}
std::string taints(Cluster& c, const std::string& node) {
  return c.jsonpath("node/" + node, "{.spec.taints[*].effect}");
}

}  // namespace

TEST_CASE("outage: a node is ready again as soon as the link is back, also after a reboot, and its pods are served") {
  if (!can_run_nodes()) return;
  Cluster c(kServer);
  Machine agent(c.lan, "node-2");
  const std::string token = c.token();
  agent.start_agent(url(c), token, kAgent);
  c.wait_node("node-2");
  c.apply(served_pod("web", "node-2", 300));
  c.wait_ready("web");
  wait_for("the Service to lead to the pod", [&] { return served(c, "web") == "web"; });
  const std::string uid = c.jsonpath("pod/web", "{.metadata.uid}");

  for (auto what : {Lan::Drop::kAll, Lan::Drop::kFromIt, Lan::Drop::kToIt}) {
    CAPTURE(static_cast<int>(what));
    c.lan.cut(agent.ip(), what);
    wait_for("the node to be given up", [&] { return ready(c, "node-2") == "Unknown" && served(c, "web").empty(); });
    if (what == Lan::Drop::kAll) {
      agent.power_cut();
      const size_t before = read_file(agent.log_path()).size();
      agent.start_agent(url(c), token, kAgent);
      wait_for("the pod network to be there without the server",
               [&] { return read_file(agent.log_path()).find(" is up", before) != std::string::npos; });
    }
    c.lan.mend();
    const auto begin = std::chrono::steady_clock::now();
    wait_for(
        "the node to be ready again", [&] { return ready(c, "node-2") == "True"; }, kSoon);
    wait_for(
        "the pod to be served again", [&] { return served(c, "web") == "web"; }, kSoon);
    MESSAGE("back after "
            << std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - begin).count()
            << " ms");
    CHECK(c.jsonpath("pod/web", "{.metadata.uid}{.metadata.deletionTimestamp}") == uid);
    wait_for(
        "the taints to go", [&] { return taints(c, "node-2").empty(); }, kSoon);
  }

  // Somebody deletes the Node while the machine lives.
  c.must({"delete", "node", "node-2"});
  wait_for(
      "the node to register again", [&] { return ready(c, "node-2") == "True"; }, kSoon);
  CHECK(c.jsonpath("pod/web", "{.metadata.uid}{.metadata.deletionTimestamp}") == uid);
}

TEST_CASE("outage: a server that is cut off from all other nodes evicts nothing") {
  if (!can_run_nodes()) return;
  Cluster c(kPatientServer);
  Machine two(c.lan, "node-2"), three(c.lan, "node-3");
  const std::string token = c.token();
  two.start_agent(url(c), token, kAgent);
  three.start_agent(url(c), token, kAgent);
  c.wait_node("node-2");
  c.wait_node("node-3");
  c.apply(served_pod("two", "node-2", 0) + served_pod("three", "node-3", 0));  // gone at once if their node is blamed
  c.wait_ready("two");
  c.wait_ready("three");
  const auto pods = [&] {
    return c.jsonpath("pods", "{.items[*].metadata.uid}{.items[*].metadata.deletionTimestamp}");
  };
  const std::string before = pods();

  c.lan.cut(c.server.ip());
  wait_for("both nodes to be given up",
           [&] { return ready(c, "node-2") == "Unknown" && ready(c, "node-3") == "Unknown"; });
  wait_for("both to take no new pods",
           [&] { return taints(c, "node-2") == "NoSchedule" && taints(c, "node-3") == "NoSchedule"; });
  c.lan.mend();
  wait_for(
      "both nodes to be ready again", [&] { return ready(c, "node-2") == "True" && ready(c, "node-3") == "True"; },
      kSoon);
  CHECK(pods() == before);

  // One alone is to blame.
  c.lan.cut(three.ip());
  wait_for("its pod to be evicted", [&] { return c.get("pod", "three").is_null(); });
  CHECK(c.jsonpath("pod/two", "{.metadata.deletionTimestamp}").empty());
  c.lan.mend();
}

TEST_CASE("outage: an agent that waits for its first server ends when it is told to") {
  if (!can_run_nodes()) return;
  Lan lan;
  Machine server(lan, "node-1"), agent(lan, "node-2");
  lan.cut(server.ip());
  agent.start_agent("https://" + server.ip() + ":6443", "K10" + std::string(64, '0') + "::server:secret", kAgent);
  wait_for("the agent to ask", [&] {
    return agent.run({"ss", "-Htn", "state", "syn-sent"}).out.find(":6443") != std::string::npos;
  });
  agent.process().signal(SIGTERM);
  CHECK(agent.process().wait(std::chrono::seconds(5)) == 0);
}

TEST_CASE("outage: an agent whose server has fallen silent ends when it is told to") {
  if (!can_run_nodes()) return;
  Cluster c(kServer);
  Machine agent(c.lan, "node-2");
  agent.start_agent(url(c), c.token(), kAgent);
  c.wait_node("node-2");
  c.lan.cut(agent.ip());
  wait_for("the agent to ask in vain", [&] {
    std::istringstream sockets(agent.run({"ss", "-Htn", "state", "established", "dport", "=", ":6443"}).out);
    std::string rest;
    for (long received, unanswered; sockets >> received >> unanswered; std::getline(sockets, rest))
      if (unanswered > 0) return true;
    return false;
  });
  agent.process().signal(SIGTERM);
  CHECK(agent.process().wait(std::chrono::seconds(3)) == 0);
  c.lan.mend();
}

TEST_CASE("outage: a power cut without a link takes nothing from the pods that is on the disk, and they find names") {
  if (!can_run_nodes()) return;
  Cluster c(kServer);
  Machine agent(c.lan, "node-2");
  const std::string token = c.token();
  agent.start_agent(url(c), token, kAgent);
  c.wait_node("node-2");
  const std::string marker = std::to_string(2000000 + getpid());
  // No registry has this image, and "Always" would ask one. What needs its neighbours' names ends without them.
  const auto pod = [&](const std::string& name, const std::string& command) {
    return "apiVersion: v1\nkind: Pod\nmetadata: {name: " + name +
           "}\nspec: {nodeName: node-2, terminationGracePeriodSeconds: 10, containers: [{name: c, image: "
           "'skerry.local/busybox:1', imagePullPolicy: Always, command: [sh, -c, '" +
           command + "']}]}\n---\n";
  };
  c.apply(pod("ended", "exec sleep 1" + marker) +
          pod("web", "nslookup kubernetes.default.svc.cluster.local && exec sleep 2" + marker));
  c.wait_ready("ended");
  c.wait_ready("web");
  CHECK(c.must({"get", "events"}).find("RegistryUnreachable") != std::string::npos);

  // The server does not hear any more that the deleted pod has ended.
  c.must({"delete", "pod", "ended", "--wait=false"});
  wait_for("the node to end it", [&] { return c.must({"get", "events"}).find("Killing") != std::string::npos; });
  c.lan.cut(agent.ip());
  const auto runs = [&](const std::string& argument) { return run({"pgrep", "-xf", "sleep " + argument}).code == 0; };
  wait_for("it to end", [&] { return !runs("1" + marker); });
  const std::string logs = agent.dir() + "/log/pods/default_web_" + c.jsonpath("pod/web", "{.metadata.uid}") + "/c/";
  for (int boot = 1; boot <= 2; ++boot) {
    agent.power_cut();
    REQUIRE_FALSE(runs("2" + marker));
    agent.start_agent(url(c), token, kAgent);
    wait_for("the other one to run again", [&] { return runs("2" + marker); });
    // At the first try.
    CHECK_FALSE(std::filesystem::exists(logs + std::to_string(boot + 1) + ".log"));
  }
  c.lan.mend();
  wait_for("the server to hear of the end", [&] { return c.get("pod", "ended").is_null(); });
  wait_for("the node to be ready again", [&] { return ready(c, "node-2") == "True"; });
  CHECK(runs("2" + marker));
}
