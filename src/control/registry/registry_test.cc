#include "control/registry/registry.h"

#include <doctest/doctest.h>

#include <set>
#include <thread>

#include "control/registry/convert.h"
#include "control/registry/encoding.h"
#include "control/registry/test_support.h"
#include "kube/api/custom_kind.h"
#include "kube/api/pod.h"

using namespace skerry;
using namespace skerry::registry;
using namespace skerry::registry::test;

TEST_CASE("encoding: the revision is spliced before the uid, wherever metadata stands") {
  Json object = {{"apiVersion", "v1"},
                 {"data", {{"metadata", "{\"uid\":1}"}}},
                 {"metadata", {{"name", "a"}, {"labels", {{"uid", "\"x"}}}, {"uid", "u"}, {"resourceVersion", "3"}}}};
  Encoded e = *encode(object, "", {});
  CHECK(*e.bytes == json::dump(object));
  auto made = make_object(e, 42);
  CHECK(made->meta().revision == 42);
  Json expected = object;
  expected["metadata"]["resourceVersion"] = "42";
  CHECK(*made->bytes() == json::dump(expected));
  CHECK(*with_revision(*made, 7)->bytes() == with_revision(*e.bytes, e.offset, 7));
  for (const char* odd : {"", "{}", "{\"metadata\":{}}", "{\"metadata\":", "[]", "{\"metadata\":3}",
                          "{\"metadata\":{\"a\":[{\"uid\":\"x\"}]}}"})
    CHECK(revision_offset(odd) == std::string_view::npos);
}

TEST_CASE("registry: create sets what the server owns and refuses twins") {
  World w;
  auto made = w.create(api::kConfigMaps, "default", config_map("a"));
  REQUIRE_MESSAGE(made, (made ? "" : made.error().message));
  Json j = (*made)->json();
  CHECK(j["apiVersion"] == "v1");
  CHECK(j["kind"] == "ConfigMap");
  CHECK(j["metadata"]["namespace"] == "default");
  CHECK(j["metadata"]["uid"].get<std::string>().size() == 36);
  CHECK(j["metadata"]["creationTimestamp"] == "2027-01-15T08:00:00Z");
  CHECK(j["metadata"]["resourceVersion"] == std::to_string(w.registry->revision()));
  auto twin = w.create(api::kConfigMaps, "default", config_map("a"));
  CHECK(twin.error().is(Reason::kAlreadyExists));
  CHECK(twin.error().message == "configmaps \"a\" already exists");
  CHECK(w.get(api::kConfigMaps, "default", "b").error().message == "configmaps \"b\" not found");
  CHECK(w.get(api::kDeployments, "default", "b").error().message == "deployments.apps \"b\" not found");
  Json elsewhere = config_map("c");
  elsewhere["metadata"]["namespace"] = "other";
  CHECK(w.create(api::kConfigMaps, "default", elsewhere).error().is(Reason::kBadRequest));
  Json generated = config_map("");
  generated["metadata"] = {{"generateName", "gen-"}};
  auto one = w.create(api::kConfigMaps, "default", generated), two = w.create(api::kConfigMaps, "default", generated);
  REQUIRE(one);
  REQUIRE(two);
  CHECK((*one)->meta().name.starts_with("gen-"));
  CHECK((*one)->meta().name.size() == 9);
  CHECK((*one)->meta().name != (*two)->meta().name);
  w.restart();
  CHECK((*w.get(api::kConfigMaps, "default", "a"))->json() == j);
}

TEST_CASE("registry: dry run answers the object and writes nothing") {
  World w;
  int64_t before = w.registry->revision();
  auto r = w.request(api::Verb::kCreate, api::kConfigMaps, "default");
  r.body = config_map("a");
  r.options.dry_run = true;
  auto made = w.call(r);
  REQUIRE(made);
  CHECK(made->code == 201);
  CHECK(!made->object->json()["metadata"].contains("resourceVersion"));
  CHECK(w.get(api::kConfigMaps, "default", "a").error().is(Reason::kNotFound));
  REQUIRE(w.create(api::kConfigMaps, "default", config_map("a")));
  api::Options dry;
  dry.dry_run = true;
  CHECK(w.remove(api::kConfigMaps, "default", "a", dry));
  CHECK(w.get(api::kConfigMaps, "default", "a"));
  CHECK(w.registry->revision() == before + 1);
}

TEST_CASE("registry: updates are conditional, no-ops do not write, the spec counts the generation") {
  World w;
  Json d = (*w.create(api::kDeployments, "default", deployment("d")))->json();
  CHECK(d["metadata"]["generation"] == 1);
  int64_t revision = w.registry->revision();
  CHECK((*w.update(api::kDeployments, "default", d))->meta().revision == revision);
  CHECK(w.registry->revision() == revision);
  d["metadata"]["labels"]["x"] = "y";
  d["status"] = {{"replicas", 7}};
  Json labelled = (*w.update(api::kDeployments, "default", d))->json();
  CHECK(labelled["metadata"]["generation"] == 1);
  // Annotations of Deployments count, of what else there is they do not.
  Json noted = labelled;
  noted["metadata"]["annotations"]["x"] = "y";
  labelled = (*w.update(api::kDeployments, "default", noted))->json();
  CHECK(labelled["metadata"]["generation"] == 2);
  CHECK(json::integer(labelled, {"status", "replicas"}) == 0);  // only through status
  auto conflict = w.update(api::kDeployments, "default", d);
  CHECK(conflict.error().is(Reason::kConflict));
  CHECK(conflict.error().message ==
        "Operation cannot be fulfilled on deployments.apps \"d\": the object has been modified; please apply your "
        "changes "
        "to the latest version and try again");
  labelled["spec"]["replicas"] = 3;
  labelled["metadata"]["uid"] = "";
  Json scaled = (*w.update(api::kDeployments, "default", labelled))->json();
  CHECK(scaled["metadata"]["generation"] == 3);
  CHECK(scaled["metadata"]["uid"] == d["metadata"]["uid"]);
  scaled["status"]["replicas"] = 3;
  scaled["spec"]["replicas"] = 9;
  Json status = (*w.update(api::kDeployments, "default", scaled, "status"))->json();
  CHECK(status["status"]["replicas"] == 3);
  CHECK(status["spec"]["replicas"] == 3);
  CHECK(status["metadata"]["generation"] == 3);
  Json missing = config_map("none");
  CHECK(w.update(api::kConfigMaps, "default", missing).error().is(Reason::kNotFound));
  Json stolen = status;
  stolen["metadata"]["uid"] = "00000000-0000-0000-0000-000000000000";
  CHECK(w.update(api::kDeployments, "default", stolen).error().is(Reason::kConflict));
}

TEST_CASE("status: a patch changes the status alone, and is checked as a whole") {
  World w;
  const api::ObjectPtr made = *w.create(api::kPods, "default", pod("p"));
  auto patch = [&](Json body) { return w.patch(api::kPods, "default", "p", std::move(body), "status"); };
  const Json running = {{"phase", "Running"}, {"podIP", "10.0.0.7"}};
  const api::ObjectPtr patched = *patch({{"status", running}, {"spec", {{"nodeName", "n"}, {"priority", 7}}}});
  const Json before = made->json(), after = patched->json();
  CHECK(after["spec"] == before["spec"]);
  CHECK(after["status"]["podIP"] == "10.0.0.7");
  CHECK(after["status"]["qosClass"] == "BestEffort");
  CHECK(api::phase_of_pod(*patched) == "Running");
  CHECK(api::has_same_spec(*made, *patched));
  CHECK(patch({{"status", {{"phase", 1}}}}).error().is(Reason::kInvalid));
  CHECK(patch({{"status", running}, {"spec", {{"containers", "none"}}}}).error().is(Reason::kInvalid));
  CHECK(patch({{"kind", "Node"}, {"status", running}}).error().is(Reason::kInvalid));
  const api::ObjectPtr other = *w.patch(api::kPods, "default", "p", {{"spec", {{"activeDeadlineSeconds", 60}}}});
  CHECK(!api::has_same_spec(*patched, *other));
}

TEST_CASE("registry: patches retry, unless they name a resourceVersion") {
  World w;
  REQUIRE(w.create(api::kConfigMaps, "default", config_map("a")));
  std::vector<std::thread> threads;
  std::atomic<int> failures{0};
  for (int t = 0; t < 8; ++t)
    threads.emplace_back([&, t] {
      for (int i = 0; i < 25; ++i)
        if (!w.patch(api::kConfigMaps, "default", "a",
                     {{"data", {{"k" + std::to_string(t) + "-" + std::to_string(i), "v"}}}}))
          ++failures;
    });
  for (auto& t : threads) t.join();
  CHECK(failures == 0);
  Json j = (*w.get(api::kConfigMaps, "default", "a"))->json();
  CHECK(j["data"].size() == 201);
  CHECK(w.patch(api::kConfigMaps, "default", "a", {{"metadata", {{"resourceVersion", "1"}}}, {"data", {{"z", "z"}}}})
            .error()
            .is(Reason::kConflict));
  CHECK(w.patch(api::kConfigMaps, "default", "a",
                {{"metadata", {{"resourceVersion", j["metadata"]["resourceVersion"]}}}, {"data", {{"z", "z"}}}}));
  CHECK(w.patch(api::kConfigMaps, "default", "none", Json::object()).error().is(Reason::kNotFound));
}

TEST_CASE("registry: a shorter grace period that has passed already ends now") {
  World w;
  Json bound = pod("a");
  bound["spec"]["nodeName"] = "n1";
  bound["metadata"]["finalizers"] = Json::array({"example.com/keep"});
  REQUIRE(w.create(api::kPods, "default", bound));
  const auto remove_later = [&](int grace) -> Json {
    w.clock.advance(seconds(12));
    auto request = w.request(api::Verb::kDelete, api::kPods, "default", "a");
    request.options.grace_period_s = grace;
    return w.call(request).value().object->json()["metadata"];
  };
  remove_later(9999);
  const Json metadata = remove_later(2);
  CHECK(metadata["deletionTimestamp"] == format_rfc3339(w.clock.now()));
  CHECK(metadata["deletionGracePeriodSeconds"] == 1);
  CHECK(remove_later(0)["deletionTimestamp"] == metadata["deletionTimestamp"]);
}

TEST_CASE("registry: a second deletion without a grace period keeps that of the first") {
  World w;
  Json bound = pod("a");
  bound["spec"]["nodeName"] = "n1";
  REQUIRE(w.create(api::kPods, "default", bound));
  auto request = w.request(api::Verb::kDelete, api::kPods, "default", "a");
  request.options.grace_period_s = 300;
  const Json first = w.call(request).value().object->json();
  CHECK((*w.remove(api::kPods, "default", "a"))->json() == first);
}

TEST_CASE("registry: pods go gracefully when they run, at once when they do not") {
  World w;
  REQUIRE(w.create(api::kPods, "default", pod("a")));
  Json j = (*w.get(api::kPods, "default", "a"))->json();
  CHECK(j["status"]["phase"] == "Pending");
  CHECK(j["status"]["qosClass"] == "BestEffort");
  CHECK((*w.remove(api::kPods, "default", "a"))->json()["kind"] == "Pod");
  CHECK(w.get(api::kPods, "default", "a").error().is(Reason::kNotFound));

  REQUIRE(w.create(api::kPods, "default", pod("b")));
  auto bind = w.request(api::Verb::kCreate, api::kPods, "default", "b");
  bind.subresource = "binding";
  bind.body = {{"metadata", {{"name", "b"}}}, {"target", {{"kind", "Node"}, {"name", "n1"}}}};
  auto bound = w.call(bind);
  REQUIRE(bound);
  CHECK(bound->code == 201);
  CHECK(bound->object->json()["status"] == "Success");
  CHECK(w.call(bind).error().is(Reason::kConflict));
  Json b = (*w.get(api::kPods, "default", "b"))->json();
  CHECK(b["spec"]["nodeName"] == "n1");
  CHECK(b["metadata"]["generation"] == 1);  // being bound is no change of what it asks for
  CHECK(b["status"]["conditions"][0]["observedGeneration"] == 1);
  CHECK(b["status"]["conditions"][0]["type"] == "PodScheduled");

  Json going = (*w.remove(api::kPods, "default", "b"))->json();
  CHECK(going["metadata"]["deletionGracePeriodSeconds"] == 30);
  CHECK(going["metadata"]["deletionTimestamp"] == "2027-01-15T08:00:30Z");
  int64_t revision = w.registry->revision();
  REQUIRE(w.remove(api::kPods, "default", "b"));
  CHECK(w.registry->revision() == revision);
  api::Options shorter;
  shorter.grace_period_s = 5;
  CHECK((*w.remove(api::kPods, "default", "b", shorter))->json()["metadata"]["deletionGracePeriodSeconds"] == 5);
  api::Options force;
  force.grace_period_s = 0;
  force.precondition_uid = "someone-else";
  CHECK(w.remove(api::kPods, "default", "b", force).error().is(Reason::kConflict));
  force.precondition_uid = b["metadata"]["uid"];
  REQUIRE(w.remove(api::kPods, "default", "b", force));
  CHECK(w.get(api::kPods, "default", "b").error().is(Reason::kNotFound));
}

TEST_CASE("registry: finalizers hold an object until the last is gone; propagation sets the collector's") {
  World w;
  Json held = config_map("a");
  held["metadata"]["finalizers"] = {"example.com/hold"};
  REQUIRE(w.create(api::kConfigMaps, "default", held));
  Json going = (*w.remove(api::kConfigMaps, "default", "a"))->json();
  CHECK(going["metadata"]["deletionTimestamp"].is_string());
  CHECK(w.patch(api::kConfigMaps, "default", "a",
                {{"metadata", {{"finalizers", {"example.com/hold", "example.com/new"}}}}})
            .error()
            .is(Reason::kInvalid));
  REQUIRE(w.patch(api::kConfigMaps, "default", "a", {{"metadata", {{"finalizers", nullptr}}}}));
  CHECK(w.get(api::kConfigMaps, "default", "a").error().is(Reason::kNotFound));

  REQUIRE(w.create(api::kDeployments, "default", deployment("d")));
  api::Options foreground;
  foreground.propagation_policy = "Foreground";
  CHECK((*w.remove(api::kDeployments, "default", "d", foreground))->json()["metadata"]["finalizers"] ==
        Json::array({"foregroundDeletion"}));
  api::Options background;
  background.propagation_policy = "Background";
  Json status = (*w.remove(api::kDeployments, "default", "d", background))->json();
  CHECK(status["kind"] == "Status");
  CHECK(status["details"]["name"] == "d");
  CHECK(status["details"]["kind"] == "deployments");
}

TEST_CASE("registry: a namespace ends through its own finalizer") {
  World w;
  const Json held = Json::parse(R"({"metadata":{"name":"x","finalizers":["example.com/uninstalled"]}})");
  Json ns = (*w.create(api::kNamespaces, "", held))->json();
  CHECK(ns["spec"]["finalizers"] == Json::array({"kubernetes"}));
  CHECK(ns["status"]["phase"] == "Active");
  Json going = (*w.remove(api::kNamespaces, "", "x"))->json();
  CHECK(going["status"]["phase"] == "Terminating");
  going["spec"]["finalizers"] = going["metadata"]["finalizers"] = Json::array();
  REQUIRE(w.update(api::kNamespaces, "", going, "finalize"));
  CHECK(w.get(api::kNamespaces, "", "x").error().is(Reason::kNotFound));
  CHECK(w.remove(api::kNamespaces, "", "default").error().is(Reason::kForbidden));
}

TEST_CASE("registry: services get addresses and ports once each, also after a restart") {
  Options small;
  small.service_cidr = "10.9.0.0/28";  // 14 addresses
  small.kept_ips = {{"10.9.0.1", "default/kubernetes"}, {"10.9.0.10", "kube-system/kube-dns"}};
  small.node_port_first = 30000;
  small.node_port_last = 30002;
  World w(small);
  auto ip_of = [&](const std::string& name) {
    return json::str((*w.get(api::kServices, "default", name))->json(), {"spec", "clusterIP"});
  };
  std::set<std::string> ips;
  int made = 0;
  for (int i = 0; i < 20; ++i)
    if (w.create(api::kServices, "default", service("s" + std::to_string(i)))) {
      ++made;
      ips.insert(ip_of("s" + std::to_string(i)));
    }
  CHECK(made == 12);  // .1 and .10 are kept
  CHECK(ips.size() == 12);
  Json kubernetes = service("kubernetes", {{"clusterIP", "10.9.0.1"}});
  CHECK(w.create(api::kServices, "default", kubernetes));
  auto taken = w.create(api::kServices, "default", service("t", {{"clusterIP", ip_of("s3")}}));
  CHECK(taken.error().is(Reason::kInvalid));
  CHECK(taken.error().message.find("provided IP is already allocated") != std::string::npos);
  CHECK(w.create(api::kServices, "default", service("t", {{"clusterIP", "10.8.0.1"}}))
            .error()
            .message.find("not in the valid range") != std::string::npos);
  std::string freed = ip_of("s3");
  w.restart();
  REQUIRE(w.remove(api::kServices, "default", "s3"));
  REQUIRE(w.create(api::kServices, "default", service("again", {{"type", "NodePort"}})));
  CHECK(ip_of("again") == freed);

  Json again = (*w.get(api::kServices, "default", "again"))->json();
  int64_t port = again["spec"]["ports"][0]["nodePort"];
  CHECK(port >= 30000);
  CHECK(port <= 30002);
  auto port_taken =
      w.patch(api::kServices, "default", "s1",
              {{"spec",
                {{"type", "NodePort"},
                 {"ports", {{{"port", 80}, {"protocol", "TCP"}, {"targetPort", 80}, {"nodePort", port}}}}}}});
  CHECK(port_taken.error().message.find("provided port is already allocated") != std::string::npos);
  // Sent without what it was given, it keeps it.
  Json plain = service("again", {{"type", "NodePort"}});
  Json kept = (*w.update(api::kServices, "default", plain))->json();
  CHECK(kept["spec"]["clusterIP"] == freed);
  CHECK(kept["spec"]["ports"][0]["nodePort"] == port);
  // Back to ClusterIP frees the port.
  REQUIRE(w.patch(api::kServices, "default", "again", {{"spec", {{"type", "ClusterIP"}}}}));
  CHECK(!(*w.get(api::kServices, "default", "again"))->json()["spec"]["ports"][0].contains("nodePort"));
  CHECK(w.patch(api::kServices, "default", "s1",
                {{"spec",
                  {{"type", "NodePort"},
                   {"ports", {{{"port", 80}, {"protocol", "TCP"}, {"targetPort", 80}, {"nodePort", port}}}}}}}));
}

TEST_CASE(
    "registry: custom objects older than their schema are shown in its form, and shared where that changes nothing") {
  const Json definition = Json::parse(R"({"metadata":{"name":"boats.example.com"},"spec":{"group":"example.com",
    "names":{"plural":"boats","singular":"boat","kind":"Boat","listKind":"BoatList"},"scope":"Namespaced",
    "versions":[{"name":"v1","served":true,"storage":true,"schema":{"openAPIV3Schema":{"type":"object",
      "properties":{"spec":{"type":"object","properties":{"a":{"type":"integer","default":1}}}}}}}]}})");
  auto rows = api::rows_of_definition(api::Object::from_json(definition), 100);
  REQUIRE(rows);
  SystemRandom random;
  const Views views(random);
  auto boat = [](const char* spec, const char* revision = "5") {
    return api::Object::from_json({{"apiVersion", "example.com/v1"},
                                   {"kind", "Boat"},
                                   {"metadata", {{"name", "x"}, {"namespace", "n"}, {"resourceVersion", revision}}},
                                   {"spec", Json::parse(spec)}});
  };
  const auto whole = boat(R"({"a":7})"), older = boat("{}");
  CHECK(whole->in_form_since() == 0);
  CHECK(*views.show(*rows->front(), whole) == whole);
  CHECK(whole->in_form_since() == 100);  // the next who reads it need not look into it
  CHECK((*views.show(*rows->front(), older))->json()["spec"] == Json({{"a", 1}}));
  CHECK(older->in_form_since() == 0);
  // Made under the old schema, and committed after the new one.
  CHECK((*views.show(*rows->front(), boat("{}", "101")))->json()["spec"] == Json({{"a", 1}}));
  // Defaults come as long as there is room for them.
  size_t room = 3;
  CHECK((*views.show(*rows->front(), older, &room))->json()["spec"] == Json({{"a", 1}}));
  CHECK(room == 0);
  CHECK((*views.show(*rows->front(), older, &room))->json()["spec"] == Json::object());
  const auto another = boat(R"({"a":7})");
  CHECK(*views.show(*rows->front(), another, &room) == another);
  CHECK(another->in_form_since() == 0);
}

TEST_CASE("registry: node ports that a client names are those of the range, also where none are allocated") {
  World w;
  auto balancer = [](const char* name, int node_port) {
    Json made = service(name, {{"type", "LoadBalancer"}, {"allocateLoadBalancerNodePorts", false}});
    if (node_port != 0) made["spec"]["ports"][0]["nodePort"] = node_port;
    return made;
  };
  const std::string why = "spec.ports[0].nodePort: Invalid value: ";
  auto refused = w.create(api::kServices, "default", balancer("ssh", 22));
  REQUIRE(!refused);
  CHECK(refused.error().message.find(why + "22: provided port is not in the valid range") != std::string::npos);
  REQUIRE(w.create(api::kServices, "default", balancer("a", 30100)));
  auto taken = w.create(api::kServices, "default", balancer("b", 30100));
  REQUIRE(!taken);
  CHECK(taken.error().message.find(why + "30100: provided port is already allocated") != std::string::npos);
  auto none = w.create(api::kServices, "default", balancer("b", 0));
  REQUIRE(none);
  CHECK(!(*none)->json()["spec"]["ports"][0].contains("nodePort"));
  CHECK(!w.update(api::kServices, "default", balancer("b", 6443)));
  CHECK(w.update(api::kServices, "default", balancer("b", 30101)));
  // Another type gives it back.
  REQUIRE(w.patch(api::kServices, "default", "b", {{"spec", {{"type", "ClusterIP"}}}}));
  CHECK(w.create(api::kServices, "default", balancer("c", 30101)));
}

TEST_CASE("registry: the cluster's own addresses go to nobody else, there or not; what a Service gives up is free") {
  World w;
  auto with = [&](const char* ns, const char* name, const char* ip) {
    return w.create(api::kServices, ns, service(name, {{"clusterIP", ip}}));
  };
  for (int i = 0; i < 2; ++i) {
    auto dns = with("default", "dns", "10.43.0.10"), api = with("default", "api", "10.43.0.1");
    REQUIRE(!dns);
    CHECK(dns.error().message.find("failed to allocate IP 10.43.0.10: provided IP is already allocated") !=
          std::string::npos);
    CHECK(!api);
    CHECK(with("default", "kubernetes", "10.43.0.1"));
    REQUIRE(w.remove(api::kServices, "default", "kubernetes"));
    w.restart();
  }
  CHECK(with("kube-system", "kube-dns", "10.43.0.10"));

  REQUIRE(with("default", "a", "10.43.7.7"));
  CHECK(!with("default", "b", "10.43.7.7"));
  CHECK(!w.patch(api::kServices, "default", "a",
                 {{"spec", {{"clusterIP", "None"}, {"clusterIPs", Json::array({"None"})}}}}));
  REQUIRE(
      w.patch(api::kServices, "default", "a", {{"spec", {{"type", "ExternalName"}, {"externalName", "example.com"}}}}));
  REQUIRE(with("default", "b", "10.43.7.7"));
  CHECK(!w.patch(api::kServices, "default", "a",
                 {{"spec", {{"type", "ClusterIP"}, {"externalName", nullptr}, {"clusterIP", "10.43.7.7"}}}}));
  REQUIRE(w.remove(api::kServices, "default", "a"));
  CHECK(!with("default", "c", "10.43.7.7"));  // it was not a's any more
}

TEST_CASE("registry: scale reads and writes replicas") {
  World w;
  REQUIRE(w.create(api::kDeployments, "default", deployment("d")));
  auto get = w.request(api::Verb::kGet, api::kDeployments, "default", "d");
  get.subresource = "scale";
  Json s = (*w.call(get)).object->json();
  CHECK(s["kind"] == "Scale");
  CHECK(s["spec"]["replicas"] == 2);
  CHECK(s["status"]["selector"] == "app=d");
  s["spec"]["replicas"] = 5;
  CHECK((*w.update(api::kDeployments, "default", s, "scale"))->json()["spec"]["replicas"] == 5);
  CHECK(w.update(api::kDeployments, "default", s, "scale").error().is(Reason::kConflict));
  CHECK((*w.patch(api::kDeployments, "default", "d", {{"spec", {{"replicas", 1}}}}, "scale"))
            ->json()["spec"]["replicas"] == 1);
  Json d = (*w.get(api::kDeployments, "default", "d"))->json();
  CHECK(d["spec"]["replicas"] == 1);
  CHECK(d["metadata"]["generation"] == 3);
}

TEST_CASE("registry: an eviction asks the disruption budget") {
  World w;
  Json p = pod("p");
  p["metadata"]["labels"] = {{"app", "x"}};
  REQUIRE(w.create(api::kPods, "default", p));
  REQUIRE(w.patch(api::kPods, "default", "p",
                  {{"status", {{"phase", "Running"}, {"conditions", {{{"type", "Ready"}, {"status", "True"}}}}}}},
                  "status"));
  REQUIRE(w.create(api::kPodDisruptionBudgets, "default",
                   {{"metadata", {{"name", "b"}}},
                    {"spec", {{"minAvailable", 1}, {"selector", {{"matchLabels", {{"app", "x"}}}}}}}}));
  auto evict = w.request(api::Verb::kCreate, api::kPods, "default", "p");
  evict.subresource = "eviction";
  evict.body = {{"apiVersion", "policy/v1"}, {"kind", "Eviction"}, {"metadata", {{"name", "p"}}}};
  auto refused = w.call(evict);
  CHECK(refused.error().is(Reason::kTooManyRequests));
  REQUIRE(w.patch(api::kPodDisruptionBudgets, "default", "b",
                  {{"status",
                    {{"observedGeneration", 1},
                     {"disruptionsAllowed", 1},
                     {"currentHealthy", 2},
                     {"desiredHealthy", 1},
                     {"expectedPods", 2}}}},
                  "status"));
  auto done = w.call(evict);
  REQUIRE_MESSAGE(done, (done ? "" : done.error().message));
  CHECK(w.get(api::kPods, "default", "p").error().is(Reason::kNotFound));
  Json b = (*w.get(api::kPodDisruptionBudgets, "default", "b"))->json();
  CHECK(json::integer(b, {"status", "disruptionsAllowed"}) == 0);
  CHECK(b["status"]["disruptedPods"].contains("p"));
}

TEST_CASE("registry: a disruption budget's selector is replaced by a patch, but merged for the client of 31cf7654") {
  const auto labels_after_patch_by = [](const std::string& user_agent) {
    World w;
    REQUIRE(w.create(api::kPodDisruptionBudgets, "default",
                     {{"metadata", {{"name", "b"}}}, {"spec", {{"selector", {{"matchLabels", {{"a", "1"}}}}}}}}));
    auto patch = w.request(api::Verb::kPatch, api::kPodDisruptionBudgets, "default", "b");
    patch.patch_type = api::PatchType::kStrategic;
    patch.user_agent = user_agent;
    patch.body = {{"spec", {{"selector", {{"matchLabels", {{"b", "2"}}}}}}}};
    REQUIRE(w.call(patch));
    return Json((*w.get(api::kPodDisruptionBudgets, "default", "b"))->json()["spec"]["selector"]["matchLabels"]);
  };
  CHECK(labels_after_patch_by("kubectl/v1.36.0") == Json{{"b", "2"}});
  CHECK(labels_after_patch_by("kubectl") == Json{{"a", "1"}, {"b", "2"}});
}

TEST_CASE("registry: lease renewals stay in memory and survive a clean stop") {
  World w;
  Json lease = {{"metadata", {{"name", "n"}}},
                {"spec", {{"holderIdentity", "me"}, {"renewTime", "2027-01-15T08:00:00.000000Z"}}}};
  REQUIRE(w.update(api::kLeases, "default", lease));  // leases may be created by PUT
  auto groups = w.store->stats().groups;
  Json last;
  for (int i = 1; i < 10; ++i) {
    auto r = w.patch(api::kLeases, "default", "n",
                     {{"spec", {{"renewTime", "2027-01-15T08:00:0" + std::to_string(i) + ".000000Z"}}}});
    REQUIRE(r);
    last = (*r)->json();
  }
  CHECK(w.store->stats().groups <= groups + 1);
  CHECK(w.store->stats().volatile_commits == 9);
  w.restart();
  CHECK((*w.get(api::kLeases, "default", "n"))->json() == last);
}

TEST_CASE("registry: secrets, events in two groups, expiry of events") {
  World w;
  Json s =
      (*w.create(api::kSecrets, "default", {{"metadata", {{"name", "s"}}}, {"stringData", {{"a", "hello"}}}}))->json();
  CHECK(s["data"]["a"] == "aGVsbG8=");
  CHECK(!s.contains("stringData"));
  Json e = {{"metadata", {{"name", "e"}}},
            {"involvedObject", {{"kind", "Pod"}, {"name", "p"}, {"namespace", "default"}}},
            {"reason", "Tested"},
            {"message", "hi"},
            {"type", "Normal"},
            {"reportingComponent", "x"}};
  REQUIRE(w.create(api::kEvents, "default", e));
  api::Gvr newer{"events.k8s.io", "v1", "events"};
  Json seen = (*w.get(newer, "default", "e"))->json();
  CHECK(seen["apiVersion"] == "events.k8s.io/v1");
  CHECK(seen["note"] == "hi");
  CHECK(seen["regarding"]["name"] == "p");
  w.clock.advance(std::chrono::minutes(59));
  w.registry->tick();
  CHECK(w.get(api::kEvents, "default", "e"));
  w.clock.advance(std::chrono::minutes(2));
  w.registry->tick();
  CHECK(w.get(api::kEvents, "default", "e").error().is(Reason::kNotFound));
}

TEST_CASE("registry: deletecollection removes what the selector names") {
  World w;
  for (int i = 0; i < 6; ++i)
    REQUIRE(w.create(api::kConfigMaps, "default",
                     config_map("c" + std::to_string(i), "v", {{"odd", i % 2 ? "yes" : "no"}})));
  auto r = w.request(api::Verb::kDeleteCollection, api::kConfigMaps, "default");
  r.options.label_selector = "odd=yes";
  auto done = w.call(r);
  REQUIRE(done);
  CHECK(done->list->items.size() == 3);
  CHECK(w.list(api::kConfigMaps, "default")->items.size() == 3);
}

TEST_CASE("registry: in a full store the cluster's own parts go on for a while; who has filled it only frees space") {
  World w;
  store::SqliteOptions small;
  small.path = w.folder + "/state.db";
  small.limit_bytes = w.store->stats().bytes_stored + 100'000;
  w.registry.reset();
  w.store.reset();
  w.store = std::move(*store::open_sqlite_store(small, w.clock));
  w.registry = std::move(*Registry::open(*w.store, w.catalog, w.clock, w.random, w.options));
  REQUIRE(w.create(api::kConfigMaps, "default", config_map("large", std::string(98'500, 'x'))));
  REQUIRE(w.create(api::kConfigMaps, "default", config_map("small", "x")).error().is(Reason::kServiceUnavailable));
  auto grow = [&](const std::string& group, size_t size) {
    auto r = w.request(api::Verb::kPatch, api::kConfigMaps, "default", "large");
    r.user.groups = {group};
    r.patch_type = api::PatchType::kMerge;
    r.body = {{"data", {{"more", std::string(size, 'y')}}}};
    return w.call(std::move(r));
  };
  CHECK(grow("system:authenticated", 3000).error().is(Reason::kServiceUnavailable));
  CHECK(grow("system:nodes", 3000));
  CHECK(grow("system:authenticated", 2000));  // smaller
  CHECK(w.remove(api::kConfigMaps, "default", "large"));
  CHECK(w.create(api::kConfigMaps, "default", config_map("small", "x")));
}
