#include "control/registry/event_expiry.h"

#include <doctest/doctest.h>

#include "control/registry/test_support.h"

namespace skerry::registry {
namespace {

TEST_CASE("event expiry: no event expires early, and none more than a second late") {
  EventExpiry expiry;
  const auto due_of = [](int64_t revision) { return MonoTime(milliseconds(100 * revision)); };
  for (int64_t revision = 1; revision <= 100; ++revision) expiry.note(revision, due_of(revision));
  for (int64_t now = 0; now <= 100; ++now) {
    CHECK(expiry.expired_revision(due_of(now)) <= now);
    CHECK(expiry.expired_revision(due_of(now)) >= now - 10);
  }
  CHECK(expiry.expired_revision(due_of(100)) == 100);
}

TEST_CASE("event expiry: a renewed event stays, and after a restart all have their full time") {
  test::World world;
  const auto count = [&] { return world.registry->count(api::kEvents); };
  const auto pass_minutes = [&](int minutes) {
    world.clock.advance(std::chrono::minutes(minutes));
    world.registry->tick();
  };
  for (size_t i = 0; i < 2 * store::Transaction::kBatch + 50; ++i)
    REQUIRE(world.create(api::kEvents, "default",
                         {{"metadata", {{"name", "e" + std::to_string(i)}}},
                          {"involvedObject", {{"kind", "Pod"}, {"name", "p"}, {"namespace", "default"}}}}));
  pass_minutes(30);
  REQUIRE(world.patch(api::kEvents, "default", "e7", {{"count", 2}}));
  pass_minutes(31);
  CHECK(count() == 1);
  world.restart();
  pass_minutes(59);
  CHECK(world.get(api::kEvents, "default", "e7"));
  pass_minutes(2);
  CHECK(count() == 0);
}

}  // namespace
}  // namespace skerry::registry
