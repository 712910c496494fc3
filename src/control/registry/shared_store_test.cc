// What a registry does where several servers share the store: one leads, and outcomes can get lost.
#include <doctest/doctest.h>

#include "control/registry/test_support.h"
#include "store/store/faulty_store.h"

using namespace skerry;
using namespace skerry::registry;
using namespace skerry::registry::test;

namespace {

struct SharedWorld : World {
  store::FaultyStore* faulty = nullptr;
  SharedWorld() {
    registry.reset();
    auto wrapped = std::make_unique<store::FaultyStore>(std::move(store));
    faulty = wrapped.get();
    store = std::move(wrapped);
    registry = std::move(*Registry::open(*store, catalog, clock, random, options));
  }
};

}  // namespace

TEST_CASE("registry: old events are deleted by the server that leads") {
  SharedWorld w;
  REQUIRE(w.create(
      api::kEvents, "default",
      {{"metadata", {{"name", "e"}}}, {"involvedObject", {{"kind", "Pod"}, {"name", "p"}, {"namespace", "default"}}}}));
  w.faulty->set_role(store::Role::kFollows);
  w.clock.advance(std::chrono::hours(2));
  w.registry->tick();
  CHECK(w.get(api::kEvents, "default", "e"));
  w.faulty->set_role(store::Role::kLeads);
  w.registry->tick();
  CHECK(w.get(api::kEvents, "default", "e").error().is(Reason::kNotFound));
}

TEST_CASE("registry: a write whose outcome is unknown is neither done nor refused, and not tried again") {
  using Loss = store::FaultyStore::Loss;
  SharedWorld w;
  auto is_unknown = [](const auto& result) {
    REQUIRE_FALSE(result);
    CHECK(result.error().http_code() == 504);
    CHECK(result.error().retry_after_s == 0);  // clients would send it again by themselves
  };
  for (const Loss loss : {Loss::kOfWrite, Loss::kOfAnswer}) {
    const bool written = loss == Loss::kOfAnswer;
    const std::string name = written ? "written" : "lost";
    w.faulty->lose_next(loss);
    is_unknown(w.create(api::kConfigMaps, "default", config_map(name, "1")));
    CHECK(w.get(api::kConfigMaps, "default", name).has_value() == written);
    if (!written) REQUIRE(w.create(api::kConfigMaps, "default", config_map(name, "1")));

    w.faulty->lose_next(loss);
    is_unknown(w.patch(api::kConfigMaps, "default", name, {{"data", {{"k", "2"}}}}));
    CHECK((*w.get(api::kConfigMaps, "default", name))->json()["data"]["k"] == (written ? "2" : "1"));

    w.faulty->lose_next(loss);
    is_unknown(w.remove(api::kConfigMaps, "default", name));
    CHECK(w.get(api::kConfigMaps, "default", name).has_value() == !written);
  }
  w.faulty->lose_next(Loss::kOfAnswer);
  Json generated = config_map("");
  generated["metadata"] = {{"generateName", "gen-"}};
  is_unknown(w.create(api::kConfigMaps, "default", generated));
  CHECK(w.list(api::kConfigMaps, "default")->items.size() == 2);  // one of them, not eight
}

TEST_CASE("registry: writes know what another server has acknowledged") {
  SharedWorld w;
  auto written_elsewhere = [&](const std::string& key, const Bytes& value) {
    w.faulty->hold_back([key, value](store::Store& inner) {
      const auto kind = value ? store::Operation::Kind::kPut : store::Operation::Kind::kDelete;
      store::Transaction t;
      t.operations.push_back({kind, key, value, store::Operation::kAny});
      REQUIRE(inner.commit(std::move(t)));
    });
  };
  const std::string key = "/registry/configmaps/default/a";
  REQUIRE(w.create(api::kConfigMaps, "default", config_map("a", "1")));
  const Bytes one = w.store->get(key)->value;
  REQUIRE(w.patch(api::kConfigMaps, "default", "a", {{"data", {{"k", "2"}}}}));

  written_elsewhere(key, one);
  REQUIRE(w.patch(api::kConfigMaps, "default", "a", {{"data", {{"k", "2"}}}}));  // not "it is that already"
  CHECK((*w.get(api::kConfigMaps, "default", "a"))->json()["data"]["k"] == "2");
  REQUIRE(w.remove(api::kConfigMaps, "default", "a"));

  written_elsewhere(key, one);
  CHECK(w.patch(api::kConfigMaps, "default", "a", {{"data", {{"k", "3"}}}}));
  REQUIRE(w.remove(api::kConfigMaps, "default", "a"));
  written_elsewhere(key, one);
  CHECK(w.remove(api::kConfigMaps, "default", "a"));
  REQUIRE(w.create(api::kConfigMaps, "default", config_map("a", "1")));
  written_elsewhere(key, nullptr);
  CHECK(w.create(api::kConfigMaps, "default", config_map("a", "1")));
}

TEST_CASE("registry: reads and watches go on from a revision that another server has given out") {
  SharedWorld w;
  REQUIRE(w.create(api::kConfigMaps, "default", config_map("a", "1")));
  const Bytes one = w.store->get("/registry/configmaps/default/a")->value;
  // This server has not heard of it yet.
  auto written_elsewhere = [&](bool is_volatile) {
    w.faulty->hold_back([one, is_volatile](store::Store& inner) {
      store::Transaction t;
      t.operations.push_back(
          {store::Operation::Kind::kPut, "/registry/configmaps/default/a", one, store::Operation::kAny});
      t.is_volatile = is_volatile;
      REQUIRE(inner.commit(std::move(t)));
    });
    return std::to_string(w.store->revision() + 1);
  };
  for (const bool is_volatile : {false, true}) {
    api::Options from;
    from.resource_version = written_elsewhere(is_volatile);
    auto watch = w.watch(api::kConfigMaps, "default", from);
    REQUIRE(watch);
    auto events = (*watch)->next();
    REQUIRE_MESSAGE(events, (events ? "" : events.error().message));
    CHECK(events->empty());
    from.resource_version = written_elsewhere(is_volatile);
    auto listed = w.list(api::kConfigMaps, "default", from);
    REQUIRE_MESSAGE(listed, (listed ? "" : listed.error().message));
    CHECK(std::to_string(listed->revision) == from.resource_version);
    CHECK((*watch)->next()->size() == 1);
  }
  // One that nobody has given out is another store's.
  api::Options beyond;
  beyond.resource_version = std::to_string(w.store->revision() + 1'000);
  CHECK(w.list(api::kConfigMaps, "default", beyond).error().message.find("Too large resource version") !=
        std::string::npos);
  CHECK((*w.watch(api::kConfigMaps, "default", beyond))->next().error().is(Reason::kExpired));
}

namespace {

// The registry's listener hears nothing while it is deaf, and then is told to read anew, as after a snapshot.
struct DeafWorld : World {
  bool deaf = false;
  store::Listener listener;
  store::Reload reload;
  DeafWorld() {
    registry.reset();
    auto wrapped = std::make_unique<store::FaultyStore>(std::move(store));
    wrapped->on_follow([this](store::Listener& hears, const store::Reload& reads) {
      listener = hears;
      reload = reads;
      hears = [this](int64_t revision, const store::Transaction& t) {
        if (!deaf) listener(revision, t);
      };
    });
    store = std::move(wrapped);
    registry = std::move(*Registry::open(*store, catalog, clock, random, options));
  }
  api::Options from(int64_t revision) {
    api::Options o;
    o.resource_version = std::to_string(revision);
    return o;
  }
};

}  // namespace

TEST_CASE("registry: after a gap observers hear the differences, and a watch gets every step or expires") {
  DeafWorld w;
  for (const char* name : {"stays", "goes", "changes"})
    REQUIRE(w.create(api::kConfigMaps, "default", config_map(name)));
  const auto address = json::str((*w.create(api::kServices, "default", service("s")))->json(), {"spec", "clusterIP"});
  std::vector<std::string> observed;
  w.registry->observe(api::kConfigMaps, Registry::Moment::kFirst, [&](const Event& e, auto&) {
    observed.push_back((!e.before ? "+" : e.after ? "~" : "-") + e.object().meta().name);
  });
  int woken = 0;
  auto maps = *w.watch(api::kConfigMaps, "default", w.from(w.registry->revision()), [&] { ++woken; });
  auto leases = *w.watch(api::kLeases, "default", w.from(w.registry->revision()));
  REQUIRE(maps->next()->empty());
  REQUIRE(leases->next()->empty());

  w.deaf = true;
  REQUIRE(w.remove(api::kConfigMaps, "default", "goes"));
  REQUIRE(w.patch(api::kConfigMaps, "default", "changes", {{"data", {{"k", "2"}}}}));
  CHECK((*w.create(api::kConfigMaps, "default", config_map("comes")))->meta().revision == w.store->revision());
  REQUIRE(w.remove(api::kServices, "default", "s"));
  w.deaf = false;
  REQUIRE(w.reload());

  CHECK(observed == std::vector<std::string>{"~changes", "+comes", "-goes"});
  CHECK(w.list(api::kConfigMaps, "default")->items.size() == 3);
  CHECK(w.create(api::kServices, "default", service("t", {{"clusterIP", address}})));
  CHECK(woken == 1);
  const auto steps = maps->next();
  REQUIRE(steps);
  REQUIRE(steps->size() == 3);
  CHECK((*steps)[0].type == api::EventType::kDeleted);
  CHECK(leases->next().error().is(Reason::kExpired));  // heartbeats are in no log
}

TEST_CASE("registry: who has seen a heartbeat that was lost with its leader has to list again") {
  DeafWorld w;
  REQUIRE(w.list(api::kLeases, ""));
  const int64_t heard = w.registry->revision();
  w.deaf = true;
  REQUIRE(w.create(api::kConfigMaps, "default", config_map("between")));
  const int64_t begun = (*w.create(api::kConfigMaps, "default", config_map("a")))->meta().revision;
  w.listener(begun, {});
  CHECK((*w.watch(api::kLeases, "", w.from(heard + 1)))->next().error().is(Reason::kExpired));
  CHECK((*w.watch(api::kLeases, "", w.from(heard)))->next());
  CHECK((*w.watch(api::kLeases, "", w.from(begun)))->next());
  CHECK((*w.watch(api::kPods, "", w.from(heard + 1)))->next());
}

TEST_CASE("registry: without a majority watches end, but do not expire") {
  World w;
  int woken = 0;
  auto stream = *w.watch(api::kPods, "", {}, [&] { ++woken; });
  REQUIRE(stream->next()->empty());
  w.registry->note_majority(true);
  CHECK(woken == 0);
  w.registry->note_majority(false);
  CHECK(woken == 1);
  CHECK(stream->next().error().is(Reason::kServiceUnavailable));
  w.registry->note_majority(true);
  CHECK((*w.watch(api::kPods, ""))->next());
}
