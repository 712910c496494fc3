#include "node/pods/container_stopper.h"

#include <doctest/doctest.h>

#include <memory>

#include "node/pods/test_pod.h"

namespace skerry::agent {
namespace {

struct StopperTest : TestPod {
  // Returns the calls of a sync that comes after `time`.
  std::string after(seconds time, const std::vector<Plan::Kill>& kills = {},
                    const std::vector<Plan::Kill>& later = {}) {
    clock.advance(time);
    stopper.stop(next_sync(), kills, later);
    return runtime.take_calls();
  }
  const std::vector<Plan::Kill> app{{"c1", "app", "Stopping container app", {}}};
  ContainerHooks hooks{std::make_shared<PodRecord>(api::Object::from_json(pod)), enqueue};
  ContainerStopper stopper{hooks};
};

}  // namespace

TEST_CASE_FIXTURE(StopperTest, "container stopper: it signals once, and kills after the grace period") {
  CHECK(after(seconds(0), app) == "signal c1");
  CHECK(current->requeue == milliseconds(30005));
  CHECK(after(seconds(29), app) == "");
  CHECK(after(seconds(1)) == "kill c1");
  CHECK(event_count("Killing") == 1);
  CHECK(stopper.is_stopping("c1"));
  container().state = runtime::ContainerState::kExited;
  stopper.forget_exited(seen);
  CHECK_FALSE(stopper.is_stopping("c1"));
}

TEST_CASE_FIXTURE(StopperTest, "container stopper: a shorter grace period counts from the first request") {
  CHECK(after(seconds(0), app) == "signal c1");
  pod["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z";
  pod["metadata"]["deletionGracePeriodSeconds"] = 5;
  CHECK(after(seconds(4), app) == "");
  CHECK(after(seconds(1), app) == "kill c1");
}

TEST_CASE_FIXTURE(StopperTest, "container stopper: a preStop hook that hangs leaves two more seconds") {
  spec()["lifecycle"]["preStop"]["sleep"]["seconds"] = 3600;
  pod["spec"]["terminationGracePeriodSeconds"] = 600;
  CHECK(after(seconds(0), app) == "");
  CHECK(after(seconds(600)) == "signal c1");
  CHECK(after(seconds(1)) == "");
  CHECK(after(seconds(1)) == "kill c1");
}

TEST_CASE_FIXTURE(StopperTest, "container stopper: a sidecar is signalled after the others") {
  CHECK(after(seconds(0), {}, app) == "");
  CHECK(after(seconds(29), app) == "signal c1");
  CHECK(after(seconds(1)) == "");
  CHECK(after(seconds(1)) == "kill c1");
}

TEST_CASE_FIXTURE(StopperTest, "container stopper: a stop request limits the grace period") {
  next_sync().stop_request = std::make_shared<StopRequest>(StopRequest{.why = {}, .max_grace_s = 0});
  stopper.stop(*current, app);
  CHECK(runtime.take_calls() == "kill c1");
}

}  // namespace skerry::agent
