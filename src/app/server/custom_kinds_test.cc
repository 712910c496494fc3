// Custom kinds from definition to deletion, against the real API server and the real controllers, in one process.
#include <doctest/doctest.h>
#include <unistd.h>

#include <atomic>
#include <thread>

#include "control/apiserver/test_server.h"
#include "control/controllers/manager.h"
#include "kube/api/discovery.h"
#include "kube/api/openapi.h"
#include "lib/base/strings.h"
#include "lib/http/server.h"
#include "lib/http/test_certificates.h"

using namespace skerry;

namespace {

const api::Gvr kBoats{"example.com", "v1", "boats"}, kNewBoats{"example.com", "v2", "boats"};

// Both versions are served, v1 is kept; v2 has no colour.
Json definition_of(const std::string& plural, const std::string& kind) {
  Json spec = Json::parse(R"({"type":"object","required":["length"],"properties":{
    "length":{"type":"integer","minimum":1},"colour":{"type":"string","default":"red"}}})");
  Json newer = spec;
  newer["properties"].erase("colour");
  auto version = [](const char* name, const Json& schema, bool storage) {
    Json v = {{"name", name}, {"served", true}, {"storage", storage}};
    v["schema"]["openAPIV3Schema"] = {{"type", "object"},
                                      {"properties", {{"spec", schema}, {"status", {{"type", "object"}}}}}};
    v["schema"]["openAPIV3Schema"]["properties"]["status"]["properties"]["n"] = {{"type", "integer"}};
    v["subresources"] = {{"status", Json::object()},
                         {"scale", {{"specReplicasPath", ".spec.length"}, {"statusReplicasPath", ".status.n"}}}};
    v["additionalPrinterColumns"] =
        Json::array({{{"name", "Length"}, {"type", "integer"}, {"jsonPath", ".spec.length"}}});
    return v;
  };
  return {{"apiVersion", "apiextensions.k8s.io/v1"},
          {"kind", "CustomResourceDefinition"},
          {"metadata", {{"name", plural + ".example.com"}}},
          {"spec",
           {{"group", "example.com"},
            {"scope", "Namespaced"},
            {"names", {{"plural", plural}, {"kind", kind}, {"shortNames", {"bo"}}}},
            {"versions", Json::array({version("v1", spec, true), version("v2", newer, false)})}}}};
}

Json boat(const std::string& name, Json spec, Json owners = Json::array()) {
  return {{"apiVersion", "example.com/v1"},
          {"kind", "Boat"},
          {"metadata", {{"name", name}, {"ownerReferences", std::move(owners)}}},
          {"spec", std::move(spec)}};
}

Json owner(const api::ObjectPtr& object, const char* api_version, const char* kind) {
  return Json::array(
      {{{"apiVersion", api_version}, {"kind", kind}, {"name", object->meta().name}, {"uid", object->meta().uid}}});
}

struct Harbour {
  const std::string dir = "/tmp/skerry-custom-kinds-test." + std::to_string(::getpid());
  std::unique_ptr<apiserver::TestServer> server;
  std::unique_ptr<apiserver::LocalClient> client, their_client;
  std::unique_ptr<controllers::Manager> manager;

  Harbour() { begin(); }
  ~Harbour() {
    end();
    std::filesystem::remove_all(dir);
  }
  void begin() {
    server = std::make_unique<apiserver::TestServer>(dir, 0, true);
    client = server->control_plane().client("test");
    their_client = server->control_plane().client("kube-controller-manager");
    manager = std::move(
        *controllers::Manager::create({}, *their_client, server->executor(), server->clock(), server->catalog()));
    manager->start();
    REQUIRE(eventually([&] { return manager->ready(); }));
  }
  void end() {
    manager->stop();
    server->executor().stop();
    manager.reset(), their_client.reset(), client.reset(), server.reset();
  }
  // Waits for a condition, not for a duration; a minute is giving up.
  bool eventually(const std::function<bool()>& condition) {
    for (int i = 0; i < 12000; ++i) {
      if (condition()) return true;
      std::this_thread::sleep_for(milliseconds(5));
    }
    return false;
  }
  std::string condition(const std::string& name, const std::string& type) {
    auto object = client->get(api::kCustomResourceDefinitions, "", name);
    if (!object) return "";
    const Json definition = (*object)->json();
    for (const Json& c : json::list_of(json::find(definition, "status"), "conditions"))
      if (json::str(c, "type") == type) return json::str(c, "status") + " " + json::str(c, "reason");
    return "";
  }
  void define(const Json& definition) {
    auto made = client->create(api::kCustomResourceDefinitions, "", definition);
    REQUIRE_MESSAGE(made.has_value(), (made ? "" : made.error().message));
  }
  bool is_gone(const api::Gvr& gvr, const std::string& ns, const std::string& name) {
    auto object = client->get(gvr, ns, name);
    return !object && object.error().is(Reason::kNotFound);
  }
};

}  // namespace

TEST_CASE("custom kinds: served like built-in ones, and gone with their definition") {
  Harbour h;
  const std::string name = "boats.example.com";
  h.define(definition_of("boats", "Boat"));
  REQUIRE(h.eventually([&] { return h.condition(name, "Established") == "True InitialNamesAccepted"; }));
  CHECK(h.condition(name, "NamesAccepted") == "True NoConflicts");

  // Whoever sees that has the kind at once, everywhere.
  std::atomic<int> seen{0};
  api::Request watching;
  watching.verb = api::Verb::kWatch;
  watching.gvr = kNewBoats;
  auto watch = h.client->watch(watching, [&](std::span<const api::WatchEvent> events) {
    for (const auto& e : events) seen += json::str(e.object->json(), "apiVersion") == "example.com/v2";
  });
  REQUIRE(watch);
  auto made = h.client->create(kBoats, "default", boat("a", {{"length", 3}, {"wheels", 4}}));
  REQUIRE_MESSAGE(made.has_value(), (made ? "" : made.error().message));
  CHECK((*made)->json()["spec"] == Json({{"length", 3}, {"colour", "red"}}));
  CHECK(h.client->create(kBoats, "default", boat("b", {{"length", 0}})).error().message ==
        "Boat.example.com \"b\" is invalid: spec.length: Invalid value: 0: spec.length in body should be greater than "
        "or equal to 1");
  CHECK((*h.client->get(kNewBoats, "default", "a"))->json()["spec"] == Json({{"length", 3}}));
  CHECK(h.eventually([&] { return seen > 0; }));
  auto scale = h.client->patch(kBoats, "default", "a", api::PatchType::kMerge, {{"spec", {{"replicas", 5}}}}, "scale");
  REQUIRE_MESSAGE(scale.has_value(), (scale ? "" : scale.error().message));
  CHECK((*scale)->json()["spec"]["replicas"] == 5);
  CHECK((*h.client->get(kBoats, "default", "a"))->json()["spec"]["length"] == 5);
  CHECK(h.client->patch(kBoats, "default", "a", api::PatchType::kMerge, {{"spec", {{"replicas", 0}}}}, "scale")
            .error()
            .message ==
        "Boat.example.com \"a\" is invalid: spec.length: Invalid value: 0: spec.length in body should be "
        "greater than or equal to 1");
  CHECK((*h.client->patch(kBoats, "default", "a", api::PatchType::kMerge, {{"status", {{"n", 5}}}}, "status"))
            ->meta()
            .generation == 2);
  CHECK(api::api_resource_list(h.server->catalog(), "example.com", "v2"));
  auto document = api::openapi_v3(h.server->catalog(), "example.com", "v1");
  CHECK(document->find("com.example.v1.Boat") != std::string::npos);
  CHECK(document->find("application/merge-patch+json") != std::string::npos);
  CHECK(document->find("application/strategic-merge-patch+json") == std::string::npos);

  SUBCASE("owners and namespaces take custom objects along") {
    auto map = h.client->create(api::kConfigMaps, "default", {{"metadata", {{"name", "m"}}}});
    REQUIRE(map);
    auto owned = h.client->create(kBoats, "default", boat("owned", {{"length", 1}}, owner(*map, "v1", "ConfigMap")));
    REQUIRE(owned);
    Json leaf = {{"metadata", {{"name", "leaf"}, {"ownerReferences", owner(*owned, "example.com/v1", "Boat")}}}};
    REQUIRE(h.client->create(api::kConfigMaps, "default", leaf));
    REQUIRE(h.client->remove(api::kConfigMaps, "default", "m"));
    CHECK(h.eventually([&] { return h.is_gone(kBoats, "default", "owned"); }));
    CHECK(h.eventually([&] { return h.is_gone(api::kConfigMaps, "default", "leaf"); }));

    REQUIRE(h.client->create(api::kNamespaces, "", {{"metadata", {{"name", "bay"}}}}));
    REQUIRE(h.client->create(kBoats, "bay", boat("x", {{"length", 1}})));
    REQUIRE(h.client->remove(api::kNamespaces, "", "bay"));
    CHECK(h.eventually([&] { return h.is_gone(api::kNamespaces, "", "bay"); }));
    CHECK(h.server->registry().find(kBoats, "bay", "x") == nullptr);
  }

  SUBCASE("a server that starts again serves them from the first request on") {
    watch->reset();
    h.end();
    h.begin();
    CHECK((*h.client->get(kBoats, "default", "a"))->json()["spec"]["length"] == 5);
  }

  SUBCASE("defaults that come later are seen in older objects") {
    Json definition = (*h.client->get(api::kCustomResourceDefinitions, "", name))->json();
    definition["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]["sails"] = {
        {"type", "integer"}, {"default", 2}};
    REQUIRE(h.client->update(api::kCustomResourceDefinitions, "", definition));
    CHECK(
        h.eventually([&] { return (*h.client->get(kBoats, "default", "a"))->json()["spec"].value("sails", 0) == 2; }));
  }

  SUBCASE("kinds that are built in are not taken over, nor deleted, by a definition of their name") {
    const api::Gvr roles{"rbac.authorization.k8s.io", "v1", "clusterroles"};
    const std::string taken = roles.group_resource();
    Json definition = definition_of("clusterroles", "XRole");
    definition["metadata"] = {{"name", taken}, {"annotations", {{"api-approved.kubernetes.io", "unapproved, a test"}}}};
    definition["spec"]["group"] = roles.group;
    definition["spec"]["versions"][0]["name"] = "v9";
    definition["spec"]["versions"][1]["name"] = "v8";
    REQUIRE(h.client->create(roles, "", {{"metadata", {{"name", "mine"}}}}));
    h.define(definition);
    CHECK(h.eventually([&] { return h.condition(taken, "NamesAccepted") == "False PluralConflict"; }));
    CHECK(h.client->list({roles.group, "v9", roles.resource}).error().is(Reason::kNotFound));
    // As an older server may have left it.
    Json accepted = (*h.client->get(api::kCustomResourceDefinitions, "", taken))->json();
    accepted["status"]["acceptedNames"] = accepted["spec"]["names"];
    for (Json& c : accepted["status"]["conditions"]) c["status"] = "True";
    REQUIRE(h.client->update_status(api::kCustomResourceDefinitions, "", accepted));
    REQUIRE(h.client->remove(api::kCustomResourceDefinitions, "", taken));
    CHECK(h.eventually([&] { return h.is_gone(api::kCustomResourceDefinitions, "", taken); }));
    CHECK(h.client->get(roles, "", "mine"));
  }

  SUBCASE("names are given once") {
    h.define(definition_of("bottles", "Bottle"));
    CHECK(h.eventually(
        [&] { return h.condition("bottles.example.com", "NamesAccepted") == "False ShortNamesConflict"; }));
    CHECK(h.condition("bottles.example.com", "Established") == "False NotAccepted");
    CHECK(h.client->list({"example.com", "v1", "bottles"}).error().is(Reason::kNotFound));
  }

  REQUIRE(h.client->remove(api::kCustomResourceDefinitions, "", name));
  CHECK(h.eventually([&] { return h.is_gone(api::kCustomResourceDefinitions, "", name); }));
  CHECK(h.server->registry().count(kBoats) == 0);
  CHECK(h.eventually([&] { return !h.server->catalog().find(kBoats); }));
  if (h.client->get(api::kCustomResourceDefinitions, "", "bottles.example.com"))
    CHECK(h.eventually([&] { return h.condition("bottles.example.com", "Established").starts_with("True"); }));
}

TEST_CASE("custom kinds: a field that a CRD gains is stored by the very next request") {
  Harbour h;
  const std::string name = "boats.example.com";
  h.define(definition_of("boats", "Boat"));
  REQUIRE(h.eventually([&] { return h.condition(name, "Established").starts_with("True"); }));
  // As on a busy machine, no controller gets to run in between.
  h.manager->stop();
  h.server->executor().stop();
  Json patch = definition_of("boats", "Boat");
  patch["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]["flag"]["type"] =
      "string";
  REQUIRE(h.client->patch(api::kCustomResourceDefinitions, "", name, api::PatchType::kMerge, patch));
  const auto made = h.client->create(kBoats, "default", boat("a", {{"length", 3}, {"flag", "blue"}}));
  REQUIRE(made);
  CHECK(json::str((*made)->json(), {"spec", "flag"}) == "blue");
}

TEST_CASE("custom kinds: nothing keeps a deleted definition, or what its objects have owned") {
  Harbour h;
  const std::string name = "boats.example.com";
  h.define(definition_of("boats", "Boat"));
  REQUIRE(h.eventually([&] { return h.condition(name, "Established").starts_with("True"); }));
  const api::ObjectPtr made = h.client->create(kBoats, "default", boat("a", {{"length", 3}})).value();

  const api::Gvr roles{"rbac.authorization.k8s.io", "v1", "clusterroles"};
  REQUIRE(h.client->create(
      roles, "", {{"metadata", {{"name", "not-owned"}, {"ownerReferences", owner(made, "example.com/v1", "Boat")}}}}));

  SUBCASE("many dependents") {
    for (int i = 0; i < 50; ++i)
      REQUIRE(h.client->create(
          api::kSecrets, "default",
          {{"metadata",
            {{"name", "s" + std::to_string(i)}, {"ownerReferences", owner(made, "example.com/v1", "Boat")}}}}));
  }
  SUBCASE("a dead webhook") {
    REQUIRE(h.client->create({"admissionregistration.k8s.io", "v1", "validatingwebhookconfigurations"}, "",
                             Json::parse(R"({"metadata": {"name": "operator"}, "webhooks": [{
      "name": "boats.example.com", "clientConfig": {"url": "https://127.0.0.1:1"}, "sideEffects": "None",
      "admissionReviewVersions": ["v1"], "rules": [{"operations": ["DELETE"], "apiGroups": ["example.com"],
      "apiVersions": ["*"], "resources": ["boats"]}]}]})")));
    CHECK_FALSE(h.client->remove_collection(kBoats, "default"));
  }
  SUBCASE("no served version") {
    Json definition = h.client->get(api::kCustomResourceDefinitions, "", name).value()->json();
    for (Json& version : definition["spec"]["versions"]) version["served"] = false;
    REQUIRE(h.client->update(api::kCustomResourceDefinitions, "", definition));
    REQUIRE(h.eventually([&] { return !h.server->catalog().find(kBoats); }));
  }
  REQUIRE(h.client->remove(api::kCustomResourceDefinitions, "", name));
  CHECK(h.eventually([&] { return h.is_gone(api::kCustomResourceDefinitions, "", name); }));
  CHECK(h.server->registry().count(kBoats) == 0);
  CHECK(h.eventually([&] { return h.client->list(api::kSecrets, "default").value().items.empty(); }));
  CHECK(h.client->get(roles, "", "not-owned"));  // A cluster-scoped object cannot belong to a namespaced one.
}

TEST_CASE("custom kinds: objects are orphaned although their storage version has changed") {
  Harbour h;
  const std::string name = "boats.example.com";
  h.define(definition_of("boats", "Boat"));
  REQUIRE(h.eventually([&] { return h.condition(name, "Established").starts_with("True"); }));
  const api::ObjectPtr map = h.client->create(api::kConfigMaps, "default", {{"metadata", {{"name", "m"}}}}).value();
  for (int i = 0; i < 200; ++i)
    REQUIRE(h.client->create(kBoats, "default",
                             boat("b" + std::to_string(i), {{"length", 1}}, owner(map, "v1", "ConfigMap"))));
  Json versions = definition_of("boats", "Boat")["spec"]["versions"];
  std::swap(versions[0]["storage"], versions[1]["storage"]);
  REQUIRE(h.client->patch(api::kCustomResourceDefinitions, "", name, api::PatchType::kMerge,
                          {{"spec", {{"versions", versions}}}}));
  REQUIRE(h.eventually([&] { return h.server->catalog().find_custom("example.com", "boats")->version == "v2"; }));
  api::Options orphaning;
  orphaning.propagation_policy = "Orphan";
  REQUIRE(h.client->remove(api::kConfigMaps, "default", "m", orphaning));
  REQUIRE(h.eventually([&] { return h.is_gone(api::kConfigMaps, "default", "m"); }));
  const api::List boats = h.client->list(kBoats, "default").value();
  CHECK(std::ranges::count_if(boats.items, [](auto& one) { return one->meta().owners.empty(); }) == 200);
}

TEST_CASE("custom kinds: what the stored version has by default comes to what another one wrote, and to the status") {
  Harbour h;
  Json definition = definition_of("boats", "Boat");
  for (Json& version : definition["spec"]["versions"])
    version["schema"]["openAPIV3Schema"]["properties"]["status"]["default"] = {{"n", 7}};
  h.define(definition);
  REQUIRE(h.eventually([&] { return h.client->list(kNewBoats).has_value(); }));
  Json raft = boat("raft", {{"length", 3}, {"sail", true}});
  raft["apiVersion"] = "example.com/v2";
  raft["status"] = {{"n", 1}};
  REQUIRE(h.client->create(kNewBoats, "default", raft));
  const Json stored = (*h.client->get(kBoats, "default", "raft"))->json();
  CHECK(stored["spec"] == Json({{"colour", "red"}, {"length", 3}}));
  CHECK(stored["status"] == Json({{"n", 7}}));
}

namespace {

// A webhook of its own that converts boats: v2 has the length in feet.
struct HttpsConverter {
  http::TestCertificate ca = http::make_test_ca("converters"), own = http::make_test_certificate(ca, "boats");
  std::atomic<int> calls{0};
  std::unique_ptr<http::Server> server;

  HttpsConverter() {
    http::ServerOptions options;
    options.tls = http::ServerTls{own.cert_pem, own.key_pem, ""};
    server = std::make_unique<http::Server>(
        options, [this](const http::Request& request, http::ResponseWriter& writer) { answer(request, writer); });
    REQUIRE(server->start());
  }
  ~HttpsConverter() { server->stop(); }

  void answer(const http::Request& request, http::ResponseWriter& writer) {
    ++calls;
    Json review = Json::parse(request.body);
    const std::string version = review["request"]["desiredAPIVersion"];
    Json made = review["request"]["objects"];
    for (Json& object : made) {
      const int length = object["spec"]["length"];
      object["spec"]["length"] = version == "example.com/v2" ? length * 3 : length / 3;
      object["apiVersion"] = version;
    }
    review["response"] = {
        {"uid", review["request"]["uid"]}, {"result", {{"status", "Success"}}}, {"convertedObjects", std::move(made)}};
    review.erase("request");
    writer.send(200, "application/json", json::dump(review));
  }
  Json conversion() const {
    return {{"strategy", "Webhook"},
            {"webhook",
             {{"conversionReviewVersions", {"v1"}},
              {"clientConfig",
               {{"url", "https://127.0.0.1:" + std::to_string(server->port()) + "/convert"},
                {"caBundle", base64_encode(ca.cert_pem)}}}}}};
  }
};

}  // namespace

TEST_CASE("custom kinds: versions that a webhook converts, over HTTPS") {
  HttpsConverter converter;
  Harbour h;
  Json definition = definition_of("boats", "Boat");
  definition["spec"]["conversion"] = converter.conversion();
  h.define(definition);
  REQUIRE(h.eventually([&] { return h.condition("boats.example.com", "Established").starts_with("True"); }));
  std::atomic<int> heard{0};
  api::Request watching;
  watching.verb = api::Verb::kWatch;
  watching.gvr = kNewBoats;
  auto watch = h.client->watch(watching, [&](std::span<const api::WatchEvent> events) {
    for (const auto& e : events) heard += json::integer(e.object->json(), {"spec", "length"}) == 9;
  });
  REQUIRE(watch);
  REQUIRE(h.client->create(kBoats, "default", boat("a", {{"length", 3}})));
  CHECK(h.eventually([&] { return heard > 0; }));
  CHECK((*h.client->get(kNewBoats, "default", "a"))->json()["spec"]["length"] == 9);
  CHECK(converter.calls == 1);

  // A certificate that the definition does not trust: the kind is as good as without a webhook, in that version alone.
  Json changed = (*h.client->get(api::kCustomResourceDefinitions, "", "boats.example.com"))->json();
  changed["spec"]["conversion"]["webhook"]["clientConfig"]["caBundle"] =
      base64_encode(http::make_test_ca("others").cert_pem);
  REQUIRE(h.client->update(api::kCustomResourceDefinitions, "", changed));
  CHECK(h.eventually([&] {
    auto refused = h.client->get(kNewBoats, "default", "a");
    return !refused && refused.error().message.starts_with("conversion webhook for example.com/v1, Kind=Boat failed: ");
  }));
  CHECK((*h.client->get(kBoats, "default", "a"))->json()["spec"]["length"] == 3);
  watch->reset();
}
