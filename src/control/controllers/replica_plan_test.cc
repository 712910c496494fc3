#include "control/controllers/replica_plan.h"

#include <doctest/doctest.h>

#include <atomic>
#include <set>

#include "control/controllers/claim.h"
#include "control/controllers/pod_control.h"
#include "kube/api/pod.h"
#include "lib/base/guarded.h"
#include "lib/json/yaml.h"

using namespace skerry;
using namespace skerry::controllers;

namespace {

PodFacts running(const char* name) {
  PodFacts p;
  p.name = p.uid = name;
  p.node = std::string("node-of-") + name;
  p.phase = PodFacts::Phase::kRunning;
  p.ready = true;
  p.ready_since = p.created = 100;
  return p;
}

std::string first_to_go(std::vector<PodFacts> pods) { return choose_deletions(std::move(pods), 1).at(0).name; }

}  // namespace

TEST_CASE("replicas: the most dispensable pod is deleted first") {
  auto change = [](const char* name, auto f) {
    PodFacts p = running(name);
    f(p);
    return p;
  };
  const PodFacts good = running("good");
  CHECK(first_to_go({good, change("x", [](auto& p) { p.node = ""; })}) == "x");
  CHECK(first_to_go({good, change("x", [](auto& p) { p.phase = PodFacts::Phase::kPending; })}) == "x");
  CHECK(first_to_go({good, change("x", [](auto& p) { p.ready = false; })}) == "x");
  CHECK(first_to_go({good, change("x", [](auto& p) { p.deletion_cost = -1; })}) == "x");
  CHECK(first_to_go({good, change("x", [](auto& p) { p.deletion_cost = 1; })}) == "good");
  CHECK(first_to_go({good, change("x", [](auto& p) { p.ready_since = 200; })}) == "x");
  CHECK(first_to_go({good, change("x", [](auto& p) { p.restarts = 3; })}) == "x");
  CHECK(first_to_go({good, change("x", [](auto& p) { p.created = 200; })}) == "x");
  // Cost counts for more than crowding, crowding for more than age.
  auto on = [&](const char* name, const char* node) { return change(name, [&](auto& p) { p.node = node; }); };
  CHECK(first_to_go({on("a", "n1"), on("b", "n2"), on("c", "n2")}) != "a");
}

TEST_CASE("replicas: counts and when the next pod becomes available") {
  PodFacts young = running("young");
  young.available_in_s = 5;
  PodFacts old = running("old");
  old.available = true;
  old.labeled = true;
  auto n = count_replicas({young, old});
  CHECK(n.replicas == 2);
  CHECK(n.ready == 2);
  CHECK(n.available == 1);
  CHECK(n.fully_labeled == 1);
  CHECK(n.next_available_s == 5);
}

TEST_CASE("replicas: creations stop after the batch in which one failed") {
  SystemClock clock;
  Executor executor(3, clock);
  std::atomic<int> calls = 0;
  auto result = slow_start(executor, 100, [&](size_t i) -> Status {
    ++calls;
    if (i > 0) return internal_error("quota " + std::to_string(i));
    return {};
  });
  CHECK(calls == 3);  // 1 + 2
  CHECK(result.succeeded == 1);
  REQUIRE_FALSE(result.status);
  CHECK(result.status.error().message == "quota 1");
  Guarded<std::multiset<size_t>> seen;
  CHECK(slow_start(executor, 10, [&](size_t i) -> Status {
          seen.lock()->insert(i);
          return {};
        }).succeeded == 10);
  CHECK(*seen.lock() == std::multiset<size_t>{0, 1, 2, 3, 4, 5, 6, 7, 8, 9});
}

TEST_CASE("claim: keeps, adopts, releases and leaves alone") {
  auto selector = *api::LabelSelector::parse("app=web");
  api::Meta owner, pod;
  owner.uid = "me";
  pod.labels = api::Labels{{"app", "web"}};
  CHECK(decide_claim(owner, selector, pod) == Claim::kAdopt);
  pod.owners = std::vector<api::OwnerReference>{{"apps/v1", "ReplicaSet", "r", "me", true, true}};
  CHECK(decide_claim(owner, selector, pod) == Claim::kKeep);
  pod.labels = api::Labels{{"app", "debug"}};
  CHECK(decide_claim(owner, selector, pod) == Claim::kRelease);
  pod.owners = std::vector<api::OwnerReference>{{"apps/v1", "ReplicaSet", "r", "other", true, true}};
  CHECK(decide_claim(owner, selector, pod) == Claim::kIgnore);
  pod.owners = {};
  CHECK(decide_claim(owner, selector, pod) == Claim::kIgnore);
  pod.labels = api::Labels{{"app", "web"}};
  pod.deleting = true;
  CHECK(decide_claim(owner, selector, pod) == Claim::kIgnore);
  pod.deleting = false;
  owner.deleting = true;
  CHECK(decide_claim(owner, selector, pod) == Claim::kIgnore);
}

TEST_CASE("replicas: pods are counted alike whether they are parsed or not") {
  const Json labels = {{"app", "a"}};
  for (const char* text : {
           "{metadata: {labels: {app: a}}}",
           "{metadata: {labels: {app: b}}, status: {conditions: [{type: Ready, status: 'True'}]}}",
           "{status: {conditions: [{type: ContainersReady, status: 'True'}, {type: Ready, status: 'False'}]}}",
           "{status: {conditions: [{type: Other, status: 'True', reason: Ready}]}}",
           "{spec: {status: {conditions: [{type: Ready, status: 'True'}]}}, status: {phase: Running}}",
           "{status: {phase: Failed, conditions: [{type: Ready, status: 'True'}]}}",
           "{metadata: {deletionTimestamp: '2026-01-01T00:00:00Z'}, status: {phase: Running}}",
       }) {
    CAPTURE(text);
    const Json pod = *json::parse_yaml(text);
    const auto quick = facts_to_count(*api::Object::from_json(pod), labels);
    REQUIRE(quick.has_value() == api::is_pod_active(pod));
    if (!quick) continue;
    const PodFacts parsed = pod_facts(api::corev1::Pod(json::View::of(pod)), 0, 0, labels);
    CHECK(quick->ready == parsed.ready);
    CHECK(quick->available == parsed.available);
    CHECK(quick->labeled == parsed.labeled);
  }
}
