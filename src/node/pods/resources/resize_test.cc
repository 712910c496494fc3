#include "node/pods/resources/resize.h"

#include <doctest/doctest.h>

#include <string>

#include "node/pods/test_pod.h"

namespace skerry::agent {
namespace {

struct ResizeTest : TestPod {
  ResizeTest() {
    REQUIRE(start_mirror());
    request("200");
    for (const char* uid : {"other", "own"}) {
      pod["metadata"]["uid"] = uid;
      REQUIRE(admission.admit(next_sync()).admitted);
    }
    run();
    runtime.take_calls();
  }
  void request(const char* memory) {
    spec()["resources"]["requests"]["memory"] = memory;
    pod["metadata"]["generation"] = json::integer(pod, {"metadata", "generation"}) + 1;
  }
  // Returns the memory that is allocated after a sync.
  std::string run() {
    resize.allocate(next_sync(), admission);
    restarts = resize.apply(*current).size();
    status = empty_status();
    resize.add_status(*current, status);
    return json::str(status, {"allocatedResources", "memory"});
  }
  const runtime::Abilities abilities{};
  PodAdmission admission{abilities, [] { return std::vector<PodRecord::Snapshot>(); }};
  Resize resize;
  Json status;
  size_t restarts = 0;
};

}  // namespace

TEST_CASE_FIXTURE(ResizeTest, "resize: it is deferred until another pod frees the capacity") {
  request("400");
  CHECK(run() == "200");
  CHECK(run() == "200");
  CHECK(condition_reason(status, "PodResizePending") == "Deferred");
  CHECK(current->requeue == seconds(2));
  CHECK(runtime.take_calls() == "");
  admission.release("other");
  CHECK(run() == "400");
  CHECK(runtime.take_calls() == "resize c1, resize s1");
  CHECK(restarts == 0);
  CHECK(status["conditions"].empty());
  for (const char* reason : {"ResizeDeferred", "ResizeStarted", "ResizeCompleted"}) CHECK(event_count(reason) == 1);
}

TEST_CASE_FIXTURE(ResizeTest, "resize: an infeasible one is not retried, and can be reverted") {
  request("600");
  CHECK(run() == "200");
  CHECK(condition_reason(status, "PodResizePending") == "Infeasible");
  CHECK_FALSE(current->requeue);
  request("200");
  CHECK(run() == "200");
  CHECK(status["conditions"].empty());
}

TEST_CASE_FIXTURE(ResizeTest, "resize: an error of the runtime is reported once and retried") {
  runtime.failing = true;
  request("300");
  run();
  run();
  CHECK(condition_reason(status, "PodResizeInProgress") == "Error");
  CHECK(event_count("ResizeError") == 1);
  runtime.failing = false;
  CHECK(run() == "300");
  CHECK(status["conditions"].empty());
}

}  // namespace skerry::agent
