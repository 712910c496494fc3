// What a registry finds in its store, and what may be written there.
#include <doctest/doctest.h>

#include "control/registry/test_support.h"

using namespace skerry;
using namespace skerry::registry;
using namespace skerry::registry::test;

namespace {

void write_past_the_registry(store::Store& store, std::string key, std::string value) {
  store::Transaction t;
  t.operations.push_back(
      {store::Operation::Kind::kPut, std::move(key), make_bytes(std::move(value)), store::Operation::kAny});
  REQUIRE(store.commit(std::move(t)));
}

}  // namespace

TEST_CASE("registry: an event that cannot be read is passed over and goes; anything else is not passed over") {
  World w;
  write_past_the_registry(*w.store, "/registry/events/default/e", "{\"metadata\":");
  w.restart();
  CHECK(w.get(api::kNamespaces, "", "default"));
  CHECK(w.get(api::kEvents, "default", "e").error().is(Reason::kNotFound));
  w.registry->tick();
  CHECK(w.store->get("/registry/events/default/e").error().is(Reason::kNotFound));

  write_past_the_registry(*w.store, "/registry/pods/default/p", "{\"metadata\":");
  w.registry.reset();
  auto opened = Registry::open(*w.store, w.catalog, w.clock, w.random);
  REQUIRE_FALSE(opened);
  CHECK(opened.error().message.find("/registry/pods/default/p") != std::string::npos);
}

TEST_CASE("registry: a quantity that was stored in another form is not changed by an update") {
  World w;
  const auto containers = [](const char* memory) {
    Json container = {{"name", "c"}, {"image", "i"}};
    container["resources"]["requests"]["memory"] = memory;
    return Json{{"containers", Json::array({container})}};
  };
  const auto made = w.create(api::kPods, "default", {{"metadata", {{"name", "p"}}}, {"spec", containers("62.5Ki")}});
  REQUIRE(made);
  Json old = (*made)->json();
  old["spec"]["containers"][0]["resources"]["requests"]["memory"] = "64000";
  write_past_the_registry(*w.store, "/registry/pods/default/p", json::dump(old));
  w.restart();

  const auto labelled = w.patch(api::kPods, "default", "p", {{"metadata", {{"labels", {{"a", "b"}}}}}});
  REQUIRE(labelled);
  Json now = (*labelled)->json();
  CHECK(now["spec"] == old["spec"]);
  CHECK(now["metadata"]["generation"] == 1);
  now["spec"]["containers"][0]["resources"]["requests"]["memory"] = "62.5Ki";
  const auto same = w.update(api::kPods, "default", now);
  REQUIRE(same);
  CHECK((*same)->json()["spec"] == old["spec"]);
  CHECK((*same)->json()["metadata"]["generation"] == 1);
  now["spec"]["containers"][0]["resources"]["requests"]["memory"] = "65k";
  const auto refused = w.update(api::kPods, "default", now);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message.find("may not change") != std::string::npos);
}

TEST_CASE("registry: nothing is written that could not be read again") {
  World w;
  const api::Gvr revisions{"apps", "v1", "controllerrevisions"};
  auto nested = [](const std::string& name, int depth) {
    Json data = Json::object();
    for (int i = 1; i < depth; ++i) data = {{"d", std::move(data)}};
    return Json{{"metadata", {{"name", name}}}, {"revision", 1}, {"data", std::move(data)}};
  };
  CHECK(w.create(revisions, "default", nested("a", 150)));
  for (int depth : {195, 400}) {
    auto refused = w.create(revisions, "default", nested("b", depth));
    REQUIRE_FALSE(refused);
    CHECK(refused.error().is(Reason::kBadRequest));
  }
  w.restart();
  CHECK(w.get(revisions, "default", "a"));
}
