// Server-side apply and managedFields, as kubectl, Helm and Flux use them.
#include <doctest/doctest.h>

#include "harness/cluster.h"

using namespace skerry;
using namespace skerry::test;

namespace {

struct Appliers {
  Lan lan;
  Machine server{lan, "node-1"};
  Appliers() {
    server.start_server({"--disable-agent"});
    wait_for("/readyz", [&] {
      REQUIRE_MESSAGE(server.running(), read_file(server.log_path()));
      return kubectl({"get", "--raw", "/readyz"}).out == "ok";
    });
  }
  Output run(const std::string& client, std::vector<std::string> args, const std::string& input) {
    args.insert(args.begin(), client);
    RunOptions o;
    o.input = input;
    o.env["KUBECONFIG"] = server.kubeconfig();
    o.env["HOME"] = server.dir();
    return server.run(args, o);
  }
  Output kubectl(std::vector<std::string> args, const std::string& input = "") {
    return run(tool("kubectl-1.36"), std::move(args), input);
  }
  // Skerry's own client.
  Output own(std::vector<std::string> args, const std::string& input = "") {
    args.insert(args.begin(), "kubectl");
    return run(skerry::test::skerry(), std::move(args), input);
  }
  Output apply(const std::string& manifest, std::vector<std::string> more = {}) {
    more.insert(more.begin(), {"apply", "--server-side", "-f", "-"});
    return kubectl(more, manifest);
  }
  std::string get(const std::string& what, const std::string& path) {
    return kubectl({"get", what, "-o", "jsonpath=" + path}).out;
  }
};

Appliers& appliers() {
  static Appliers a;
  return a;
}

std::string config_map(const std::string& name, const std::string& data) {
  return R"({"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":")" + name + R"("},"data":)" + data + "}";
}

const char* kWeb = R"(
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, labels: {app: web}}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - {name: main, image: busybox, env: [{name: A, value: "1"}, {name: B, value: "2"}]}
      - {name: side, image: busybox}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports: [{port: 80, name: http}, {port: 81, name: more}]
)";

}  // namespace

TEST_CASE("kubectl apply --server-side: creates, conflicts, forces, and prunes what is left out") {
  if (!can_run_nodes()) return;
  Appliers& a = appliers();
  CHECK(a.apply(config_map("x", R"({"a":"1","b":"2"})")).out == "configmap/x serverside-applied\n");
  CHECK(a.apply(config_map("x", R"({"a":"1"})")).code == 0);
  CHECK(a.get("cm/x", "{.data}") == R"({"a":"1"})");
  Output refused = a.apply(config_map("x", R"({"a":"2"})"), {"--field-manager=other"});
  CHECK(refused.code == 1);
  CHECK_MESSAGE(refused.err.find("error: Apply failed with 1 conflict: conflict with \"kubectl\": .data.a\n"
                                 "Please review the fields above--they currently have other managers.") == 0,
                refused.err);
  CHECK(a.apply(config_map("x", R"({"a":"2"})"), {"--field-manager=other", "--force-conflicts"}).code == 0);
  CHECK(a.get("cm/x", "{.data.a}") == "2");
  CHECK(a.get("cm/x", "{.metadata.managedFields[*].manager}") == "other");
  CHECK(a.apply(config_map("x", R"({"a":"3"})"), {"--field-manager=other", "--dry-run=server"}).out ==
        "configmap/x serverside-applied (server dry run)\n");
  CHECK(a.get("cm/x", "{.data.a}") == "2");
  Output wrong = a.apply(config_map("x", R"({"a":"3"})").insert(1, R"("foo":1,)"));
  CHECK_MESSAGE(wrong.err.find("field not declared in schema") != std::string::npos, wrong.err);
}

TEST_CASE("a release as Helm and Flux make it: upgraded, scaled by others, rolled back") {
  if (!can_run_nodes()) return;
  Appliers& a = appliers();
  CHECK(a.apply(kWeb, {"--field-manager=helm"}).code == 0);
  // Somebody else scales: from then on the number is his, and an upgrade that does not name it leaves it.
  CHECK(a.kubectl({"scale", "deployment/web", "--replicas=5"}).code == 0);
  std::string next = kWeb;
  next.erase(next.find("  replicas: 2\n"), std::string("  replicas: 2\n").size());
  next.erase(next.find(", {name: B, value: \"2\"}"), std::string(", {name: B, value: \"2\"}").size());
  next.erase(next.find("      - {name: side, image: busybox}\n"),
             std::string("      - {name: side, image: busybox}\n").size());
  next.replace(next.find(", {port: 81, name: more}"), std::string(", {port: 81, name: more}").size(), "");
  Output upgraded = a.apply(next, {"--field-manager=helm"});
  CHECK_MESSAGE(upgraded.code == 0, upgraded.err);
  CHECK(a.get("deploy/web", "{.spec.replicas}") == "5");
  CHECK(a.get("deploy/web", "{.spec.template.spec.containers[*].name}") == "main");
  CHECK(a.get("deploy/web", "{.spec.template.spec.containers[0].env[*].name}") == "A");
  CHECK(a.get("svc/web", "{.spec.ports[*].port}") == "80");
  CHECK(a.get("svc/web", "{.spec.clusterIP}") != "");
  Output back = a.apply(kWeb, {"--field-manager=helm"});
  CHECK(back.err.find("\" with subresource \"scale\" using apps/v1: .spec.replicas") != std::string::npos);
  CHECK(a.apply(kWeb, {"--field-manager=helm", "--force-conflicts"}).code == 0);
  CHECK(a.get("deploy/web", "{.spec.replicas}") == "2");
  CHECK(a.get("deploy/web", "{.spec.template.spec.containers[*].name}") == "main side");
  CHECK(a.kubectl({"delete", "deploy/web", "svc/web"}).code == 0);
}

TEST_CASE("kubectl goes from applying on its side to applying on the server's, and back") {
  if (!can_run_nodes()) return;
  Appliers& a = appliers();
  CHECK(a.kubectl({"apply", "-f", "-"}, config_map("moved", R"({"a":"1","b":"2"})")).code == 0);
  Output first = a.apply(config_map("moved", R"({"a":"2"})"));
  CHECK_MESSAGE(first.code == 0, first.err);
  CHECK(a.get("cm/moved", "{.data}") == R"({"a":"2"})");
  const std::string managers = a.get("cm/moved", "{.metadata.managedFields[*].manager}");  // by second, then by name
  CHECK((managers == "kubectl kubectl-last-applied" || managers == "kubectl-last-applied kubectl"));
  CHECK(a.kubectl({"apply", "-f", "-"}, config_map("moved", R"({"c":"3"})")).code == 0);
  CHECK(a.get("cm/moved", "{.data}") == R"({"c":"3"})");
}

TEST_CASE("managed fields are there for who asks, and Skerry's client applies like the stock one") {
  if (!can_run_nodes()) return;
  Appliers& a = appliers();
  CHECK(a.kubectl({"create", "configmap", "seen", "--from-literal=k=v"}).code == 0);
  CHECK(a.kubectl({"get", "cm/seen", "-o", "yaml"}).out.find("managedFields") == std::string::npos);
  CHECK(a.own({"get", "cm/seen", "-o", "yaml"}).out.find("managedFields") == std::string::npos);
  const std::string shown = a.kubectl({"get", "cm/seen", "-o", "yaml", "--show-managed-fields"}).out;
  CHECK_MESSAGE(shown.find("    manager: kubectl-create\n    operation: Update\n") != std::string::npos, shown);
  CHECK(a.own({"get", "cm/seen", "-o", "yaml", "--show-managed-fields"}).out == shown);
  CHECK(a.own({"apply", "--server-side", "-f", "-"}, config_map("ours", R"({"a":"1"})")).out ==
        "configmap/ours serverside-applied\n");
  CHECK(a.own({"apply", "--server-side", "--field-manager=x", "-f", "-"}, config_map("ours", R"({"a":"2"})")).code ==
        1);
  CHECK(a.own({"apply", "--server-side", "--field-manager=x", "--force-conflicts", "-f", "-"},
              config_map("ours", R"({"a":"2"})"))
            .code == 0);
  CHECK(a.get("cm/ours", "{.data.a}") == "2");
}

TEST_CASE("kubectl apply --prune --applyset against Skerry's server") {
  if (!can_run_nodes()) return;
  Appliers& a = appliers();
  const auto apply_set = [&](const std::string& manifest) {
    RunOptions o;
    o.input = manifest;
    o.env = {{"KUBECONFIG", a.server.kubeconfig()}, {"HOME", a.server.dir()}, {"KUBECTL_APPLYSET", "true"}};
    return a.server.run(
        {skerry::test::skerry(), "kubectl", "apply", "--prune", "--applyset=set", "-f", "-", "-n", "default"}, o);
  };
  Output both = apply_set(config_map("s1", R"({"a":"1"})") + "\n---\n" + config_map("s2", R"({"a":"1"})"));
  CHECK_MESSAGE(both.code == 0, both.err);
  Output one = apply_set(config_map("s1", R"({"a":"1"})"));
  CHECK_MESSAGE(one.out.find("configmap/s2 pruned") != std::string::npos, one.out << one.err);
  CHECK(a.kubectl({"get", "cm/s2"}).code == 1);
  CHECK(a.kubectl({"get", "cm/s1"}).code == 0);
}
