#include "node/sync/mirror.h"

#include <doctest/doctest.h>

#include "kube/api/node_outline.h"
#include "lib/base/guarded.h"
#include "node/sync/test_read_fault.h"
#include "node/sync/test_server.h"

using namespace skerry;
using namespace skerry::agent;
using Mood = TestServer::Mood;

namespace {

api::ObjectPtr pod(const std::string& name, const std::vector<std::string>& config_maps, int revision = 7) {
  Json volumes = Json::array();
  for (auto& c : config_maps) volumes.push_back({{"name", c}, {"configMap", {{"name", c}}}});
  return test_object("Pod", "default", name, {{"volumes", volumes}}, revision);
}
api::ObjectPtr config_map(const std::string& name) { return test_object("ConfigMap", "default", name); }

// With the mirror's own threads.
struct Life : TestLife {
  Life(const TestFolder& folder, TestServer& uplink) : TestLife(folder, uplink) { REQUIRE(mirror->start()); }
  ~Life() { end(); }
  bool has(const std::string& name) const { return mirror->lookup({api::kConfigMaps, "default", name}).has_value(); }
};

}  // namespace

TEST_CASE("mirror: it does not start without pods that it cannot read") {
  TestFolder folder;
  TestServer server;
  server.objects = {{api::kNamespaces, {test_object("Namespace", "", "kube-system")}}, {api::kPods, {pod("web", {})}}};
  server.objects[api::kNodes] = {test_object("Node", "", "node-1")};
  {
    Life online(folder, server);
    CHECK(eventually([&] { return online.mirror->source(api::kPods).get("default/web") != nullptr; }));
    CHECK(eventually([&] { return online.mirror->source(api::kNodes).get("node-1") != nullptr; }));
  }
  server.be(Mood::kSilent);
  {
    TestLife failing(folder, server);
    std::optional<MirrorReadFault> fault;  // It begins after the Nodes have been loaded.
    failing.mirror->source(api::kNodes).add_handler([&](const api::ObjectPtr&, const api::ObjectPtr&) {
      fault.emplace(folder.path + "/mirror.db");
    });
    CHECK_FALSE(failing.mirror->start());
    CHECK_FALSE(failing.mirror->source(api::kPods).synced());
  }
  server.be(Mood::kSilent);
  Life offline(folder, server);
  CHECK(offline.mirror->source(api::kPods).get("default/web") != nullptr);
}

TEST_CASE("mirror: without a server, nothing is forgotten that a pod refers to") {
  TestFolder folder;
  TestServer server;
  server.objects = {{api::kNamespaces, {test_object("Namespace", "", "kube-system")}},
                    {api::kPods, {pod("ended", {"shared", "own"}), pod("web", {"shared"})}},
                    {api::kConfigMaps, {config_map("shared"), config_map("own"), config_map("nobodys")}}};
  {
    Life online(folder, server);
    CHECK(eventually([&] { return online.has("shared") && online.has("own"); }));
    CHECK_FALSE(online.has("nobodys"));
  }
  for (int boot = 0; boot < 2; ++boot) {
    server.be(Mood::kSilent);
    Life offline(folder, server);
    CHECK(offline.has("shared"));  // at once
    CHECK(offline.has("own"));
    offline.mirror->drop_unused();  // as a pod does that has ended
    CHECK(offline.has("shared"));
    CHECK(offline.has("own"));
  }
  // The server says that the pod has gone: now its own things may go, and what another one uses may not.
  server.be(Mood::kAnswers);
  server.objects[api::kPods] = {pod("web", {"shared"})};
  {
    Life online(folder, server);
    CHECK(eventually([&] { return online.mirror->fresh(api::kPods); }));
    online.mirror->drop_unused();
    CHECK_FALSE(online.has("own"));
    CHECK(online.has("shared"));
  }
  server.be(Mood::kSilent);
  Life offline(folder, server);
  CHECK(offline.has("shared"));
  CHECK_FALSE(offline.has("own"));
}

namespace {

// pod -> claim -> volume (which has no namespace) -> Secret of another namespace.
std::set<Reference> references_of_claims(const api::Gvr& gvr, const Json& object) {
  const std::string ns = json::str(object, {"metadata", "namespace"}), next = json::str(object, {"spec", "next"});
  if (next.empty()) return {};
  if (gvr == api::kPods) return {{api::kPersistentVolumeClaims, ns, next}};
  if (gvr == api::kPersistentVolumeClaims) return {{api::kPersistentVolumes, "", next}};
  if (gvr == api::kPersistentVolumes) return {{api::kSecrets, "keys", next}};
  return {};
}

}  // namespace

TEST_CASE("mirror: what a pod needs is followed step by step, and is there in the next life without a server") {
  const Reference claim{api::kPersistentVolumeClaims, "default", "data"}, volume{api::kPersistentVolumes, "", "disk"},
      key{api::kSecrets, "keys", "key"}, other{api::kSecrets, "keys", "other"};
  TestFolder folder;
  TestServer server;
  server.objects = {
      {api::kNamespaces, {test_object("Namespace", "", "kube-system")}},
      {api::kPods, {test_object("Pod", "default", "db", {{"next", "data"}})}},
      {api::kPersistentVolumeClaims, {test_object("PersistentVolumeClaim", "default", "data", {{"next", "disk"}})}},
      {api::kPersistentVolumes, {test_object("PersistentVolume", "", "disk", {{"next", "key"}})}},
      {api::kSecrets, {test_object("Secret", "keys", "key"), test_object("Secret", "keys", "other")}}};
  struct Following : TestLife {
    Guarded<std::vector<std::string>> told;
    Following(const TestFolder& f, TestServer& s) : TestLife(f, s, references_of_claims) {
      mirror->on_reference([this](const std::string& uid) { told.lock()->push_back(uid); });
      REQUIRE(mirror->start());
    }
    ~Following() { end(); }
    bool has(const Reference& r) const { return mirror->lookup(r).has_value(); }
  };
  {
    Following online(folder, server);
    CHECK(eventually([&] { return online.has(key); }));
    CHECK(eventually([&] { return online.told.lock()->size() >= 3; }));  // of each step
    for (auto& uid : *online.told.lock()) CHECK(uid == "uid-db");
    online.mirror->drop_unused();
    CHECK(online.has(key));
  }
  server.be(Mood::kSilent);
  {
    Following offline(folder, server);
    for (auto& needed : {claim, volume, key}) CHECK(offline.has(needed));
  }
  // The volume has another key now: the old one is nobody's.
  server.be(Mood::kAnswers);
  server.objects[api::kPersistentVolumes] = {test_object("PersistentVolume", "", "disk", {{"next", "other"}}, 8)};
  Following online(folder, server);
  CHECK(eventually([&] { return online.has(other) && online.mirror->fresh(api::kPods); }));
  online.mirror->drop_unused();
  CHECK_FALSE(online.has(key));
  CHECK(online.has(volume));
}

TEST_CASE("mirror: pods that name very many things leave room for ordinary ones, and have theirs when others end") {
  const auto naming = [](const std::string& name, size_t count) {
    std::vector<std::string> names;
    for (size_t i = 0; i < count; ++i) names.push_back(name + std::to_string(i));
    return pod(name, names);
  };
  TestFolder folder;
  TestServer server;
  server.objects = {{api::kNamespaces, {test_object("Namespace", "", "kube-system")}},
                    {api::kConfigMaps, {config_map("d0"), config_map("web0"), config_map("x0")}}};
  std::vector<api::ObjectPtr>& pods = server.objects[api::kPods];
  for (const char* name : {"a", "b", "c"}) pods.push_back(naming(name, kMostReferencesOfPod));
  pods.push_back(naming("d", Mirror::kOrdinaryReferences + 1));
  pods.push_back(naming("web", Mirror::kOrdinaryReferences));
  pods.push_back(naming("x", kMostReferencesOfPod + 1));  // the node refuses it
  {
    Life life(folder, server);
    CHECK(eventually([&] { return life.has("web0"); }));
    CHECK_FALSE(life.has("x0"));
    const auto refused = life.mirror->lookup({api::kConfigMaps, "default", "d0"});
    REQUIRE_FALSE(refused.has_value());
    CHECK(refused.error().message.find("references so many must wait") != std::string::npos);
  }
  // One of the large ones has ended.
  Json ended = pods[0]->json();
  ended["status"]["phase"] = "Succeeded";
  ended["metadata"]["resourceVersion"] = "8";
  pods[0] = api::Object::from_json(ended);
  Life life(folder, server);
  CHECK(eventually([&] { return life.has("d0"); }));
  CHECK(life.has("web0"));
}

TEST_CASE("mirror: whoever listens hears at once what was there, and later only what is different") {
  TestFolder folder;
  TestServer server;
  server.objects = {{api::kNamespaces, {test_object("Namespace", "", "kube-system")}},
                    {api::kPods, {pod("gone", {}), pod("same", {}), pod("changed", {})}}};
  const auto listen = [](Life& life, std::vector<std::string>& heard) {
    life.mirror->source(api::kPods).add_handler([&](const api::ObjectPtr& before, const api::ObjectPtr& after) {
      heard.push_back((!before ? "+" : !after ? "-" : "~") + (after ? after : before)->meta().name);
    });
  };
  {
    Life first(folder, server);
    CHECK(eventually([&] { return first.mirror->fresh(api::kPods); }));
  }
  server.objects[api::kPods] = {pod("same", {}, 8), pod("changed", {"more"}, 8), pod("new", {}, 8)};
  server.be(Mood::kSilent);
  std::vector<std::string> heard;
  Life second(folder, server);
  listen(second, heard);
  CHECK(heard == std::vector<std::string>{"+changed", "+gone", "+same"});
  CHECK_FALSE(second.mirror->fresh(api::kPods));
  heard.clear();
  server.be(Mood::kAnswers);
  CHECK(eventually([&] { return second.mirror->fresh(api::kPods); }));
  CHECK(heard == std::vector<std::string>{"~changed", "+new", "-gone"});
}

TEST_CASE("mirror: only endpoints that the server has marked count as those of a disconnected node") {
  Json slice = test_object("EndpointSlice", "default", "web")->json();
  slice["endpoints"] =
      Json::parse(R"([{"nodeName": "other", "conditions": {"ready": false, "serving": true, "terminating": false}},
                                       {"nodeName": "other", "conditions": {"ready": false, "serving": true}}])");
  TestFolder folder;
  TestServer server;
  server.objects = {{api::kNamespaces, {test_object("Namespace", "", "kube-system")}},
                    {api::kEndpointSlices, {api::Object::from_json(slice)}}};
  Json mirrored;
  Life life(folder, server);
  life.mirror->source(api::kEndpointSlices).add_handler([&](const api::ObjectPtr&, const api::ObjectPtr& after) {
    mirrored = after->json();
  });
  REQUIRE(eventually([&] { return life.mirror->fresh(api::kEndpointSlices); }));
  slice["endpoints"][0]["conditions"]["serving"] = false;
  CHECK(mirrored["endpoints"] == slice["endpoints"]);
}

TEST_CASE("mirror: what a node and the server tell each other is no news to other nodes") {
  const auto outline = [](const std::string& annotations) {
    return api::node_outline(*json::parse_json(R"({"metadata":{"name":"b","annotations":{)" + annotations + "}}}"));
  };
  const std::string key = R"("skerry.io/wireguard-key":"k")", order = R"("skerry.io/upgrade":"v0.2.0 1 go")";
  CHECK(outline(order) == outline(""));
  CHECK(outline(key + "," + order) == outline(key));
  CHECK(outline(key) != outline(""));
  CHECK(api::node_outline(outline(key)) == outline(key));
}

TEST_CASE("mirror: trust bundles are fetched only for a pod that projects one, and are known offline") {
  const TestFolder folder;
  TestServer server;
  const api::Gvr bundles = any_trust_bundle().gvr;
  server.objects = {{api::kNamespaces, {test_object("Namespace", "", "kube-system")}}, {api::kPods, {pod("web", {})}}};
  const auto count = [](const Life& life) {
    const auto known = life.mirror->trust_bundles();
    return known ? std::ssize(*known) : -1;
  };
  {
    const Life unused(folder, server);
    CHECK(eventually([&] { return unused.mirror->fresh(api::kPods) && unused.mirror->fresh(api::kServices); }));
    CHECK(count(unused) == -1);
  }
  const Json spec = Json::parse(R"({"volumes":[{"projected":{"sources":[{"clusterTrustBundle":{"name":"b"}}]}}]})");
  server.objects[api::kPods] = {test_object("Pod", "default", "web", spec, 8)};
  for (const int expected : {0, 1}) {
    server.be(Mood::kAnswers);
    {
      const Life online(folder, server);
      CHECK(eventually([&] { return online.mirror->fresh(bundles) && count(online) == expected; }));
    }
    server.objects[bundles] = {test_object("ClusterTrustBundle", "", "b")};
    server.be(Mood::kRefuses);
    CHECK(count(Life(folder, server)) == expected);
  }
}
