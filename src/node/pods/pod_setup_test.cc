#include "node/pods/pod_setup.h"

#include <doctest/doctest.h>

#include "node/pods/test_pod.h"

namespace skerry::agent {

TEST_CASE_FIXTURE(TestPod, "sandbox setup: a missing pod network is reported after ten seconds") {
  SetupBackoff backoff;
  const NetworkGate network(deps);
  SandboxSetup sandbox(backoff, network);
  CHECK_FALSE(sandbox.create(next_sync(), 1));
  CHECK(event_count("NetworkNotReady") == 0);
  clock.advance(seconds(10));
  CHECK_FALSE(sandbox.create(next_sync(), 1));
  CHECK(event_count("NetworkNotReady") == 1);
}

TEST_CASE_FIXTURE(TestPod, "sandbox setup: failures back off") {
  SetupBackoff backoff;
  const NetworkGate network(deps);
  SandboxSetup sandbox(backoff, network);
  pod["spec"]["hostNetwork"] = true;
  for (const int delay_ms : {500, 1000, 2000}) {
    CHECK_FALSE(sandbox.create(next_sync(), 1));
    CHECK_FALSE(sandbox.create(next_sync(), 1));
    CHECK(current->requeue == milliseconds(delay_ms));
    clock.advance(milliseconds(delay_ms));
  }
  CHECK(event_count("FailedCreatePodSandBox") == 3);
}

}  // namespace skerry::agent
