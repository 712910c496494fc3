#include "node/pods/restart_backoff.h"

#include <doctest/doctest.h>

#include "node/pods/test_pod.h"

namespace skerry::agent {

TEST_CASE_FIXTURE(TestPod, "restart back-off: the first restart is immediate, and the delay then doubles") {
  RestartBackoff backoff;
  container().state = runtime::ContainerState::kExited;
  for (const int delay_s : {0, 10, 20, 40, 80, 160, 300, 300}) {
    container().id += "x";
    backoff.observe(seen, clock.mono());
    CHECK(backoff.delays(next_sync()).at("app") == seconds(delay_s));
    clock.advance(seconds(delay_s));
    backoff.observe(seen, clock.mono());
    CHECK(seen.ended_for.at(container().id) == seconds(delay_s));
    backoff.started(next_sync(), "app");
  }
}

TEST_CASE_FIXTURE(TestPod, "restart back-off: each delay has one event") {
  RestartBackoff backoff;
  Plan plan;
  plan.waiting["app"] = {"CrashLoopBackOff", ""};
  backoff.record_events(next_sync(), plan);
  backoff.record_events(next_sync(), plan);
  CHECK(event_count("BackOff") == 1);
  backoff.started(next_sync(), "app");
  backoff.record_events(next_sync(), plan);
  CHECK(event_count("BackOff") == 2);
}

TEST_CASE_FIXTURE(TestPod, "restart back-off: fencing adds no delay, and later crashes do") {
  RestartBackoff backoff;
  container().state = runtime::ContainerState::kExited;
  for (const auto& [is_fenced, delay_s] : {std::pair(false, 0), {true, 0}, {true, 0}, {false, 0}, {false, 10}}) {
    container().id += "x";
    backoff.observe(seen, clock.mono());
    if (is_fenced) backoff.fenced(seen);
    CHECK(backoff.delays(next_sync()).at("app") == seconds(delay_s));
    backoff.started(next_sync(), "app");
  }
}

}  // namespace skerry::agent
