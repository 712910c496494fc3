#include "node/pods/resources/stop_requests.h"

#include <doctest/doctest.h>

#include <string>

#include "node/pods/test_pod.h"

namespace skerry::agent {
namespace {

struct StopRequestsTest : TestPod {
  using Progress = StopRequests::Progress;
  void accept() { requests.accept(next_sync(), fallback, failure); }
  std::string disruption() {
    Json status = empty_status();
    StopRequests::add_status(*current, failure, status);
    return condition_reason(status, "DisruptionTarget");
  }
  StopRequests requests;
  std::shared_ptr<const StopRequest> fallback;
  std::optional<PodFailure> failure;
};

}  // namespace

TEST_CASE_FIXTURE(StopRequestsTest, "stop requests: a permanent one fails the pod and cannot be withdrawn") {
  requests.submit({.why = {"Evicted", "no memory"}});
  requests.withdraw_temporary();
  accept();
  CHECK(failure.value().message == "no memory");
  CHECK(disruption() == "TerminationByKubelet");
  CHECK(requests.progress() == Progress::kStopping);
  requests.complete();
  CHECK(requests.progress() == Progress::kStopped);
}

TEST_CASE_FIXTURE(StopRequestsTest, "stop requests: exceeding the pod's own limit is no disruption") {
  requests.submit({.why = {"Evicted", "over its limit"}, .own_fault = true});
  accept();
  CHECK(failure);
  CHECK(disruption() == "absent");
}

TEST_CASE_FIXTURE(StopRequestsTest, "stop requests: a temporary one keeps the pod waiting until it is withdrawn") {
  requests.submit({.why = {"Evicted", "no memory"}, .temporary = true});
  accept();
  accept();
  StopRequests::mark_waiting(*current);
  CHECK(current->waiting["app"].reason == "Evicted");
  CHECK_FALSE(failure);
  CHECK(event_count("Evicted") == 1);
  requests.withdraw_temporary();
  requests.complete();
  CHECK(requests.progress() == Progress::kNone);
  accept();
  CHECK_FALSE(current->stop_request.get());
}

TEST_CASE_FIXTURE(StopRequestsTest, "stop requests: one that arrives during a sync is left for the next") {
  fallback = std::make_shared<StopRequest>(StopRequest{.why = {"Fenced", ""}, .temporary = true});
  accept();
  CHECK(current->stop_request->why.reason == "Fenced");
  requests.submit({.why = {"Terminated", ""}});
  requests.complete();
  CHECK(requests.progress() == Progress::kStopping);
  accept();
  CHECK(current->stop_request->why.reason == "Terminated");
}

}  // namespace skerry::agent
