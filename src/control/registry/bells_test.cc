#include "control/registry/bells.h"

#include <doctest/doctest.h>

#include <map>
#include <memory>
#include <random>
#include <set>

#include "control/registry/encoding.h"
#include "control/registry/test_support.h"

using namespace skerry;
using namespace skerry::registry;
using namespace skerry::registry::test;

namespace {

// Watches with selectors, and who was woken since the last look.
struct Watches {
  World& world;
  std::set<std::string> woken{};
  std::map<std::string, std::unique_ptr<WatchStream>> streams{};

  void add(const std::string& name, const api::Gvr& gvr, const std::string& ns, const std::string& fields) {
    api::Options o;
    o.field_selector = fields;
    o.resource_version = std::to_string(world.registry->revision());
    streams[name] = std::move(*world.watch(gvr, ns, o, [this, name] { woken.insert(name); }));
    CHECK(streams[name]->next()->empty());  // arms it
  }
  std::set<std::string> look() {
    for (const auto& name : woken)
      while (!streams[name]->next()->empty()) {
      }
    return std::exchange(woken, {});
  }
};
using Names = std::set<std::string>;

Json pod_on(const std::string& name, const std::string& node) {
  Json p = pod(name);
  p["spec"]["nodeName"] = node;
  return p;
}

}  // namespace

TEST_CASE("bells: a change wakes only those whom it may concern") {
  World w;
  Watches watches{w};
  watches.add("all", api::kPods, "", "");
  watches.add("namespace", api::kPods, "kube-system", "");
  watches.add("by name", api::kPods, "default", "metadata.name=a");
  watches.add("by name anywhere", api::kPods, "", "metadata.name=a");
  watches.add("node 1", api::kPods, "", "spec.nodeName=n1");
  watches.add("node 2", api::kPods, "", "spec.nodeName=n2");
  watches.add("unbound", api::kPods, "", "spec.nodeName=");

  REQUIRE(w.create(api::kPods, "default", pod_on("a", "n1")));
  CHECK(watches.look() == Names{"all", "by name", "by name anywhere", "node 1", "unbound"});  // a missing value is ""
  REQUIRE(w.create(api::kPods, "kube-system", pod_on("b", "n2")));
  CHECK(watches.look() == Names{"all", "namespace", "node 2", "unbound"});
  REQUIRE(w.patch(api::kPods, "default", "a", {{"status", {{"phase", "Running"}}}}, "status"));
  CHECK(watches.look() == Names{"all", "by name", "by name anywhere", "node 1"});
  api::Options now;
  now.grace_period_s = 0;
  REQUIRE(w.remove(api::kPods, "default", "a", now));
  CHECK(watches.look() == Names{"all", "by name", "by name anywhere", "node 1", "unbound"});
}

TEST_CASE("bells: what a watcher passes over does not wake him, and he misses nothing else") {
  World w;
  api::Options o;
  o.resource_version = std::to_string(w.registry->revision());
  int woken = 0;
  const auto stream = std::move(*w.watch(api::kPods, "", o, [&] { ++woken; }));
  stream->pass_over([](const Event& event) { return event.object().meta().name == "dull"; });
  CHECK(stream->next()->empty());
  REQUIRE(w.create(api::kPods, "default", pod("dull")));
  CHECK(woken == 0);
  REQUIRE(w.create(api::kPods, "default", pod("news")));
  CHECK(woken == 1);
  const auto events = *stream->next();
  REQUIRE(events.size() == 1);
  CHECK(events[0].object->meta().name == "news");
}

TEST_CASE("bells: who was left alone for long has missed nothing, though its revisions are gone") {
  Options o;
  o.hub.max_events = 3;
  World w(o);
  Watches watches{w};
  watches.add("node 1", api::kPods, "", "spec.nodeName=n1");
  watches.add("node 2", api::kPods, "", "spec.nodeName=n2");
  REQUIRE(w.create(api::kPods, "default", pod_on("a", "n1")));
  for (int i = 0; i < 20; ++i)
    REQUIRE(w.patch(api::kPods, "default", "a", {{"metadata", {{"labels", {{"n", std::to_string(i)}}}}}}));
  REQUIRE(w.store->compact(w.registry->revision()));
  CHECK(watches.streams["node 2"]->bookmark()->object->meta().revision == w.registry->revision());
  REQUIRE(w.create(api::kPods, "default", pod_on("b", "n2")));
  auto events = watches.streams["node 2"]->next();
  REQUIRE(events);
  REQUIRE(events->size() == 1);
  CHECK(events->front().object->meta().name == "b");
}

TEST_CASE("bells: a narrow watcher that lags skips what lies between its own changes") {
  api::Catalog catalog;
  const auto row = catalog.find(api::kPods);
  WatchFilter filter;
  filter.fields = *api::FieldSelector::parse(*row, "spec.nodeName=n1");
  Bell bell(filter, [] {});
  Bells bells;
  bells.add(&bell);
  bell.arm();
  int64_t revision = 0;
  const auto write = [&](const std::string& node, size_t times) {
    for (size_t i = 0; i < times; ++i) {
      Event event;
      event.revision = ++revision;
      Json p = pod_on("a", node);
      event.after = make_object(*encode(p, "", row->selectable_fields), revision);
      bells.ring(event);
    }
  };
  for (int twice = 0; twice < 2; ++twice) {
    write("n2", 9);
    write("n1", 1);
  }
  write("n2", 5);
  CHECK(bells.quiet_until(bell, 0, revision) == 9);
  CHECK(bells.quiet_until(bell, 10, revision) == 19);
  CHECK(bells.quiet_until(bell, 20, revision) == 25);
  const int64_t last_noted = revision + static_cast<int64_t>(Bells::kMostNoted);
  SUBCASE("but not beyond the changes that could be noted") {
    write("n1", Bells::kMostNoted + 1);
    write("n2", 5);
    CHECK(bells.quiet_until(bell, last_noted - 1, revision) == last_noted - 1);
    CHECK(bells.quiet_until(bell, last_noted, revision) <= last_noted);
  }
  SUBCASE("but not changes that were never told") {
    bells.ring_all(revision);
    CHECK(bells.quiet_until(bell, 25, 100) <= 25);
  }
}

TEST_CASE("bells: a narrow watcher that has fallen off the ring gets each of its changes once, in order") {
  Options o;
  o.hub.max_events = 3;
  World w(o);
  Watches watches{w};
  watches.add("node 1", api::kPods, "", "spec.nodeName=n1");
  std::vector<std::string> expected, got;
  for (int i = 0; i < 40; ++i) {
    const std::string name = "p" + std::to_string(i);
    REQUIRE(w.create(api::kPods, "default", pod_on(name, i % 3 == 0 ? "n1" : "n2")));
    if (i % 3 == 0) expected.push_back(name);
  }
  for (std::vector<api::WatchEvent> events; !(events = *watches.streams["node 1"]->next(4)).empty();)
    for (const auto& event : events) got.push_back(event.object->meta().name);
  CHECK(got == expected);
}

TEST_CASE("bells: whatever a filter matches, before or after a change, rings") {
  api::Catalog catalog;
  auto row = catalog.find(api::kPods);
  std::mt19937 random(1);
  auto one_of = [&](std::initializer_list<const char*> values) {
    return std::string(values.begin()[random() % values.size()]);
  };
  auto object = [&](const std::string& ns, const std::string& name) {
    Json p = pod_on(name, one_of({"", "n1", "n2"}));
    p["metadata"]["namespace"] = ns;
    p["metadata"]["labels"] = {{"app", one_of({"a", "b"})}};
    p["status"]["phase"] = one_of({"Pending", "Running"});
    return make_object(*encode(p, "", row->selectable_fields), 1);
  };
  int rang = 0, silent = 0;
  for (int i = 0; i < 5000; ++i) {
    WatchFilter filter;
    if (random() % 2 != 0) filter.ns = one_of({"x", "y"});
    if (random() % 4 == 0) filter.name = one_of({"p", "q"});
    if (random() % 3 == 0) filter.labels = *api::LabelSelector::parse("app=" + one_of({"a", "b"}));
    std::string fields = one_of({"", "spec.nodeName=n1", "spec.nodeName!=n1", "status.phase=Running,spec.nodeName=n2",
                                 "spec.nodeName=", "spec.nodeName=n1,spec.nodeName=n2"});
    filter.fields = *api::FieldSelector::parse(*row, fields);

    const std::string ns = one_of({"x", "y"}), name = one_of({"p", "q"});
    Event event;
    event.revision = 2;
    if (random() % 3 != 0) event.before = object(ns, name);
    if (!event.before || random() % 3 != 0) event.after = object(ns, name);
    else event.last = event.before;
    bool woken = false;
    Bell bell(filter, [&] { woken = true; });
    Bells bells;
    bells.add(&bell);
    bell.arm();
    bells.ring(event);
    ++(woken ? rang : silent);
    if ((event.before && filter.matches(*event.before)) || (event.after && filter.matches(*event.after)))
      CHECK_MESSAGE(woken, "selector: ", fields);
  }
  CHECK(rang > 1000);
  CHECK(silent > 1000);
}
