// Admission webhooks as their users have them: outside of the cluster by a URL, and in a pod behind a Service.
#include <doctest/doctest.h>
#include <fcntl.h>
#include <sched.h>
#include <unistd.h>

#include <atomic>
#include <thread>

#include "harness/cluster.h"
#include "lib/base/strings.h"
#include "lib/http/server.h"
#include "lib/http/test_certificates.h"

using namespace skerry;
using namespace skerry::test;

namespace {

// Adds a field to ConfigMaps, refuses what is called "bad" and attaching to pods, and sleeps where it is asked to. It
// serves in the network that the machines have in common.
class Webhook {
 public:
  explicit Webhook(const Lan& lan)
      : server_(options(lan), [this](const http::Request& r, http::ResponseWriter& w) { answer(r, w); }) {
    std::thread([&] {
      const int netns = open(("/run/netns/" + lan.netns()).c_str(), O_RDONLY | O_CLOEXEC);
      REQUIRE(netns >= 0);
      REQUIRE(setns(netns, CLONE_NEWNET) == 0);
      close(netns);
      REQUIRE(server_.start());
    }).join();
  }
  std::string port() const { return std::to_string(server_.port()); }
  std::string ca_bundle() const { return base64_encode(ca_.cert_pem); }
  int asked() const { return asked_; }

 private:
  http::ServerOptions options(const Lan& lan) const {
    http::ServerOptions o;
    o.address = lan.address();
    o.tls = http::ServerTls{own_.cert_pem, own_.key_pem, ""};
    return o;
  }
  void answer(const http::Request& request, http::ResponseWriter& writer) {
    ++asked_;
    if (request.path == "/never") return writer.send(503, "text/plain", std::string("closed"));
    const Json review = Json::parse(request.body), &asked = review["request"];
    Json response = {{"uid", asked["uid"]}, {"allowed", true}};
    if (json::str(asked, "name") == "bad" || json::str(asked, "operation") == "CONNECT") {
      response["allowed"] = false;
      response["status"] = {{"message", "this is not wanted"}, {"code", 403}, {"reason", "Forbidden"}};
    } else if (request.path == "/mutate") {
      const Json patch = Json::array({{{"op", "add"}, {"path", "/data/added"}, {"value", "yes"}}});
      response["patchType"] = "JSONPatch";
      response["patch"] = base64_encode(patch.dump());
      response["warnings"] = Json::array({"something was added"});
    }
    writer.send(200, "application/json",
                Json{{"apiVersion", review["apiVersion"]}, {"kind", "AdmissionReview"}, {"response", response}}.dump());
  }

  const http::TestCertificate ca_ = http::make_test_ca("webhooks"),
                              own_ = http::make_test_certificate(ca_, "hook", {}, {"hook.default.svc", "10.99.0.1"});
  std::atomic<int> asked_{0};
  http::Server server_;
};

// `where`: "url: ..." or "service: {...}".
std::string configuration(const std::string& kind, const std::string& where, const std::string& ca_bundle,
                          const std::string& more = "") {
  return "apiVersion: admissionregistration.k8s.io/v1\nkind: " + kind +
         "WebhookConfiguration\nmetadata: {name: tried}\nwebhooks:\n- name: tried.example.com\n  clientConfig: {" +
         where + ", caBundle: " + ca_bundle +
         "}\n  sideEffects: None\n  admissionReviewVersions: [v1]\n"
         "  matchConditions: [{name: spared, expression: \"!object.metadata.name.startsWith('kube-')\"}]\n"
         "  rules:\n  - {operations: [CREATE, UPDATE], apiGroups: [\"\"], apiVersions: [v1], resources: "
         "[configmaps]}\n" +
         more;
}

const char* const kConfigurations = "mutatingwebhookconfigurations,validatingwebhookconfigurations";

}  // namespace

TEST_CASE("a webhook outside of the cluster: it changes, refuses, warns, and fails closed or open") {
  if (!can_run_nodes()) return;
  Cluster& c = shared_cluster();
  Webhook hook(c.lan);
  const std::string base = "url: \"https://" + c.lan.address() + ":" + hook.port();
  c.apply(configuration("Mutating", base + "/mutate\"", hook.ca_bundle()));
  Output made = c.kubectl({"create", "configmap", "good", "--from-literal=own=1"});
  CHECK(made.err == "Warning: something was added\n");
  CHECK(c.get("configmap", "good")["data"] == Json{{"own", "1"}, {"added", "yes"}});
  CHECK(c.kubectl({"create", "configmap", "bad", "--from-literal=own=1"}).err ==
        "error: failed to create configmap: admission webhook \"tried.example.com\" denied the request: this is not "
        "wanted\n");
  c.must({"delete", kConfigurations, "--all"});

  c.apply(configuration("Validating", base + "/never\"", hook.ca_bundle()));
  CHECK(c.kubectl({"create", "configmap", "closed"}).err ==
        "error: failed to create configmap: Internal error occurred: failed calling webhook \"tried.example.com\": "
        "failed "
        "to call webhook: the server is currently unable to handle the request\n");
  c.must({"create", "configmap", "kube-spared"});
  c.apply(configuration("Validating", base + "/never\"", hook.ca_bundle(), "  failurePolicy: Ignore\n"));
  c.must({"create", "configmap", "closed"});
  // A configuration is never kept from being mended.
  c.apply(configuration("Validating", base + "/never\"", hook.ca_bundle(),
                        "  - {operations: [\"*\"], apiGroups: [\"*\"], apiVersions: [\"*\"], resources: [\"*/*\"]}\n"));
  c.must({"delete", kConfigurations, "--all"});
  c.must({"delete", "configmap", "good", "closed", "kube-spared"});
}

TEST_CASE("a webhook in a pod behind a Service; it hears of connections, too") {
  if (!can_run_nodes()) return;
  Cluster& c = shared_cluster();
  Webhook hook(c.lan);
  // What the pod gets it passes on, as there is no image with a server that speaks TLS.
  c.apply(R"(apiVersion: v1
kind: Pod
metadata: {name: hook, labels: {app: hook}}
spec:
  terminationGracePeriodSeconds: 0
  containers:
  - name: c
    image: "skerry.local/busybox:1"
    imagePullPolicy: IfNotPresent
    command: [nc, -ll, -p, "8443", -e, nc, )" +
          c.lan.address() + ", \"" + hook.port() + R"("]
    stdin: true
---
apiVersion: v1
kind: Service
metadata: {name: hook}
spec:
  selector: {app: hook}
  ports: [{port: 443, targetPort: 8443}]
)");
  c.wait_ready("hook");
  wait_for("an endpoint", [&] {
    return !c.jsonpath("endpointslices",
                       "{.items[?(@.metadata.labels.kubernetes\\.io/service-name==\"hook\")]."
                       "endpoints[0].addresses[0]}")
                .empty();
  });
  const std::string where = "service: {name: hook, namespace: default, path: /mutate}";
  c.apply(configuration("Mutating", where, hook.ca_bundle()));
  Output made = c.kubectl({"create", "configmap", "through", "--from-literal=own=1"});
  CHECK_MESSAGE(made.code == 0, made.err);
  CHECK(c.get("configmap", "through")["data"] == Json{{"own", "1"}, {"added", "yes"}});

  std::string attaching = configuration("Validating", where, hook.ca_bundle());
  attaching = attaching.substr(0, attaching.find("  matchConditions:")) +
              "  rules: [{operations: [CONNECT], apiGroups: [\"\"], apiVersions: [v1], resources: [pods/attach]}]\n";
  c.apply(attaching);
  const Output attached = c.kubectl({"attach", "hook"});
  CHECK(attached.code != 0);
  CHECK_MESSAGE(attached.err.find("admission webhook \"tried.example.com\" denied the request: this is not wanted") !=
                    std::string::npos,
                attached.err);
  c.must({"delete", kConfigurations, "--all"});
  c.must({"delete", "service", "hook"});
  c.must({"delete", "pod", "hook"});
  c.must({"delete", "configmap", "through"});
}
