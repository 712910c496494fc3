// The two moments of admission: what they see, and how often.
#include <doctest/doctest.h>

#include "control/registry/test_support.h"

using namespace skerry;
using namespace skerry::registry;
using namespace skerry::registry::test;

TEST_CASE("hooks: a creation is completed once, before it has a name, and judged whenever it is finished") {
  World w;
  std::vector<Json> sent, finished;
  Hooks hooks;
  hooks.mutate = [&](api::Verb operation, Json& object, const Json* old, api::ManagedTexts) -> Status {
    CHECK(operation == api::Verb::kCreate);
    CHECK(old == nullptr);
    sent.push_back(object);
    object["metadata"]["labels"]["completed"] = "yes";
    return {};
  };
  hooks.validate = [&](api::Verb, const Json* object, const Json*, api::ManagedTexts) -> Status {
    finished.push_back(*object);
    // Before it is written somebody takes its name, and then its address.
    const std::string name = json::str(*object, {"metadata", "name"}), ip = json::str(*object, {"spec", "clusterIP"});
    if (finished.size() == 1) REQUIRE(w.create(api::kServices, "default", service(name)));
    if (finished.size() == 2) REQUIRE(w.create(api::kServices, "default", service("other", {{"clusterIP", ip}})));
    return {};
  };
  auto request = w.request(api::Verb::kCreate, api::kServices, "default");
  request.body = service("");
  request.body["metadata"] = {{"generateName", "gen-"}};
  auto made = w.call(request, hooks);
  REQUIRE_MESSAGE(made, (made ? "" : made.error().message));
  REQUIRE(sent.size() == 1);
  CHECK(sent[0]["metadata"] == Json({{"generateName", "gen-"}, {"namespace", "default"}}));
  CHECK(sent[0]["spec"]["sessionAffinity"] == "None");
  REQUIRE(finished.size() == 3);
  Json stored = made->object->json();
  CHECK(stored["metadata"]["labels"]["completed"] == "yes");
  CHECK(stored["metadata"].erase("resourceVersion") == 1);
  CHECK(stored == finished[2]);
}

TEST_CASE("hooks: what is invalid is not judged; a deletion is, and an update in the form that was asked for") {
  World w;
  std::vector<Json> finished, before;
  Hooks hooks;
  hooks.validate = [&](api::Verb operation, const Json* object, const Json* old, api::ManagedTexts) -> Status {
    finished.push_back(object ? *object : Json());
    before.push_back(old ? *old : Json());
    return operation == api::Verb::kDelete ? Error(Reason::kForbidden, "it stays") : Status();
  };
  auto request = w.request(api::Verb::kCreate, api::kConfigMaps, "default");
  request.body = config_map("Not A Name");
  CHECK(w.call(request, hooks).error().is(Reason::kInvalid));
  CHECK(finished.empty());

  const api::Gvr events{"events.k8s.io", "v1", "events"};
  REQUIRE(w.create(api::kEvents, "default",
                   {{"metadata", {{"name", "e"}}},
                    {"message", "one"},
                    {"involvedObject", {{"kind", "Pod"}, {"name", "p"}, {"namespace", "default"}}}}));
  request = w.request(api::Verb::kPatch, events, "default", "e");
  request.patch_type = api::PatchType::kMerge;
  request.body = {{"metadata", {{"labels", {{"seen", "yes"}}}}}};
  REQUIRE(w.call(request, hooks));
  REQUIRE(finished.size() == 1);
  CHECK(finished[0]["apiVersion"] == "events.k8s.io/v1");
  CHECK(finished[0]["note"] == "one");
  CHECK(finished[0]["metadata"].contains("labels"));
  CHECK(!before[0]["metadata"].contains("labels"));
  CHECK(before[0]["note"] == "one");

  CHECK(w.call(w.request(api::Verb::kDelete, events, "default", "e"), hooks).error().message == "it stays");
  CHECK(finished[1].is_null());
  CHECK(before[1]["note"] == "one");
  CHECK(w.get(events, "default", "e"));
}

TEST_CASE("hooks: a deletion is judged again when the object has changed meanwhile") {
  World w;
  REQUIRE(w.create(api::kConfigMaps, "default", config_map("x")));
  Hooks hooks;
  hooks.validate = [&](api::Verb, const Json*, const Json* old, api::ManagedTexts) -> Status {
    if (json::str(*old, {"data", "keep"}) == "yes") return Error(Reason::kForbidden, "it stays");
    auto guard = w.request(api::Verb::kPatch, api::kConfigMaps, "default", "x");
    guard.patch_type = api::PatchType::kMerge;
    guard.body = {{"data", {{"keep", "yes"}}}};
    REQUIRE(w.call(guard));
    return {};
  };
  CHECK(!w.call(w.request(api::Verb::kDelete, api::kConfigMaps, "default", "x"), hooks));
  CHECK(w.get(api::kConfigMaps, "default", "x"));
}
