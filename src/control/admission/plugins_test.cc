#include "control/admission/plugins.h"

#include <doctest/doctest.h>

#include "kube/api/catalog.h"
#include "kube/auth/test_request.h"
#include "lib/base/strings.h"
#include "lib/json/yaml.h"

using namespace skerry;
using namespace skerry::admission;

namespace {

struct World {
  std::map<std::string, Json> objects;  // "resource/ns/name"
  std::vector<std::string> waited_for;

  Reader reader() {
    return {[this](const api::Gvr& gvr, const std::string& ns, const std::string& name) -> api::ObjectPtr {
              auto it = objects.find(gvr.resource + "/" + ns + "/" + name);
              return it == objects.end() ? nullptr : api::Object::from_json(it->second);
            },
            [this](const api::Gvr& gvr, const std::string&) {
              std::vector<api::ObjectPtr> out;
              for (const auto& [key, value] : objects)
                if (key.rfind(gvr.resource + "/", 0) == 0) out.push_back(api::Object::from_json(value));
              return out;
            },
            [this](const api::Gvr& gvr, const std::string& ns, const std::string& name, auto) {
              waited_for.push_back(name);
              return reader().find(gvr, ns, name);
            }};
  }
};

api::Request create(const api::Gvr& gvr, const std::string& ns) {
  api::Request r;
  r.verb = api::Verb::kCreate;
  r.gvr = gvr;
  r.ns = ns;
  return r;
}

Status run(Plugin& plugin, const api::Request& request, Json* object, const Json* existing = nullptr,
           api::Verb operation = api::Verb::kCreate) {
  static const api::Catalog catalog;
  Attempt attempt{request, *catalog.find(request.gvr), operation, object, existing, {}};
  if (object) TRY(plugin.mutate(attempt, *object));
  return plugin.validate(attempt);
}

Json pod() { return {{"metadata", {{"name", "p"}}}, {"spec", {{"containers", Json::array({Json{{"name", "c"}}})}}}}; }

}  // namespace

TEST_CASE("namespace lifecycle: only into namespaces that are there and stay") {
  World world;
  world.objects["namespaces//a"] = {{"metadata", {{"name", "a"}}}};
  world.objects["namespaces//b"] = {{"metadata", {{"name", "b"}, {"deletionTimestamp", "2026-01-01T00:00:00Z"}}}};
  auto plugin = make_namespace_lifecycle(world.reader());
  Json p = pod();
  CHECK(run(*plugin, create(api::kPods, "a"), &p));
  auto missing = run(*plugin, create(api::kPods, "x"), &p);
  REQUIRE(!missing);
  CHECK(missing.error().is(Reason::kNotFound));
  CHECK(missing.error().message == "namespaces \"x\" not found");
  auto ending = run(*plugin, create(api::kPods, "b"), &p);
  REQUIRE(!ending);
  CHECK(ending.error().message ==
        "pods \"p\" is forbidden: unable to create new content in namespace b because it is being terminated");
  CHECK(ending.error().details->causes.at(0).reason == "NamespaceTerminating");

  const auto after_webhooks = make_namespace_recheck(world.reader());
  CHECK(run(*after_webhooks, create(api::kPods, "a"), &p));
  CHECK_FALSE(run(*after_webhooks, create(api::kPods, "b"), &p));
}

TEST_CASE("service account: the token is mounted once, unless somebody says no") {
  World world;
  SeededRandom random(1);
  auto plugin = make_service_account(world.reader(), random);
  Json p = pod();
  CHECK(!run(*plugin, create(api::kPods, "a"), &p));
  CHECK(world.waited_for == std::vector<std::string>{"default"});
  api::Request from_within = create(api::kPods, "a");
  from_within.may_wait = false;
  CHECK(!run(*plugin, from_within, &p));
  CHECK(world.waited_for.size() == 1);
  world.objects["serviceaccounts/a/default"] = {{"metadata", {{"name", "default"}}},
                                                {"imagePullSecrets", Json::array({Json{{"name", "s"}}})}};
  p = pod();
  REQUIRE(run(*plugin, create(api::kPods, "a"), &p));
  CHECK(p["spec"]["volumes"].size() == 1);
  CHECK(p["spec"]["containers"][0]["volumeMounts"][0]["mountPath"] == "/var/run/secrets/kubernetes.io/serviceaccount");
  CHECK(p["spec"]["imagePullSecrets"][0]["name"] == "s");
  Json again = p;
  REQUIRE(run(*plugin, create(api::kPods, "a"), &again));
  CHECK(again == p);
  p = pod();
  p["spec"]["automountServiceAccountToken"] = false;
  REQUIRE(run(*plugin, create(api::kPods, "a"), &p));
  CHECK(!p["spec"].contains("volumes"));
}

TEST_CASE("service account: one that enforces mountable Secrets admits only those that it lists") {
  World world;
  SeededRandom random(1);
  auto plugin = make_service_account(world.reader(), random);
  Json& account = world.objects["serviceaccounts/a/default"] =
      Json::parse(R"({"metadata":{"name":"default"},"secrets":[{"name":"own"}],"imagePullSecrets":[{"name":"own"}]})");
  const auto admits = [&](const char* pointer, const char* secret, const char* subresource) {
    api::Request request = create(api::kPods, "a");
    request.subresource = subresource;
    Json p = pod();
    p["spec"]["serviceAccountName"] = "default";
    p[Json::json_pointer(pointer)] = secret;
    return run(*plugin, request, &p).has_value();
  };
  CHECK(admits("/spec/volumes/0/secret/secretName", "other", ""));
  account["metadata"]["annotations"]["kubernetes.io/enforce-mountable-secrets"] = "true";
  for (const auto& [pointer, subresource] :
       {std::pair{"/spec/volumes/0/secret/secretName", ""},
        {"/spec/imagePullSecrets/0/name", ""},
        {"/spec/containers/0/env/0/valueFrom/secretKeyRef/name", ""},
        {"/spec/initContainers/0/envFrom/0/secretRef/name", ""},
        {"/spec/ephemeralContainers/0/envFrom/0/secretRef/name", "ephemeralcontainers"}}) {
    CAPTURE(pointer);
    CHECK(admits(pointer, "own", subresource));
    CHECK_FALSE(admits(pointer, "other", subresource));
  }
}

TEST_CASE("priority: from the class, the default class, or zero; never by hand") {
  World world;
  auto plugin = make_priority(world.reader());
  Json p = pod();
  REQUIRE(run(*plugin, create(api::kPods, "a"), &p));
  CHECK(p["spec"]["priority"] == 0);
  world.objects["priorityclasses//high"] = {
      {"metadata", {{"name", "high"}}}, {"value", 7}, {"globalDefault", true}, {"preemptionPolicy", "Never"}};
  p = pod();
  REQUIRE(run(*plugin, create(api::kPods, "a"), &p));
  CHECK(p["spec"]["priorityClassName"] == "high");
  CHECK(p["spec"]["preemptionPolicy"] == "Never");
  p = pod();
  p["spec"]["priority"] = 9;
  CHECK(!run(*plugin, create(api::kPods, "a"), &p));
  p = pod();
  p["spec"]["priorityClassName"] = "none";
  CHECK(!run(*plugin, create(api::kPods, "a"), &p));
  Json second = {{"metadata", {{"name", "low"}}}};
  CHECK(run(*plugin, create(api::kPriorityClasses, ""), &second));
  second["globalDefault"] = true;
  CHECK(!run(*plugin, create(api::kPriorityClasses, ""), &second));
}

TEST_CASE("node restriction: a node writes about itself") {
  World world;
  world.objects["pods/a/mine"] = {{"metadata", {{"name", "mine"}, {"uid", "u"}}}, {"spec", {{"nodeName", "n1"}}}};
  world.objects["pods/a/other"] = {{"metadata", {{"name", "other"}, {"uid", "v"}}}, {"spec", {{"nodeName", "n2"}}}};
  auto plugin = make_node_restriction(world.reader());
  auto as_node = [](api::Request r) {
    r.user.name = "system:node:n1";
    r.user.groups = {"system:nodes"};
    return r;
  };
  auto request = as_node(create(api::kPods, "a"));
  Json p = pod();
  CHECK(!run(*plugin, request, &p));
  request.subresource = "status";
  request.name = "mine";
  CHECK(run(*plugin, request, &p, &p, api::Verb::kUpdate));
  request.name = "other";
  CHECK(!run(*plugin, request, &p, &p, api::Verb::kUpdate));
  world.objects["nodes//n1"] = {{"metadata", {{"name", "n1"}, {"uid", "n"}}}};
  Json owner = {{"apiVersion", "v1"}, {"kind", "Node"}, {"name", "n1"}, {"uid", "n"}, {"controller", true}};
  Json mirror = {{"metadata",
                  {{"name", "m"},
                   {"annotations", {{"kubernetes.io/config.mirror", "x"}}},
                   {"ownerReferences", Json::array({owner})}}},
                 {"spec", {{"nodeName", "n1"}, {"containers", Json::array({Json{{"name", "c"}}})}}}};
  request = as_node(create(api::kPods, "a"));
  CHECK(run(*plugin, request, &mirror));
  auto refused = [&](const char* where, Json value, const std::string& why) {
    Json greedy = mirror;
    greedy[Json::json_pointer(where)] = std::move(value);
    auto status = run(*plugin, request, &greedy);
    REQUIRE_MESSAGE(!status, where);
    CHECK_MESSAGE(status.error().message.find(why) != std::string::npos, status.error().message);
  };
  refused("/spec/nodeName", "n2", "spec.nodeName set to itself");
  refused("/metadata/ownerReferences", Json::array(), "owner reference set to itself");
  refused("/metadata/ownerReferences/0/uid", "other", "UID mismatch");
  refused("/spec/serviceAccountName", "sa", "reference a service account");
  refused("/spec/imagePullSecrets", Json::array({Json{{"name", "s"}}}), "reference secrets");
  refused("/spec/containers/0/envFrom", Json::array({Json{{"secretRef", {{"name", "s"}}}}}), "reference secrets");
  refused("/spec/containers/0/env",
          Json::array({Json{{"name", "A"}, {"valueFrom", {{"configMapKeyRef", {{"name", "s"}, {"key", "k"}}}}}}}),
          "reference configmaps");
  refused("/spec/volumes", Json::array({Json{{"name", "v"}, {"csi", {{"nodePublishSecretRef", {{"name", "s"}}}}}}}),
          "reference secrets");
  refused("/spec/volumes", Json::array({Json{{"name", "v"}, {"persistentVolumeClaim", {{"claimName", "s"}}}}}),
          "reference persistentvolumeclaims");

  auto node = as_node(create(api::kNodes, ""));
  Json n = {{"metadata", {{"name", "n1"}, {"labels", {{"kubernetes.io/hostname", "n1"}, {"a", "b"}}}}}};
  CHECK(run(*plugin, node, &n));
  n["metadata"]["labels"]["node-role.kubernetes.io/control-plane"] = "";
  CHECK(!run(*plugin, node, &n));
  n = {{"metadata", {{"name", "n2"}}}};
  CHECK(!run(*plugin, node, &n));
  n = {{"metadata", {{"name", "n1"}}}, {"spec", {{"podCIDR", "0.0.0.0/1"}}}};
  CHECK(!run(*plugin, node, &n));
  const Json given = n;
  CHECK(run(*plugin, node, &n, &given, api::Verb::kUpdate));
  Json owned = given;
  owned["metadata"]["ownerReferences"] = Json::array({owner});
  CHECK(run(*plugin, node, &owned, &owned, api::Verb::kUpdate));
  CHECK(!run(*plugin, node, &owned, &given, api::Verb::kUpdate));
  CHECK(!run(*plugin, node, &n, &owned, api::Verb::kUpdate));
  auto token = as_node(create(api::kServiceAccounts, "a"));
  token.name = "default";
  token.subresource = "token";
  Json body = {{"spec", {{"boundObjectRef", {{"kind", "Pod"}, {"apiVersion", "v1"}, {"name", "mine"}, {"uid", "u"}}}}}};
  CHECK(run(*plugin, token, &body));
  body["spec"]["boundObjectRef"]["name"] = "other";
  CHECK(!run(*plugin, token, &body));
}

TEST_CASE("node restriction: a node chooses neither its pods' addresses nor another machine's") {
  World world;
  const Json ready = Json::array({Json{{"type", "Ready"}, {"status", "True"}}}),
             gone = Json::array({Json{{"type", "Ready"}, {"status", "Unknown"}}});
  auto at = [](const char* ip) { return Json::array({Json{{"type", "InternalIP"}, {"address", ip}}}); };
  world.objects["nodes//live"] = {{"metadata", {{"name", "live"}}},
                                  {"status", {{"addresses", at("192.0.2.1")}, {"conditions", ready}}}};
  world.objects["nodes//live"]["status"]["addresses"].push_back(at("2001:db8::a")[0]);
  world.objects["nodes//gone"] = {{"metadata", {{"name", "gone"}}},
                                  {"status", {{"addresses", at("192.0.2.2")}, {"conditions", gone}}}};
  auto plugin = make_node_restriction(world.reader());
  auto request = create(api::kNodes, "");
  request.user.name = "system:node:n1";
  request.user.groups = {"system:nodes"};
  const Json bare = {{"metadata", {{"name", "n1"}}}};
  Json n = bare;
  n["spec"]["podCIDR"] = "128.0.0.0/1";
  CHECK(!run(*plugin, request, &n));
  n = bare;
  n["spec"]["podCIDRs"] = Json::array({"10.42.1.0/24"});
  CHECK(!run(*plugin, request, &n));
  CHECK(!run(*plugin, request, &n, &bare, api::Verb::kUpdate));
  const Json given = n;
  CHECK(run(*plugin, request, &n, &given, api::Verb::kUpdate));

  struct Case {
    const char* ip;
    bool taken;
  };
  for (auto& c : std::vector<Case>{{"192.0.2.9", true},
                                   {"192.0.2.2", true},
                                   {"192.0.2.1", false},
                                   {"2001:DB8:0::A", false},
                                   {"127.0.0.1", false},
                                   {"169.254.169.254", false},
                                   {"0.0.0.0", false},
                                   {"::1", false},
                                   {"x", false}}) {
    CAPTURE(c.ip);
    n = bare;
    n["status"]["addresses"] = at(c.ip);
    CHECK(run(*plugin, request, &n).has_value() == c.taken);
    CHECK(run(*plugin, request, &n, &bare, api::Verb::kUpdate).has_value() == c.taken);
    CHECK(run(*plugin, request, &n, &n, api::Verb::kUpdate));  // nothing new
  }
  for (int i = 0; i < 17; ++i) n["status"]["addresses"][i] = at(("192.0.2." + std::to_string(100 + i)).c_str())[0];
  CHECK(!run(*plugin, request, &n));
}

TEST_CASE("node restriction: sites share private addresses, and two nodes may swap any") {
  const auto node = [](const char* name, const char* internal, const char* external, const char* zone) {
    Json out = {{"metadata", {{"name", name}, {"labels", {{"topology.kubernetes.io/zone", zone}}}}}};
    out["status"]["conditions"] = Json::array({Json{{"type", "Ready"}, {"status", "True"}}});
    out["status"]["addresses"].push_back({{"type", "InternalIP"}, {"address", internal}});
    if (*external != 0) out["status"]["addresses"].push_back({{"type", "ExternalIP"}, {"address", external}});
    return out;
  };
  World world;
  world.objects["nodes//server"] = node("server", "192.168.1.2", "", "a");
  world.objects["nodes//server"]["metadata"]["labels"]["node-role.kubernetes.io/control-plane"] = "true";
  world.objects["nodes//shop"] = node("shop", "192.168.1.7", "10.9.0.7", "a");
  world.objects["nodes//one"] = node("one", "192.0.2.1", "", "a");
  world.objects["nodes//two"] = node("two", "192.0.2.2", "", "a");
  auto plugin = make_node_restriction(world.reader());
  const auto reports = [&](const char* name, const char* internal, const char* external, const char* zone) {
    auto request = create(api::kNodes, "");
    request.subresource = "status";
    request.user.name = std::string("system:node:") + name;
    request.user.groups = {"system:nodes"};
    Json now = node(name, internal, external, zone);
    return run(*plugin, request, &now, &world.objects[std::string("nodes//") + name], api::Verb::kUpdate).has_value();
  };
  CHECK(reports("one", "192.168.1.7", "", "a"));
  CHECK(!reports("one", "10.9.0.7", "", "b"));
  CHECK(!reports("one", "192.168.1.8", "192.168.1.7", "b"));
  CHECK(!reports("one", "192.168.1.2", "", "a"));
  CHECK(reports("one", "192.168.1.2", "", "b"));
  CHECK(reports("one", "192.168.1.2", "10.9.0.8", "a"));

  CHECK(!reports("two", "192.0.2.1", "", "b"));
  CHECK(reports("one", "192.0.2.2", "", "a"));  // two has said that it has moved
  CHECK(reports("two", "192.0.2.2", "", "a"));
  CHECK(!reports("one", "192.0.2.2", "", "a"));  // and that it is back
}

TEST_CASE("external IPs: for who may write a Service's status, and never the cluster's own addresses") {
  struct ByName final : auth::Authorizer {
    auth::Decision authorize(const auth::Attributes& a) const override {
      const bool yes = a.user.name == "admin" && a.verb == "update" && a.resource == "services" &&
                       a.subresource == "status" && a.ns == "a";
      return {yes ? auth::Decision::Kind::kAllow : auth::Decision::Kind::kNoOpinion, ""};
    }
  } authorizer;
  World world;
  world.objects["endpoints/default/kubernetes"] = Json::parse(
      R"({"metadata":{"name":"kubernetes"},"subsets":[{"addresses":[{"ip":"192.0.2.1"}],"ports":[{"port":6443}]}]})");
  world.objects["nodes//n"] = Json::parse(
      R"({"metadata":{"name":"n"},"status":{"addresses":[{"type":"InternalIP","address":"192.0.2.2"}],"daemonEndpoints":{"kubeletEndpoint":{"Port":10250}}}})");
  auto plugin = make_external_ips(world.reader(), authorizer, {"10.42.0.0/16", "10.43.0.0/16"});
  auto service = [](const char* ip, int port) {
    return Json{
        {"metadata", {{"name", "s"}}},
        {"spec",
         {{"externalIPs", Json::array({ip})}, {"ports", Json::array({Json{{"port", port}, {"protocol", "TCP"}}})}}}};
  };
  auto request = create(api::kServices, "a");
  struct Case {
    const char *user, *ip;
    int port;
    bool taken;
  };
  for (auto& c : std::vector<Case>{{"tenant", "198.51.100.1", 80, false},
                                   {"admin", "198.51.100.1", 80, true},
                                   {"admin", "10.43.0.10", 53, false},
                                   {"admin", "10.42.3.4", 80, false},
                                   {"admin", "192.0.2.1", 6443, false},
                                   {"admin", "192.0.2.2", 10250, false},
                                   {"admin", "192.0.2.2", 80, true}}) {
    CAPTURE(c.user);
    CAPTURE(c.ip);
    request.user.name = c.user;
    Json s = service(c.ip, c.port);
    CHECK(run(*plugin, request, &s).has_value() == c.taken);
    Json less = s;
    less["spec"].erase("externalIPs");
    CHECK(run(*plugin, request, &less, &s, api::Verb::kUpdate));
    CHECK(run(*plugin, request, &s, &s, api::Verb::kUpdate));  // what it has it keeps
  }
  request.user.name = "tenant";
  Json before = service("192.0.2.2", 80), after = service("192.0.2.2", 10250);
  CHECK(!run(*plugin, request, &after, &before, api::Verb::kUpdate));
  request.subresource = "status";
  Json status = {{"metadata", {{"name", "s"}}},
                 {"status", {{"loadBalancer", {{"ingress", Json::array({Json{{"ip", "10.43.0.1"}}})}}}}}};
  const Json bare = {{"metadata", {{"name", "s"}}}};
  CHECK(!run(*plugin, request, &status, &bare, api::Verb::kUpdate));
}

TEST_CASE("signers: approving and signing need the right to that signer") {
  struct Rights final : auth::Authorizer {
    std::string verb, name;
    auth::Decision authorize(const auth::Attributes& a) const override {
      bool yes = a.resource == "signers" && a.group == "certificates.k8s.io" && a.verb == verb && a.name == name;
      return {yes ? auth::Decision::Kind::kAllow : auth::Decision::Kind::kNoOpinion, ""};
    }
  } rights;
  auto plugin = make_signers(rights);
  const Json before = {{"metadata", {{"name", "r"}}}, {"spec", {{"signerName", "example.com/a"}}}};
  Json after = before;
  after["spec"]["signerName"] = "mine.com/b";
  after["status"]["conditions"] = Json::array({Json{{"type", "Failed"}}});
  api::Request request = create({"certificates.k8s.io", "v1", "certificatesigningrequests"}, "");
  request.name = "r";
  auto may = [&](const char* subresource, const char* verb, const char* name) {
    rights.verb = verb;
    rights.name = name;
    request.subresource = subresource;
    return run(*plugin, request, &after, &before, api::Verb::kUpdate).has_value();
  };
  CHECK(may("approval", "approve", "example.com/a"));
  CHECK(may("approval", "approve", "example.com/*"));
  CHECK(!may("approval", "approve", "mine.com/b"));
  CHECK(!may("approval", "sign", "example.com/a"));
  CHECK(may("status", "sign", "example.com/a"));
  CHECK(!may("status", "approve", "example.com/a"));
  CHECK(may("", "none", ""));
}

TEST_CASE("tolerations and taints are added once") {
  auto tolerations = make_default_toleration_seconds();
  Json p = pod();
  p["spec"]["tolerations"] =
      Json::array({Json{{"key", "node.kubernetes.io/not-ready"}, {"operator", "Exists"}, {"effect", "NoExecute"}}});
  REQUIRE(run(*tolerations, create(api::kPods, "a"), &p));
  CHECK(p["spec"]["tolerations"].size() == 2);
  p = pod();
  p["spec"]["tolerations"] = Json::array({Json{{"operator", "Exists"}}});
  REQUIRE(run(*tolerations, create(api::kPods, "a"), &p));
  CHECK(p["spec"]["tolerations"].size() == 1);
  auto taints = make_taint_nodes_by_condition();
  Json n = {{"metadata", {{"name", "n"}}}};
  REQUIRE(run(*taints, create(api::kNodes, ""), &n));
  CHECK(n["spec"]["taints"][0]["key"] == "node.kubernetes.io/not-ready");
}

TEST_CASE("certificate subjects: nobody asks for a client certificate of system:masters") {
  auto asking = [](std::vector<std::string> organizations) { return auth::make_test_request("a", organizations).pem; };
  auto plugin = make_certificate_subjects();
  auto answer = [&](const std::string& pem, const char* signer = "kubernetes.io/kube-apiserver-client") {
    Json object = {{"metadata", {{"name", "r"}}}, {"spec", {{"signerName", signer}, {"request", base64_encode(pem)}}}};
    api::Request request = create({"certificates.k8s.io", "v1", "certificatesigningrequests"}, "");
    auto done = run(*plugin, request, &object);
    return done ? std::string() : done.error().message;
  };
  const std::string refused =
      "certificatesigningrequests.certificates.k8s.io \"r\" is forbidden: use of kubernetes.io/kube-apiserver-client "
      "signer with system:masters group is not allowed";
  CHECK(answer(asking({"system:masters"})) == refused);
  CHECK(answer(asking({"a", "system:masters"})) == refused);
  CHECK(answer(asking({"a", "system:master"})) == "");
  CHECK(answer(asking({"system:masters"}), "example.com/a") == "");
  CHECK(answer(asking({"skerry:join"})).find("group is not allowed") != std::string::npos);
  CHECK(
      answer("nonsense") ==
      "CertificateSigningRequest.certificates.k8s.io \"r\" is invalid: spec.request: Invalid value: \"bm9uc2Vuc2U=\": "
      "PEM block type must be CERTIFICATE REQUEST");
}

TEST_CASE("runtime class: the handler decides which fields a pod gets") {
  World world;
  world.objects["runtimeclasses//raw"] = *json::parse_yaml("{metadata: {name: raw}, handler: skerry-host-raw}");
  world.objects["runtimeclasses//vm"] = *json::parse_yaml("{metadata: {name: vm}, handler: kata}");
  world.objects["runtimeclasses//machine"] =
      *json::parse_yaml("{metadata: {name: machine}, handler: skerry-vm, overhead: {podFixed: {memory: 1Mi}}}");
  const auto plugin = make_runtime_class(world.reader());
  const auto pod_of = [](const std::string& spec) { return *json::parse_yaml("{spec: {" + spec + "}}"); };
  const std::string host = "hostNetwork: true, hostPID: true, hostIPC: true, ";
  const std::string machine = "overhead: {memory: 1Mi}, containers: [{stdin: true, tty: true";
  const struct {
    std::string name, sent, admitted;
  } rows[] = {
      {"raw", "dnsPolicy: ClusterFirst, containers: [{ports: [{containerPort: 80}]}, {name: b}]",
       host + "dnsPolicy: ClusterFirst, containers: [{ports: [{containerPort: 80, hostPort: 80}]}, {name: b}]"},
      {"raw", "hostPID: false, dnsPolicy: Default", host + "dnsPolicy: Default"},
      {"vm", "containers: [{name: a}]", "containers: [{name: a}]"},
      {"machine", "restartPolicy: Never, containers: [{}, {name: b}]",
       "restartPolicy: Never, " + machine + "}, {name: b}]"},
      {"machine", "containers: [{resizePolicy: [{resourceName: cpu, restartPolicy: NotRequired}]}]",
       machine + ", resizePolicy: [{resourceName: cpu, restartPolicy: NotRequired}, "
                 "{resourceName: memory, restartPolicy: RestartContainer}]}]"},
  };
  for (const auto& row : rows) {
    CAPTURE(row.sent);
    const std::string name = "runtimeClassName: " + row.name + ", ";
    const Json admitted = pod_of(name + row.admitted);
    Json sent = pod_of(name + row.sent);
    for (int round = 0; round < 2; ++round) {  // The second is a restored backup.
      CHECK(run(*plugin, create(api::kPods, "a"), &sent));
      CHECK(sent == admitted);
    }
  }

  const Json stored = pod_of("runtimeClassName: raw, " + host + "dnsPolicy: ClusterFirst");
  Json applied = pod_of("runtimeClassName: raw, hostNetwork: true, hostPID: false, dnsPolicy: ClusterFirst");
  CHECK(run(*plugin, create(api::kPods, "a"), &applied, &stored, api::Verb::kUpdate));
  CHECK(applied == stored);

  const Json older = pod_of("runtimeClassName: raw, containers: [{image: a}]");
  const Json newer = pod_of("runtimeClassName: raw, containers: [{image: b}]");
  applied = newer;
  CHECK(run(*plugin, create(api::kPods, "a"), &applied, &older, api::Verb::kUpdate));
  CHECK(applied == newer);
}

TEST_CASE("runtime class: a fetch-ahead pod takes no overhead, and cannot become a pod that runs") {
  World world;
  world.objects["runtimeclasses//vm"] =
      *json::parse_yaml("{metadata: {name: vm}, handler: skerry-vm, overhead: {podFixed: {memory: 1Mi}}}");
  const auto plugin = make_runtime_class(world.reader());
  Json fetching = pod();
  fetching["spec"]["runtimeClassName"] = "vm";
  Json running = fetching;
  fetching["metadata"]["annotations"]["skerry.io/standby"] = "{}";
  const Json sent = fetching;
  CHECK(run(*plugin, create(api::kPods, "a"), &fetching));
  CHECK(fetching == sent);
  CHECK(run(*plugin, create(api::kPods, "a"), &fetching, &sent, api::Verb::kUpdate));
  CHECK_FALSE(run(*plugin, create(api::kPods, "a"), &running, &sent, api::Verb::kUpdate));
}

TEST_CASE("runtime class: the error for a missing class of Skerry's says how to enable it") {
  World world;
  const auto plugin = make_runtime_class(world.reader());
  for (const auto& [name, end] : {std::pair("gvisor", "pod rejected: RuntimeClass \"gvisor\" not found"),
                                  {"vm", "\"vm\" not found. To create it, start a node with --enable-runtime vm"}}) {
    Json sent = pod();
    sent["spec"]["runtimeClassName"] = name;
    const Status refused = run(*plugin, create(api::kPods, "a"), &sent);
    REQUIRE(!refused);
    CHECK(refused.error().message.ends_with(end));
  }
}
