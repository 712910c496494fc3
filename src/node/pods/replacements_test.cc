#include "node/pods/replacements.h"

#include <doctest/doctest.h>

#include "node/pods/test_pod.h"

namespace skerry::agent {

TEST_CASE_FIXTURE(TestPod, "replacements: a new image restarts a container once, whatever its policy") {
  Replacements replacements;
  RestartBackoff backoff;
  pod["spec"]["restartPolicy"] = "Never";
  spec()["image"] = "i:2";
  CHECK(replacements.changed_images(next_sync()).empty());
  CHECK(current->defer_status);
  clock.advance(current->requeue.value());
  const auto kills = replacements.changed_images(next_sync());
  REQUIRE(kills.size() == 1);
  replacements.replace(*current, kills, backoff);

  container().state = runtime::ContainerState::kExited;
  replacements.replace(next_sync(), {}, backoff);
  replacements.mark_waiting(*current);
  CHECK(current->model.apps[0].policy == RestartPolicy::kAlways);
  CHECK(current->waiting["app"].reason == "ContainerCreating");

  container().id = "c2";
  replacements.replace(next_sync(), {}, backoff);
  replacements.mark_waiting(*current);
  CHECK(current->model.apps[0].policy == RestartPolicy::kNever);
  CHECK(current->waiting.empty());
}

}  // namespace skerry::agent
