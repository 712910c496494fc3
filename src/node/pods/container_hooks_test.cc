#include "node/pods/container_hooks.h"

#include <doctest/doctest.h>

#include "node/pods/test_pod.h"

namespace skerry::agent {
namespace {

struct HooksTest : TestPod {
  bool start(ContainerHooks::Type type) { return hooks.start(next_sync(), type, "app", "c1", seconds(3600)); }
  const Observed& observed() {
    hooks.observe(next_sync().seen);
    return current->seen;
  }
  ContainerHooks hooks{std::make_shared<PodRecord>(api::Object::from_json(pod)), enqueue};
};

}  // namespace

TEST_CASE_FIXTURE(HooksTest, "container hooks: a postStart hook is observed while it runs") {
  CHECK_FALSE(start(ContainerHooks::Type::kPostStart));
  CHECK(observed().hook_running.empty());
  spec()["lifecycle"]["postStart"]["sleep"]["seconds"] = 3600;
  CHECK(start(ContainerHooks::Type::kPostStart));
  CHECK(observed().hook_running.contains("c1"));
  CHECK_FALSE(hooks.pre_stop_running("c1"));
}

TEST_CASE_FIXTURE(HooksTest, "container hooks: the next run of the agent repeats only an unfinished postStart hook") {
  const auto repeats = [&] {
    ContainerHooks next{std::make_shared<PodRecord>(api::Object::from_json(pod)), enqueue};
    const bool repeated = next.repeat_interrupted(next_sync(), seconds(3600));
    CHECK_FALSE(next.repeat_interrupted(next_sync(), seconds(3600)));
    return repeated;
  };
  spec()["lifecycle"]["postStart"]["sleep"]["seconds"] = 3600;
  CHECK_FALSE(repeats());  // An earlier release has started the container, and left no record.
  REQUIRE(start(ContainerHooks::Type::kPostStart));
  CHECK(repeats());
  container().id = "c2";
  CHECK_FALSE(repeats());

  container().id = "c1";
  spec()["lifecycle"]["postStart"]["sleep"]["seconds"] = 0;
  CHECK(repeats());
  REQUIRE(eventually([&] { return enqueued == 1; }));
  CHECK_FALSE(repeats());
}

TEST_CASE_FIXTURE(HooksTest, "container hooks: both report a failure, but only postStart fails the container") {
  for (const char* hook : {"preStop", "postStart"}) spec()["lifecycle"][hook]["exec"]["command"][0] = "false";
  REQUIRE(start(ContainerHooks::Type::kPreStop));
  REQUIRE(eventually([&] { return enqueued == 1; }));
  CHECK_FALSE(hooks.pre_stop_running("c1"));
  CHECK(observed().hook_failed.empty());
  CHECK(event_count("FailedPreStopHook") == 1);

  REQUIRE(start(ContainerHooks::Type::kPostStart));
  REQUIRE(eventually([&] { return enqueued == 2; }));
  CHECK(observed().hook_running.empty());
  CHECK(observed().hook_failed.contains("c1"));
  CHECK(event_count("FailedPostStartHook") == 1);
}

}  // namespace skerry::agent
