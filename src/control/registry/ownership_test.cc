// metadata.managedFields and server-side apply, through the registry.
#include <doctest/doctest.h>

#include <atomic>
#include <thread>

#include "control/registry/test_support.h"
#include "kube/api/apply/managed_fields.h"
#include "kube/api/custom_kind.h"

using namespace skerry;
using namespace skerry::registry;
using namespace skerry::registry::test;

namespace {

struct Cluster : World {
  // The answer's object, or its error as one.
  Result<api::ObjectPtr> apply(const api::Gvr& gvr, const char* who, const Json& config, const std::string& sub = "",
                               bool force = false, bool dry_run = false) {
    auto r = request(api::Verb::kPatch, gvr, "default", json::str(config, {"metadata", "name"}));
    r.patch_type = api::PatchType::kApply;
    r.subresource = sub;
    r.options.field_manager = who;
    r.options.force = force;
    r.options.dry_run = dry_run;
    r.body = config;
    return object(call(std::move(r)));
  }
  Result<api::ObjectPtr> write(const api::Gvr& gvr, const char* who, const Json& body, const std::string& sub = "") {
    auto r = request(api::Verb::kUpdate, gvr, "default", json::str(body, {"metadata", "name"}));
    r.subresource = sub;
    r.options.field_manager = who;
    r.body = body;
    return object(call(std::move(r)));
  }
};

std::string fields(const api::ObjectPtr& object, const char* who, const char* sub = "") {
  for (const auto& e : api::read_managed(object->managed_fields()))
    if (e.manager.name == who && e.manager.subresource == sub) return e.fields;
  return "";
}

Json config(const char* data) {
  return {{"apiVersion", "v1"}, {"kind", "ConfigMap"}, {"metadata", {{"name", "x"}}}, {"data", Json::parse(data)}};
}

std::string data_of(const api::ObjectPtr& object) { return json::dump(json::find(object->json(), "data")); }

// With one version, whose spec has these `properties`.
Json boats_crd(const Json& properties) {
  Json crd = Json::parse(R"({"metadata":{"name":"boats.example.com"},"spec":{"group":"example.com",
    "names":{"plural":"boats","singular":"boat","kind":"Boat","listKind":"BoatList"},"scope":"Namespaced",
    "versions":[{"name":"v1","served":true,"storage":true,"schema":{"openAPIV3Schema":{"type":"object",
      "properties":{"spec":{"type":"object"}}}}}]}})");
  crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"] = properties;
  return crd;
}

void serve_boats(Cluster& c, const Json& crd, int64_t since = 0) {
  const auto rows = api::rows_of_definition(api::Object::from_json(crd), since);
  REQUIRE(rows);
  c.catalog.set_custom("example.com", "boats", *rows);
}

}  // namespace

TEST_CASE("ownership: who creates owns what he said and its defaults") {
  Cluster c;
  auto d = *c.create(api::kDeployments, "default", deployment("d"));
  CHECK(fields(d, "tester") ==
        R"({"f:spec":{"f:progressDeadlineSeconds":{},"f:replicas":{},"f:revisionHistoryLimit":{},"f:selector":{},)"
        R"("f:strategy":{"f:rollingUpdate":{".":{},"f:maxSurge":{},"f:maxUnavailable":{}},"f:type":{}},)"
        R"("f:template":{"f:metadata":{"f:labels":{".":{},"f:app":{}}},"f:spec":{"f:containers":{"k:{\"name\":\"c\"}":)"
        R"({".":{},"f:image":{},"f:imagePullPolicy":{},"f:name":{},"f:resources":{},"f:terminationMessagePath":{},)"
        R"("f:terminationMessagePolicy":{}}},"f:dnsPolicy":{},"f:restartPolicy":{},"f:schedulerName":{},)"
        R"("f:securityContext":{},"f:terminationGracePeriodSeconds":{}}}}})");
  // What the server chooses is nobody's.
  CHECK(fields(*c.create(api::kServices, "default", service("s")), "tester") ==
        R"({"f:spec":{"f:internalTrafficPolicy":{},"f:ports":{".":{},"k:{\"port\":80,\"protocol\":\"TCP\"}":)"
        R"({".":{},"f:port":{},"f:protocol":{},"f:targetPort":{}}},"f:sessionAffinity":{},"f:type":{}}})");
  // The bytes that are handed out have them, and a restart keeps them.
  CHECK(d->bytes()->find("\"managedFields\":[{\"apiVersion\":\"apps/v1\"") != std::string::npos);
  CHECK(json::dump(d->json_to_show()) == *d->bytes());
  c.restart();
  CHECK(*(*c.get(api::kDeployments, "default", "d"))->bytes() == *d->bytes());
}

TEST_CASE("ownership: a write takes over what it changes, one that changes nothing is none") {
  Cluster c;
  auto made = *c.create(api::kDeployments, "default", deployment("d"));
  Json d = made->json_to_show();
  d["spec"]["replicas"] = 5;
  d["status"]["replicas"] = 9;  // not by this way
  auto scaled = *c.write(api::kDeployments, "scaler", d);
  CHECK(fields(scaled, "scaler") == R"({"f:spec":{"f:replicas":{}}})");
  CHECK(fields(scaled, "tester").find("f:replicas") == std::string::npos);
  d = scaled->json_to_show();
  d["status"]["replicas"] = 5;
  auto status = *c.write(api::kDeployments, "controller", d, "status");
  CHECK(fields(status, "controller", "status") == R"({"f:status":{"f:replicas":{}}})");
  c.clock.advance(std::chrono::seconds(5));
  CHECK((*c.write(api::kDeployments, "controller", status->json(), "status"))->meta().revision ==
        status->meta().revision);
  CHECK((*c.write(api::kDeployments, "other", status->json()))->meta().revision == status->meta().revision);
}

TEST_CASE("ownership: apply creates, conflicts, forces, prunes; a dry run writes nothing") {
  Cluster c;
  auto made = c.apply(api::kConfigMaps, "one", config(R"({"a":"1","b":"2"})"));
  REQUIRE(made);
  CHECK(fields(*made, "one") == R"({"f:data":{"f:a":{},"f:b":{}}})");
  CHECK((*c.apply(api::kConfigMaps, "one", config(R"({"a":"1","b":"2"})")))->meta().revision ==
        (*made)->meta().revision);
  CHECK(data_of(*c.apply(api::kConfigMaps, "one", config(R"({"a":"5"})"), "", false, true)) == R"({"a":"5"})");
  CHECK(data_of(*c.get(api::kConfigMaps, "default", "x")) == R"({"a":"1","b":"2"})");

  auto refused = c.apply(api::kConfigMaps, "two", config(R"({"a":"2"})"));
  REQUIRE(!refused);
  CHECK(refused.error().is(Reason::kConflict));
  CHECK(refused.error().message == "Apply failed with 1 conflict: conflict with \"one\": .data.a");
  REQUIRE(refused.error().details);
  CHECK(refused.error().details->causes[0].reason == "FieldManagerConflict");
  CHECK(refused.error().details->causes[0].field == ".data.a");
  CHECK(refused.error().details->causes[0].message == "conflict with \"one\"");
  auto forced = c.apply(api::kConfigMaps, "two", config(R"({"a":"2"})"), "", true);
  REQUIRE(forced);
  CHECK(data_of(*forced) == R"({"a":"2","b":"2"})");
  CHECK(fields(*forced, "one") == R"({"f:data":{"f:b":{}}})");
  CHECK(data_of(*c.apply(api::kConfigMaps, "one", config("{}"))) == R"({"a":"2"})");
}

TEST_CASE("ownership: what cannot be applied is refused in Kubernetes' words") {
  Cluster c;
  const auto error = [&](const char* who, Json wanted, const char* sub = "") {
    auto done = c.apply(api::kConfigMaps, who, wanted, sub);
    return done ? std::string("applied") : done.error().message;
  };
  CHECK(error("", config("{}")) ==
        "PatchOptions.meta.k8s.io \"\" is invalid: fieldManager: Required value: is required for apply patch");
  Json wrong = config("{}");
  wrong["kind"] = "Secret";
  CHECK(error("a", wrong) == "invalid object type: /v1, Kind=Secret");
  wrong = config("{}");
  wrong["metadata"]["managedFields"] = Json::array();
  CHECK(error("a", wrong) == "metadata.managedFields must be nil");
  wrong = config(R"({"a":1})");
  CHECK(error("a", wrong) ==
        "failed to create typed patch object (/x; /v1, Kind=ConfigMap): .data.a: expected string, got "
        "&value.valueUnstructured{Value:1}");
  wrong = config("{}");
  wrong["metadata"]["uid"] = "u";
  CHECK(error("a", wrong) ==
        "Operation cannot be fulfilled on configmaps \"x\": uid mismatch: the provided object specified uid u, and no "
        "existing object was found");
  CHECK(error("a", config("{}")) == "applied");
  wrong = config("{}");
  wrong["metadata"]["resourceVersion"] = "1";
  CHECK(error("a", wrong).find("the object has been modified") != std::string::npos);
}

TEST_CASE("ownership: status and scale have owners of their own") {
  Cluster c;
  (void)c.create(api::kDeployments, "default", deployment("d"));
  const Json status = {{"apiVersion", "apps/v1"},
                       {"kind", "Deployment"},
                       {"metadata", {{"name", "d"}}},
                       {"spec", {{"replicas", 7}}},
                       {"status", {{"readyReplicas", 1}, {"replicas", 1}}}};
  auto applied = c.apply(api::kDeployments, "ctl", status, "status");
  REQUIRE(applied);
  CHECK(fields(*applied, "ctl", "status") == R"({"f:status":{"f:readyReplicas":{},"f:replicas":{}}})");
  CHECK((*applied)->json()["spec"]["replicas"] == 2);
  // By the main resource a status is neither written nor owned.
  Json main = status;
  main["spec"] = {{"paused", true}};
  applied = c.apply(api::kDeployments, "main", main);
  REQUIRE(applied);
  CHECK(fields(*applied, "main") == R"({"f:spec":{"f:paused":{}}})");
  CHECK((*applied)->json()["status"]["readyReplicas"] == 1);

  const Json scale = {
      {"apiVersion", "autoscaling/v1"}, {"kind", "Scale"}, {"metadata", {{"name", "d"}}}, {"spec", {{"replicas", 4}}}};
  auto refused = c.apply(api::kDeployments, "hpa", scale, "scale");
  REQUIRE(!refused);
  CHECK(refused.error().message ==
        "Apply failed with 1 conflict: conflict with \"tester\" using apps/v1: .spec.replicas");
  auto scaled = c.apply(api::kDeployments, "hpa", scale, "scale", true);
  REQUIRE(scaled);
  CHECK((*scaled)->json()["spec"]["replicas"] == 4);
  auto d = *c.get(api::kDeployments, "default", "d");
  CHECK(fields(d, "hpa", "scale") == R"({"f:spec":{"f:replicas":{}}})");
  Json late = scale;
  late["metadata"]["resourceVersion"] = std::to_string((*applied)->meta().revision);
  CHECK(!c.apply(api::kDeployments, "hpa", late, "scale"));
  late["metadata"]["resourceVersion"] = std::to_string(d->meta().revision);
  CHECK(c.apply(api::kDeployments, "hpa", late, "scale"));
  Json typed = scale;
  typed["spec"]["replicas"] = 6;
  REQUIRE(c.write(api::kDeployments, "kubectl", typed, "scale"));
  d = *c.get(api::kDeployments, "default", "d");
  CHECK(fields(d, "hpa", "scale") == "");
  CHECK(fields(d, "kubectl", "scale") == R"({"f:spec":{"f:replicas":{}}})");
  CHECK(!c.apply(
      api::kDeployments, "ctl",
      [&] {
        Json none = status;
        none["metadata"]["name"] = "none";
        return none;
      }(),
      "status"));
}

TEST_CASE("ownership: users may read, change and forget managed fields") {
  Cluster c;
  auto made = *c.create(api::kConfigMaps, "default", config_map("a"));
  // Sent back as it was, or left out: the same.
  Json j = made->json_to_show();
  j["data"]["k"] = "w";
  auto changed = *c.write(api::kConfigMaps, "other", j);
  CHECK(fields(changed, "other") == R"({"f:data":{"f:k":{}}})");
  CHECK(fields(changed, "tester") == R"({"f:data":{}})");
  // As kubectl takes over what it applied on its side.
  auto patch = c.request(api::Verb::kPatch, api::kConfigMaps, "default", "a");
  patch.patch_type = api::PatchType::kJson;
  patch.options.field_manager = "kubectl";
  patch.body = Json::parse(R"([{"op":"test","path":"/metadata/managedFields/0/manager","value":"other"},
    {"op":"replace","path":"/metadata/managedFields","value":[{"manager":"kubectl","operation":"Apply","apiVersion":"v1",
     "fieldsType":"FieldsV1","fieldsV1":{"f:data":{"f:k":{}}}}]}])");
  auto moved = c.object(c.call(patch));
  REQUIRE_MESSAGE(moved, moved.error().message);
  CHECK(fields(*moved, "kubectl") == R"({"f:data":{"f:k":{}}})");
  CHECK(fields(*moved, "other") == "");
  // What is not valid is not taken.
  j = (*moved)->json();
  j["metadata"]["managedFields"] = Json::parse(R"([{"manager":"x"}])");
  CHECK((*c.write(api::kConfigMaps, "x", j))->managed_fields() == (*moved)->managed_fields());
  // An empty list, or one empty entry: nobody keeps account any more, until somebody applies.
  j["metadata"]["managedFields"] = Json::parse("[{}]");
  CHECK((*c.write(api::kConfigMaps, "x", j))->managed_fields() == "");
  REQUIRE(c.create(api::kConfigMaps, "default", config_map("b")));
  CHECK((*c.patch(api::kConfigMaps, "default", "b", {{"metadata", {{"managedFields", Json::array()}}}}))
            ->managed_fields() == "");
  j["metadata"].erase("managedFields");
  j["metadata"].erase("resourceVersion");
  j["data"]["k"] = "v";
  CHECK((*c.write(api::kConfigMaps, "x", j))->managed_fields() == "");
  Json wanted = config(R"({"n":"1"})");
  wanted["metadata"]["name"] = "a";
  auto applied = c.apply(api::kConfigMaps, "one", wanted);
  REQUIRE(applied);
  CHECK(fields(*applied, "before-first-apply") == R"({"f:data":{".":{},"f:k":{}}})");
}

TEST_CASE("ownership: the owner of a list that ceases to be atomic keeps the list, but owns none of its elements") {
  Cluster c;
  const api::Gvr boats{"example.com", "v1", "boats"};
  const auto define = [&](const char* list_type, int64_t since) {
    Json crew = Json::parse(R"({"type":"array","items":{"type":"string"}})");
    crew["x-kubernetes-list-type"] = list_type;
    serve_boats(c, boats_crd(json::object_of("crew", crew)), since);
  };
  const auto boat = [](const char* crew) {
    return Json{{"apiVersion", "example.com/v1"},
                {"kind", "Boat"},
                {"metadata", {{"name", "x"}}},
                {"spec", {{"crew", Json::parse(crew)}}}};
  };
  define("atomic", 0);
  auto made = c.apply(boats, "one", boat(R"(["a","b"])"));
  REQUIRE(made);
  CHECK(fields(*made, "one") == R"({"f:spec":{"f:crew":{}}})");
  define("set", c.registry->revision());
  Json changed = (*made)->json();
  changed["spec"]["crew"] = {"a", "c"};
  CHECK(fields(*c.write(boats, "two", changed), "one") == R"({"f:spec":{"f:crew":{}}})");
  auto applied = c.apply(boats, "one", boat(R"(["b"])"));
  REQUIRE_MESSAGE(applied, applied.error().message);
  CHECK(json::dump((*applied)->json()["spec"]["crew"]) == R"(["a","c","b"])");
}

TEST_CASE("ownership: versions of a custom kind, each with the names it gives to fields") {
  Cluster c;
  Json crd = boats_crd(Json::parse(R"({"a":{"type":"string"},"b":{"type":"string"}})"));
  Json second = crd["spec"]["versions"][0];
  second.update({{"name", "v2"}, {"storage", false}});
  crd["spec"]["versions"].push_back(std::move(second));
  serve_boats(c, crd);
  const api::Gvr one{"example.com", "v1", "boats"}, two{"example.com", "v2", "boats"};
  const auto boat = [](const char* version, const char* spec) {
    return Json{{"apiVersion", std::string("example.com/") + version},
                {"kind", "Boat"},
                {"metadata", {{"name", "x"}}},
                {"spec", Json::parse(spec)}};
  };
  REQUIRE(c.apply(one, "crew", boat("v1", R"({"a":"1","b":"1"})")));
  auto refused = c.apply(two, "port", boat("v2", R"({"a":"2"})"));
  REQUIRE(!refused);
  CHECK(refused.error().message == "Apply failed with 1 conflict: conflict with \"crew\": .spec.a");
  // The same applier in another version is the same.
  auto moved = c.apply(two, "crew", boat("v2", R"({"a":"3"})"));
  REQUIRE(moved);
  CHECK(json::dump((*moved)->json()["spec"]) == R"({"a":"3"})");
  CHECK(api::read_managed((*moved)->managed_fields()).size() == 1);
  auto unknown = c.apply(one, "crew", boat("v1", R"({"z":"1"})"));
  REQUIRE(!unknown);
  CHECK(unknown.error().message ==
        "failed to create typed patch object (/x; example.com/v1, Kind=Boat): .spec.z: field not declared in schema");
  // That also holds if the first version is no longer served.
  REQUIRE(c.apply(one, "crew", boat("v1", R"({"a":"1","b":"2"})")));
  Json later = crd;
  later["spec"]["versions"][0].update({{"served", false}, {"storage", false}});
  later["spec"]["versions"][1]["storage"] = true;
  later["spec"]["versions"][1]["schema"]["openAPIV3Schema"]["properties"]["spec"]["properties"]["c"]["type"] = "string";
  serve_boats(c, later);
  moved = c.apply(two, "crew", boat("v2", R"({"a":"3","c":"new"})"));
  REQUIRE(moved);
  CHECK(json::dump((*moved)->json()["spec"]) == R"({"a":"3","c":"new"})");
  CHECK(api::read_managed((*moved)->managed_fields()).size() == 1);
  CHECK(json::dump(json::find(c.apply(two, "crew", boat("v2", "{}")).value()->json(), "spec")) == "{}");
}

TEST_CASE("ownership: a map that loses its last member stays if somebody has applied it as empty") {
  Cluster c;
  const Json tls = Json::parse(R"({"type":"object","properties":{"a":{"type":"string"}}})");
  Json ports = Json::parse(R"({"type":"array","x-kubernetes-list-type":"map","x-kubernetes-list-map-keys":["name"],
    "items":{"type":"object","required":["name"],"properties":{"name":{"type":"string"}}}})");
  ports["items"]["properties"]["tls"] = tls;
  serve_boats(c, boats_crd({{"tls", tls}, {"ports", ports}}));
  const auto applied = [&](const char* manager, const char* spec) {
    const Json boat{
        {"apiVersion", "example.com/v1"}, {"kind", "Boat"}, {"metadata", {{"name", "x"}}}, {"spec", Json::parse(spec)}};
    return json::dump(json::find(c.apply({"example.com", "v1", "boats"}, manager, boat).value()->json(), "spec"));
  };
  SUBCASE("in an item of a list") {
    applied("crew", R"({"ports":[{"name":"p","tls":{"a":"1"}}]})");
    CHECK(applied("crew", R"({"ports":[{"name":"p","tls":{}}]})") == R"({"ports":[{"name":"p","tls":{}}]})");
    CHECK(applied("crew", R"({"ports":[{"name":"p"}]})") == R"({"ports":[{"name":"p"}]})");
  }
  SUBCASE("by another manager") {
    applied("port", R"({"tls":{}})");
    applied("crew", R"({"tls":{"a":"1"}})");
    CHECK(applied("crew", "{}") == R"({"tls":{}})");
  }
}

TEST_CASE("ownership: of many who apply at once each keeps his own, and one gets what all want") {
  Cluster c;
  constexpr int kManagers = 8;
  std::atomic<int> applied{0}, won{0};
  {
    std::vector<std::jthread> managers;
    for (int i = 0; i < kManagers; ++i)
      managers.emplace_back([&, who = "m" + std::to_string(i)] {
        Json own = config("{}");
        own["data"] = {{who, "yes"}, {who + "-at-first", "yes"}};
        applied += c.apply(api::kConfigMaps, who.c_str(), own).has_value();
        own["data"].erase(who + "-at-first");
        applied += c.apply(api::kConfigMaps, who.c_str(), own).has_value();
        own["data"]["winner"] = who;
        won += c.apply(api::kConfigMaps, who.c_str(), own).has_value();
      });
  }
  CHECK(applied == 2 * kManagers);
  CHECK(won == 1);
  const auto object = *c.get(api::kConfigMaps, "default", "x");
  const Json data = object->json()["data"];
  CHECK(data.size() == kManagers + 1);
  for (int i = 0; i < kManagers; ++i) {
    const std::string who = "m" + std::to_string(i);
    Json owned = {{"f:" + who, Json::object()}};
    if (json::str(data, "winner") == who) owned["f:winner"] = Json::object();
    CHECK(Json::parse(fields(object, who.c_str()))["f:data"] == owned);
  }
}
