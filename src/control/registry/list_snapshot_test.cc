#include "control/registry/list_snapshot.h"

#include <doctest/doctest.h>

#include "control/registry/test_support.h"

using namespace skerry;
using namespace skerry::registry;

namespace {

constexpr size_t kSnapshotItemBytes = 20'000;

void create_large_maps(test::World& world, const std::string& ns, int count) {
  for (int i = 0; i < count; ++i) {
    const Json map = test::config_map("m" + std::to_string(i), std::string(kSnapshotItemBytes, 'x'));
    REQUIRE(world.create(api::kConfigMaps, ns, map));
  }
}

void change_large_map(test::World& world, const std::string& ns, int i) {
  REQUIRE(world.patch(api::kConfigMaps, ns, "m" + std::to_string(i), {{"data", {{"changed", "yes"}}}}));
}

std::shared_ptr<ListSnapshot> snapshot_of_maps(test::World& world, const std::string& ns) {
  ListDelivery delivery{.max_whole_bytes = 1000};
  Hooks hooks;
  hooks.delivery = &delivery;
  const auto response = world.call(world.request(api::Verb::kList, api::kConfigMaps, ns), hooks);
  REQUIRE(response);
  CHECK(response->list->items.empty());
  REQUIRE(delivery.snapshot);
  return delivery.snapshot;
}

}  // namespace

TEST_CASE("list snapshot: the one that retains most expires, and others keep the old versions") {
  test::World world;
  world.registry->limit_retained_bytes(5 * kSnapshotItemBytes);
  create_large_maps(world, "default", 8);
  create_large_maps(world, "kube-system", 3);
  const auto stalled = snapshot_of_maps(world, "default"), reading = snapshot_of_maps(world, "default");
  const auto other = snapshot_of_maps(world, "kube-system");
  bool told = false;
  stalled->on_expiry([&] { told = true; });

  change_large_map(world, "kube-system", 0);
  for (int i = 0; i < 3; ++i) change_large_map(world, "default", i);
  CHECK(!told);  // an object that two snapshots retain counts once
  reading->release_before(2);
  change_large_map(world, "default", 3);
  CHECK(told);
  const auto refused = stalled->read(0, 1, 1);
  REQUIRE(!refused);
  CHECK(refused.error().is(Reason::kExpired));

  const auto rest = reading->read(2, SIZE_MAX, SIZE_MAX);
  REQUIRE(rest);
  REQUIRE(rest->size() == 6);
  CHECK(!rest->front()->json()["data"].contains("changed"));
  CHECK(other->read(0, 1, 1));
}

TEST_CASE("list snapshot: nothing stays counted after snapshots and reservations have ended") {
  const auto object = api::Object::from_json(test::config_map("m", std::string(2 * kSnapshotItemBytes, 'x')));
  ListSnapshots snapshots;
  snapshots.set_limit(5 * kSnapshotItemBytes);
  {
    const auto snapshot = snapshots.hold(nullptr, {object}, [](const api::ObjectPtr&) { return false; });
    ListSnapshots::Reservation copies(snapshots);
    CHECK(copies.add(*object));
    CHECK(!copies.add(*object));
    CHECK(snapshot->read(0, 1, 1));
    CHECK(snapshots.retained_bytes() > 4 * kSnapshotItemBytes);
  }
  CHECK(snapshots.retained_bytes() == 0);
}

TEST_CASE("list snapshot: a watch that does not take its initial objects expires") {
  test::World world;
  world.registry->limit_retained_bytes(2 * kSnapshotItemBytes);
  create_large_maps(world, "default", 4);
  const auto watch = world.watch(api::kConfigMaps, "default");
  REQUIRE(watch);
  for (int i = 0; i < 3; ++i) change_large_map(world, "default", i);
  const auto events = (*watch)->next();
  REQUIRE(!events);
  CHECK(events.error().is(Reason::kExpired));
}

TEST_CASE("list snapshot: a list from the log shares unchanged objects, and is refused if its copies do not fit") {
  Options options;
  options.hub.max_events = 1;
  test::World world(options);
  world.registry->limit_retained_bytes(4 * kSnapshotItemBytes);
  create_large_maps(world, "default", 8);
  api::Options then;
  then.resource_version = std::to_string(world.list(api::kConfigMaps, "default")->revision);
  then.resource_version_match = "Exact";
  for (int i = 0; i < 3; ++i) change_large_map(world, "default", i);
  const auto list = world.list(api::kConfigMaps, "default", then);
  REQUIRE(list);
  REQUIRE(list->items.size() == 8);
  CHECK(!list->items[0]->json()["data"].contains("changed"));
  CHECK(list->items[7] == world.registry->find(api::kConfigMaps, "default", "m7"));

  change_large_map(world, "default", 3);
  const auto refused = world.list(api::kConfigMaps, "default", then);
  REQUIRE(!refused);
  CHECK(refused.error().is(Reason::kTooManyRequests));
}

TEST_CASE("list snapshot: a deletecollection whose reply does not fit deletes everything and returns a Status") {
  test::World world;
  world.registry->limit_retained_bytes(2 * kSnapshotItemBytes);
  create_large_maps(world, "default", 4);
  const auto response = world.call(world.request(api::Verb::kDeleteCollection, api::kConfigMaps, "default"));
  REQUIRE(response);
  REQUIRE(response->object);
  CHECK(json::str(response->object->json(), "status") == "Success");
  CHECK(world.list(api::kConfigMaps, "default")->items.empty());
}
