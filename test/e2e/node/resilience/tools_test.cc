// What the commands of a node answer when its server, or skerry itself, is gone.
#include <doctest/doctest.h>

#include <filesystem>

#include "harness/cluster.h"

using namespace skerry;
using namespace skerry::test;

namespace {

const char* kLonely = R"(apiVersion: v1
kind: ConfigMap
metadata: {name: tune}
data: {song: shanty}
---
apiVersion: v1
kind: Pod
metadata: {name: lonely, labels: {app: lonely}}
spec:
  nodeName: edge
  terminationGracePeriodSeconds: 0
  containers:
  - name: web
    image: skerry.local/demo:1
    envFrom: [{configMapRef: {name: tune}}]
)";

// `skerry COMMAND FLAGS... WORDS...`, where the node's folders are.
Output tool_of(const Machine& m, const std::string& command, std::vector<std::string> words,
               const std::string& input = "") {
  std::vector<std::string> argv{test::skerry(), command,          "--data-dir", m.data_dir(),
                                "--run-dir",    m.dir() + "/run", "--instance", m.instance()};
  argv.insert(argv.end(), words.begin(), words.end());
  RunOptions options;
  options.input = input;
  return m.run(argv, options);
}

// kubectl as root has it on a node: no kubeconfig.
Output local_kubectl(const Machine& m, std::vector<std::string> words) {
  std::vector<std::string> argv{"env",
                                "-u",
                                "KUBECONFIG",
                                "HOME=" + m.dir() + "/home",
                                "SKERRY_RUN_DIR=" + m.dir() + "/run",
                                "SKERRY_CONFIG_FILE=/dev/null",
                                test::skerry(),
                                "kubectl"};
  argv.insert(argv.end(), words.begin(), words.end());
  return m.run(argv);
}

bool has(const std::string& text, const std::string& part) { return text.find(part) != std::string::npos; }

}  // namespace

TEST_CASE("a node that is cut off answers itself, and so does one on which skerry was killed") {
  if (!can_run_nodes()) return;
  if (std::filesystem::exists("/etc/skerry/skerry.yaml")) {
    MESSAGE("skipped: this machine has a kubeconfig of Skerry, which kubectl would use");
    return;
  }
  Cluster c;
  Machine edge(c.lan, "edge");
  edge.start_agent("https://" + c.server.ip() + ":6443", c.token());
  c.wait_node("edge");
  c.apply(kLonely);
  c.wait_ready("lonely");

  // Every packet from and to the outside is lost.
  REQUIRE(edge.run({"nft",
                    "add table inet cut; add chain inet cut in { type filter hook input priority -300; }; add rule "
                    "inet cut in iifname eth0 drop;"
                    "add chain inet cut out { type filter hook output priority -300; }; add rule inet cut out oifname "
                    "eth0 drop"})
              .code == 0);
  Output o;
  wait_for("the node to notice", [&] {
    return has((o = local_kubectl(edge, {"get", "pods", "-o", "wide"})).err,
               "the server cannot be reached, it last answered ");
  });
  CHECK_MESSAGE(has(o.out, "lonely"), (o.out + o.err));
  CHECK(has(o.out, "1/1     Running"));
  CHECK_MESSAGE(!has(o.err, "is not running"), o.err);
  CHECK(local_kubectl(edge, {"get", "configmap", "tune", "-o", "jsonpath={.data.song}"}).out == "shanty");
  CHECK(has(local_kubectl(edge, {"get", "pods,services,nodes", "-A", "-o", "name"}).out, "service/kubernetes"));
  o = local_kubectl(edge, {"exec", "lonely", "--", "sh", "-c", "echo $song; exit 7"});
  CHECK(o.code == 7);
  CHECK_MESSAGE(o.out == "shanty\n", (o.out + o.err));
  CHECK(local_kubectl(edge, {"logs", "lonely"}).code == 0);
  o = local_kubectl(edge, {"get", "secrets"});
  CHECK(o.code != 0);
  CHECK_MESSAGE(has(o.err, "has no secrets: only pods"), o.err);
  CHECK(has(local_kubectl(edge, {"delete", "service", "kubernetes"}).err, "changes need the server"));
  o = tool_of(edge, "ready", {});
  CHECK(o.code == 1);
  CHECK_MESSAGE(has(o.err, "runs its pods by itself: the server cannot be reached"), o.err);

  edge.kill_hard();
  CHECK(has(local_kubectl(edge, {"get", "pods"}).err, "skerry does not run on this node"));
  o = tool_of(edge, "ps", {});
  CHECK(o.code == 0);
  CHECK_MESSAGE(has(o.out, "lonely   web"), o.out);
  CHECK(has(o.out, "Running"));
  CHECK(has(o.err, "skerry is not running on this host"));
  const Json listed = Json::parse(tool_of(edge, "ps", {"-o", "json"}).out);
  CHECK(listed["containers"][0]["pod"] == "lonely");
  CHECK(tool_of(edge, "exec", {"-i", "lonely", "sh", "-c", "cat; echo $song >&2; exit 3"}, std::string(300000, 'x'))
            .out.size() == 300000);
  o = tool_of(edge, "exec", {"lonely", "--", "sh", "-c", "echo $song >&2; exit 3"});
  CHECK(o.code == 3);
  CHECK(o.err == "shanty\n");
  // What the container's process writes stands in its log, without skerry, too.
  CHECK(tool_of(edge, "exec", {"lonely", "sh", "-c", "echo ahoy >/proc/1/fd/1"}).code == 0);
  wait_for("the log", [&] { return has(tool_of(edge, "logs", {"--tail", "1", "default/lonely"}).out, "ahoy\n"); });
  CHECK(has(tool_of(edge, "logs", {"nobody"}).err, "no pod and no container \"nobody\""));
}
