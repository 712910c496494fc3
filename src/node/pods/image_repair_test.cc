#include "node/pods/image_repair.h"

#include <doctest/doctest.h>

#include "node/pods/test_pod.h"

namespace skerry::agent {

TEST_CASE_FIXTURE(TestPod, "image repair: containers on replaced layers restart if they may") {
  RestartBackoff backoff;
  ImageRepair repair(
      deps, [] { return std::vector<Json>(); }, [&] { ++enqueued; });
  CHECK(repair.outdated_containers(next_sync(), backoff).empty());
  repair.suspect("sha256:1");
  CHECK(eventually([&] { return enqueued == 1; }));
  tasks.stop();
  CHECK(repair.outdated_containers(next_sync(), backoff).size() == 1);

  pod["spec"]["restartPolicy"] = "Never";
  CHECK(repair.outdated_containers(next_sync(), backoff).empty());

  pod["spec"]["restartPolicy"] = "Always";
  container().state = runtime::ContainerState::kExited;
  backoff.observe(seen, clock.mono());
  backoff.failed_to_start("app", clock.mono());
  CHECK(backoff.delays(next_sync()).at("app") == seconds(10));
  CHECK(repair.outdated_containers(next_sync(), backoff).empty());
  CHECK(backoff.delays(next_sync()).at("app") == seconds(0));
}

}  // namespace skerry::agent
